/** Derives the state keys that an account may read about one subject. */
import { toHex } from '#crypto';
import {
  KEYRING_PLACES,
  LIST,
  MARKS_PER_PAGE,
  readCare,
  readCount,
  readMarkCounts,
  readPerson,
  readTeam,
  STATE,
  survivorsOf,
  type Get,
  type ListName,
  type MarkLog,
  type Person,
} from '#consensus/ledger';
import { itemsOf, teamsOf } from './circle.ts';
import { keysOfClass, listsOfClass } from './entry-classes.ts';
import { idsIn } from './recognise.ts';

type Id = Uint8Array;
type Keys = Generator<Uint8Array>;

/** What a subject is to the account. Each relation opens at least what those before it open. */
export const RELATIONS = [
  /** A team, a professional, or a guardian or device of somebody in the circle. */
  'acquaintance',
  /** Its merge into the circle was undone. Readers check that before they show a copy of one of its records. */
  'former-duplicate',
  /** A record of the circle is merged into it. A writer checks whether her entry belongs there instead. */
  'survivor',
  'circle',
] as const;
export type Relation = (typeof RELATIONS)[number];

export interface Derivation {
  readonly get: Get;
  readonly account: Person;
  readonly timeMs: number;
  /** Reports a person or team that the subject's entries name. The caller decides whether that opens anything. */
  meet(id: Id): void;
}

/**
 * Yields keys, present or not.
 * @param isWhole false for only the entries that need no list and no second id, which cost a seventh as much
 */
export function* subjectKeys(derivation: Derivation, id: Id, relation: Relation, isWhole: boolean): Keys {
  const { get, account } = derivation;
  if (readTeam(get, id) !== undefined) return yield* teamKeys(derivation, id);
  yield* keysOfClass('identity', id);
  for (const list of listsOfClass('identity')) yield* listKeys(get, list, id);
  if (relation === 'acquaintance') return;
  // The closures show where it is merged now, if anywhere.
  if (relation === 'former-duplicate') return yield* [id, ...survivorsOf(get, id)].map(STATE.care.key);
  yield* keysOfClass('own', id);
  if (!isWhole) return;
  const named = new Map([id, account.id].map((one) => [toHex(one), one]));
  const name = (ids: Iterable<Id>): void => {
    for (const one of ids) named.set(toHex(one), one);
  };
  for (const key of keysOfClass('own', id)) name(idsIn(get(key) ?? new Uint8Array()));
  if (relation === 'circle') {
    yield* generationKeys(get, id, name);
    yield* ownListKeys(derivation, id, name);
    yield* shareKeys(get, id);
    for (const card of [id, readCare(get, id).card ?? id]) yield* keysOfClass('card', card);
  }
  for (const other of named.values()) yield* pairKeys(derivation, id, other);
}

function* teamKeys(derivation: Derivation, id: Id): Keys {
  const { get, account, timeMs } = derivation;
  yield* keysOfClass('team', id);
  for (const { person } of readTeam(get, id)?.members ?? []) derivation.meet(person);
  if (teamsOf(get, account.id, timeMs).some((team) => toHex(team) === toHex(id)))
    for (const list of listsOfClass('staffed')) yield* listKeys(get, list, id);
}

function* listKeys(get: Get, list: ListName, owner: Id): Keys {
  yield LIST[list].count.key(owner);
  for (let at = 0, count = readCount(get, list, owner); at < count; at += 1)
    yield LIST[list].item.key(owner, at);
}

function* generationKeys(get: Get, id: Id, name: (ids: Iterable<Id>) => void): Keys {
  for (let serial = 0; serial <= (STATE.kits.read(get, id)?.serial ?? 0); serial += 1) {
    yield* keysOfClass('serial', id, serial);
    name(idsIn(get(STATE.generation.key(id, serial)) ?? new Uint8Array()));
  }
}

/** A person's lists, and the grants, requests and emergencies in them, which may be about a patient outside the circle. */
function* ownListKeys(derivation: Derivation, id: Id, name: (ids: Iterable<Id>) => void): Keys {
  const { get } = derivation;
  for (const list of listsOfClass('own')) yield* listKeys(get, list, id);
  for (const team of itemsOf(get, 'teams-of', id)) derivation.meet(team);
  name(itemsOf(get, 'assignments-of', id));
  name(itemsOf(get, 'devices-of', id));
  for (const list of ['grants-of', 'grants-to'] as const)
    for (const item of itemsOf(get, list, id)) {
      const grant = STATE.grant.read(get, item);
      if (grant) name([grant.issuer, grant.delegate]);
      yield STATE.grant.key(item);
    }
  for (const list of ['requests-of', 'requests-from', 'requests-to'] as const)
    for (const item of itemsOf(get, list, id)) {
      const request = STATE.request.read(get, item);
      if (request) name([request.from, request.to]);
      yield STATE.request.key(item);
    }
  for (const item of itemsOf(get, 'emergencies-of', id)) {
    name([STATE.emergency.read(get, item)?.doctor ?? id]);
    yield STATE.emergency.key(item);
  }
}

/** The grant that cannot exist, under which clients mark the records of a withheld line. */
const LINE_SCOPE = new Uint8Array(32);

/** The entries of a person's grants and deposits, and the marks that keep records out of them. */
function* shareKeys(get: Get, id: Id): Keys {
  const deposits = [STATE.sharing, STATE.recoverySharing].flatMap((entry) => entry.read(get, id)?.id ?? []);
  const given = [...itemsOf(get, 'grants-of', id)];
  for (const share of [...deposits, ...given, ...itemsOf(get, 'grants-to', id)]) {
    yield* keysOfClass('share', share);
    for (const list of listsOfClass('share')) yield* listKeys(get, list, share);
  }
  for (const scope of [id, LINE_SCOPE, ...given]) {
    yield* keysOfClass('marks', id, scope);
    for (const [log, count] of Object.entries(readMarkCounts(get, id, scope)) as [MarkLog, number][])
      for (let page = 0; page * MARKS_PER_PAGE < count; page += 1)
        yield* keysOfClass('mark-page', id, scope, page, log);
  }
}

/**
 * Yields the entries that pair a patient with the people in these lines of her audit log. It is the only trace of an ended
 * cover or guardianship, whose keyrings stay. Yields null for each line, so that the caller can pause.
 */
export function* loggedPairKeys(
  derivation: Derivation,
  id: Id,
  from: number,
  to: number,
): Generator<Uint8Array | null> {
  const seen = new Set<string>();
  for (let at = from; at < to; at += 1) {
    const line = STATE.audit.read(derivation.get, id, at);
    for (const other of [line?.actor, line?.subject]) {
      if (!other || seen.has(toHex(other))) continue;
      seen.add(toHex(other));
      yield* pairKeys(derivation, id, other);
    }
    yield null;
  }
}

/** `other` may be any 32 bytes from an entry. That is safe, because each of these entries is about `id`. */
function* pairKeys(derivation: Derivation, id: Id, other: Id): Keys {
  const { get } = derivation;
  if (!(readPerson(get, other) ?? readTeam(get, other) ?? get(STATE.card.key(other)))) return;
  derivation.meet(other);
  yield* keysOfClass('pair', id, other);
  for (const place of KEYRING_PLACES) yield* keysOfClass('keyring', id, other, place);
}
