/** The entries of the directory's lists, which every node derives from committed blocks, and the hash chain over each list. */
import {
  decode,
  DOMAIN,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectList,
  hash,
  toHex,
  utf8,
} from '#crypto';
import {
  shownKindOf,
  TRANSACTION_KINDS,
  type Bodies,
  type DecodedTransaction,
  type PersonRole,
  type TransactionKind,
} from '#consensus/ledger';
import { ClientError } from '../client-error.ts';

/**
 * A ledger event about people, such as a registration, approval, assignment, or change of devices or keys.
 */
export interface PersonEvent {
  /** `unknown` for an action that this version does not know. */
  readonly kind: TransactionKind | 'unknown';
  readonly height: number;
  readonly timeMs: number;
  /** The transaction's hash. All ids here are 32 bytes. */
  readonly transaction: Uint8Array;
  readonly sender: Uint8Array;
  /** The people whom the event concerns, or the sender if the transaction names nobody else. */
  readonly about: readonly Uint8Array[];
}

/** Selects a list of an institution's people: by role, or by a procedure that was started for them. */
export type DirectoryTopic = PersonRole | 'guardianship' | 'move' | 'recovery';

const PERSON_EVENT_BYTES_MAX = 2_048;
const IDS_MAX = 32;
const PERSON_EVENT_KINDS = /^(person|assignment|device|recovery|guardianship|cover)\./;
const SUBJECT_FIELDS = ['person', 'patient', 'doctor', 'doctors', 'device', 'guardian'] as const;

/**
 * A block that contains transactions, as opposed to the empty block that an idle network produces every
 * minute.
 */
export interface NonEmptyBlock {
  readonly height: number;
  readonly transactions: number;
  /** Total number of transactions up to and including this block. */
  readonly through: number;
}

/** Keys of the directory's lists: non-empty blocks, an institution's people, and the events of one person. */
export const directoryListKeys = {
  blocks: hash(DOMAIN.listKey, utf8('blocks')),
  people: (home: Uint8Array, topic: DirectoryTopic) => hash(DOMAIN.listKey, utf8(topic), home),
  acts: (person: Uint8Array) => hash(DOMAIN.listKey, utf8('acts'), person),
} as const;

/** State that is carried from block to block while the lists are derived. Keys are 32 bytes. */
export interface DirectoryState {
  get(key: Uint8Array): Uint8Array | undefined;
  set(key: Uint8Array, value: Uint8Array): void;
}

const homeKey = (person: Uint8Array): Uint8Array => hash(DOMAIN.listKey, utf8('home-of'), person);
const TRANSACTION_TOTAL_KEY = hash(DOMAIN.listKey, utf8('transactions-through'));
const requestedHomeKey = (person: Uint8Array): Uint8Array => hash(DOMAIN.listKey, utf8('wish-of'), person);

/**
 * Returns the entries that a committed block appends to the lists, in order. The result depends only on the
 * blocks so far, so nodes and clients derive the same lists.
 */
export function deriveDirectoryEntries(
  transactions: readonly DecodedTransaction[],
  header: { readonly height: number; readonly time: number },
  memory: DirectoryState,
): { list: Uint8Array; line: Uint8Array }[] {
  if (transactions.length === 0) return [];
  const lines = transactions.flatMap((transaction) => {
    const found = toPersonEvent(transaction, header, memory);
    if (found === undefined) return [];
    const line = encodePersonEvent(found.act);
    return found.lists.map((list) => ({ list, line }));
  });
  const through = decodeCount(memory.get(TRANSACTION_TOTAL_KEY)) + transactions.length;
  memory.set(TRANSACTION_TOTAL_KEY, encode(through));
  return [
    ...lines,
    { list: directoryListKeys.blocks, line: encode([header.height, transactions.length, through]) },
  ];
}

const decodeCount = (bytes: Uint8Array | undefined): number =>
  bytes === undefined ? 0 : expectInteger(decode(bytes, 16), 0, Number.MAX_SAFE_INTEGER, 'through');

/** A transaction's event and the lists that it belongs in; undefined if it is not about a person. */
function toPersonEvent(
  { transaction: { kind, sender, body }, hash: transaction }: DecodedTransaction,
  { height, time: timeMs }: { readonly height: number; readonly time: number },
  memory: DirectoryState,
): { act: PersonEvent; lists: Uint8Array[] } | undefined {
  if (!PERSON_EVENT_KINDS.test(kind)) return undefined;
  const named = body as Readonly<Record<string, unknown>>;
  const ids = SUBJECT_FIELDS.flatMap((name) => named[name]).filter((id) => id instanceof Uint8Array);
  const about = ids.length === 0 ? [sender] : distinct(ids);
  const act = { kind: shownKindOf(kind), height, timeMs, transaction, sender, about };
  const concerned = distinct([sender, ...about]);
  return { act, lists: [...concerned.map(directoryListKeys.acts), ...peopleLists(act, body, memory)] };
}

function peopleLists(
  { kind, sender, about }: PersonEvent,
  body: Bodies[TransactionKind],
  memory: DirectoryState,
): Uint8Array[] {
  const person = about[0] ?? sender;
  const ofHome = (topic: DirectoryTopic): Uint8Array[] => {
    const home = memory.get(homeKey(person));
    return home === undefined ? [] : [directoryListKeys.people(home, topic)];
  };
  switch (kind) {
    case 'person.register': {
      const { home, role } = body as Bodies['person.register'];
      memory.set(homeKey(sender), home);
      return [directoryListKeys.people(home, role)];
    }
    case 'person.enrol': {
      const home = memory.get(homeKey(sender));
      if (home !== undefined) memory.set(homeKey(person), home);
      return ofHome('patient');
    }
    case 'person.move':
      memory.set(requestedHomeKey(person), (body as Bodies['person.move']).home);
      return ofHome('move');
    case 'person.receive': {
      const home = memory.get(requestedHomeKey(person));
      if (home === undefined) return [];
      memory.set(homeKey(person), home);
      // A patient's guardianships move to the new institution too.
      return [directoryListKeys.people(home, 'patient'), directoryListKeys.people(home, 'guardianship')];
    }
    case 'recovery.start':
      return ofHome('recovery');
    case 'guardianship.create':
      return ofHome('guardianship');
    default:
      return [];
  }
}

const distinct = (ids: readonly Uint8Array[]): Uint8Array[] => [
  ...new Map(ids.map((id) => [toHex(id), id])).values(),
];

const encodePersonEvent = ({ kind, height, timeMs, transaction, sender, about }: PersonEvent): Uint8Array =>
  encode([kind, height, timeMs, transaction, sender, [...about]]);

/** @throws CryptoError `encoding`, ClientError `proof-invalid` */
export function decodePersonEvent(bytes: Uint8Array): PersonEvent {
  const [kind, height, timeMs, transaction, sender, about] = expectList(
    decode(bytes, PERSON_EVENT_BYTES_MAX),
    6,
    6,
    'act',
  );
  if (typeof kind !== 'string') throw new ClientError('proof-invalid', { what: 'act' });
  return {
    kind: TRANSACTION_KINDS.find((one) => one === kind) ?? 'unknown',
    height: expectInteger(height, 1, Number.MAX_SAFE_INTEGER, 'height'),
    timeMs: expectInteger(timeMs, 0, Number.MAX_SAFE_INTEGER, 'timeMs'),
    transaction: expectBytes(transaction, 32, 'transaction'),
    sender: expectBytes(sender, 32, 'sender'),
    about: expectList(about, 1, IDS_MAX, 'about').map((id) => expectBytes(id, 32, 'about')),
  };
}

/** @throws CryptoError `encoding` */
export function decodeNonEmptyBlock(bytes: Uint8Array): NonEmptyBlock {
  const numbers = expectList(decode(bytes, PERSON_EVENT_BYTES_MAX), 3, 3, 'block');
  const [height = 0, transactions = 0, through = 0] = numbers.map((value) =>
    expectInteger(value, 1, Number.MAX_SAFE_INTEGER, 'block'),
  );
  return { height, transactions, through };
}

/** The head of a list: its number of entries, and a hash chain over them. */
export interface ListHead {
  readonly count: number;
  /** 32 bytes; all zero for an empty list. */
  readonly digest: Uint8Array;
}

export const EMPTY_LIST_HEAD: ListHead = { count: 0, digest: new Uint8Array(32) };

export const advanceListHead = ({ count, digest }: ListHead, line: Uint8Array): ListHead => ({
  count: count + 1,
  digest: hash(DOMAIN.listLeaf, digest, line),
});

export const encodeListHead = ({ count, digest }: ListHead): Uint8Array => encode([count, digest]);

/** @throws CryptoError `encoding` */
export function decodeListHead(bytes: Uint8Array): ListHead {
  const [count, digest] = expectList(decode(bytes, 64), 2, 2, 'list');
  return {
    count: expectInteger(count, 1, Number.MAX_SAFE_INTEGER, 'count'),
    digest: expectBytes(digest, 32, 'digest'),
  };
}

/** Whether `lines` are exactly the entries between two heads of a list. */
export function connectsListHeads(from: ListHead, lines: readonly Uint8Array[], to: ListHead): boolean {
  const end = lines.reduce(advanceListHead, from);
  const isWhole = from.count > 0 || equalBytes(from.digest, EMPTY_LIST_HEAD.digest);
  return isWhole && end.count === to.count && equalBytes(end.digest, to.digest);
}
