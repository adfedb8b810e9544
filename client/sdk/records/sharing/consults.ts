import {
  decode,
  DOMAIN,
  draftKeys,
  draftSlot,
  encodeUserData,
  equalBytes,
  expectInteger,
  expectMap,
  expectText,
  fromBase64Url,
  fromHex,
  hash,
  toBase64Url,
  toHex,
  utf8,
} from '#crypto';
import { readPerson, STATE, type Person } from '#consensus/ledger';
import {
  ADVICE_BOX_BYTES_MAX,
  ADVICE_LENGTH_MAX,
  adviceNotesSchema,
  adviceThreadsSchema,
  ClientError,
  type ConsultThread,
} from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { SubmissionKey } from '../../network/submission-key.ts';
import { uniqueBy } from '../../network/collections.ts';
import { noteSenderKeys, openNote, readNoteSender, sealTo, type NoteSender } from '../../keys/sealed-note.ts';

/** One message between the issuer and the delegate of a grant. */
export interface ConsultNote {
  readonly id: Uint8Array;
  readonly isOwn: boolean;
  /**
   * Null if it cannot be opened: it was sealed to the reader's former keys, or is not from the claimed
   * sender.
   */
  readonly said: { readonly text: string; readonly timeMs: number } | null;
}

/** Texts are padded to a multiple of this many bytes. */
const STEP_BYTES = 1024;

/** The issuer or the delegate, with every signing key that the person has had since the grant was given. */
type Party = Person & NoteSender;

/**
 * Messages between the issuer of a grant and the doctor who received it. Each is sealed to its reader and
 * signed by its author. Their two institutions store it, and it appears neither on the ledger nor in the
 * patient's audit log.
 */
export class Consults {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Lists the grants that have messages, with unread counts. */
  async threads(options: CallOptions = {}): Promise<ConsultThread[]> {
    const { threads } = await this.#connection.api.get('/advice', adviceThreadsSchema, options);
    return threads.map((one) => ({ ...one, grant: fromHex(one.grant), patient: fromHex(one.patient) }));
  }

  /**
   * Returns a grant's messages, oldest first, and marks them as read. A node can withhold a message, but cannot read or
   * forge one.
   * @throws ClientError `not-found` unless the reader gave the grant or was given it
   */
  async read(grant: Uint8Array, options: CallOptions = {}): Promise<ConsultNote[]> {
    const { me, other } = await this.#parties(grant, options);
    const json = { grant: toHex(grant) };
    const { notes } = await this.#connection.api.post('/advice/read', json, adviceNotesSchema, options);
    // Ignore a message that the node returns twice.
    return uniqueBy(notes, (one) => one.note).map(({ note, isOwn, box }) => {
      const id = fromHex(note);
      return { id, isOwn, said: this.#open({ grant, id, from: isOwn ? me : other }, box) };
    });
  }

  /**
   * Sends a message, and resolves when both people's institutions have stored it. `after` is the newest message that
   * the sender has seen. Repeating a call with the same text and `key`, or else `after`, does not send it twice.
   * @throws ClientError `input-invalid` for an empty or overlong text; `not-found` as for `read`; `refused` if the
   * grant has ended or the other institution is unreachable
   */
  async send(
    init: Pick<SubmissionKey, 'key'> & {
      readonly grant: Uint8Array;
      readonly text: string;
      readonly after?: Uint8Array | undefined;
    },
    options: CallOptions = {},
  ): Promise<void> {
    const { grant, text, key, after = new Uint8Array(0) } = init;
    if (text === '' || text.length > ADVICE_LENGTH_MAX)
      throw new ClientError('input-invalid', { what: 'message' });
    const { api, keys } = this.#connection;
    const { me, other } = await this.#parties(grant, options);
    const act = key ? JSON.stringify(key) : toHex(after);
    const id = draftSlot(draftKeys(keys.root, keys.id), `advice ${toHex(grant)} ${act} ${text}`);
    const padding = new Uint8Array(STEP_BYTES - (utf8(text).length % STEP_BYTES));
    const plaintext = encodeUserData({ version: 1, text, timeMs: Date.now(), padding });
    const boxFor = (to: Person): string =>
      toBase64Url(
        sealTo(this.#connection, to.keys, this.#contextOf({ grant, id, from: me }, to.id), plaintext),
      );
    const json = { grant: toHex(grant), note: toHex(id), box: boxFor(other), copy: boxFor(me) };
    await api.bytes({ method: 'POST', path: '/advice', json }, 1024, options);
  }

  /**
   * Reads both parties from proven state, so that a node cannot choose the key to which a message is sealed.
   */
  async #parties(grant: Uint8Array, options: CallOptions): Promise<{ me: Party; other: Party }> {
    const { keys, state } = this.#connection;
    const found = await state.entry(STATE.grant, grant, options);
    const two = found === undefined ? [] : [found.issuer, found.delegate];
    const otherId = two.find((id) => !equalBytes(id, keys.id));
    if (found === undefined || otherId === undefined || !two.some((id) => equalBytes(id, keys.id)))
      throw new ClientError('not-found', { what: 'grant' });
    const { get } = await state.read(two.flatMap(noteSenderKeys), options);
    const partyOf = (id: Uint8Array): Party => {
      const person = readPerson(get, id);
      if (person === undefined) throw new ClientError('not-found', { what: 'person' });
      return { ...person, ...readNoteSender(get, id, { fromHeight: found.height }) };
    };
    return { me: partyOf(keys.id), other: partyOf(otherId) };
  }

  #contextOf({ grant, id, from }: NoteAddress, to: Uint8Array): Uint8Array {
    return hash(DOMAIN.message, this.#connection.chainId, from.id, to, grant, id);
  }

  #open(address: NoteAddress, box: string): ConsultNote['said'] {
    const context = this.#contextOf(address, this.#connection.keys.id);
    const note = openNote(
      this.#connection,
      { from: address.from, box: decodeBox(box), context },
      parseMessage,
    );
    return note.kind === 'opened' ? note.value : null;
  }
}

/** A malformed box is treated as empty, and so as unreadable. */
function decodeBox(text: string): Uint8Array {
  try {
    return fromBase64Url(text);
  } catch {
    return new Uint8Array(0);
  }
}

function parseMessage(plaintext: Uint8Array): ConsultNote['said'] {
  const fields = ['version', 'text', 'timeMs', 'padding'] as const;
  const map = expectMap(decode(plaintext, ADVICE_BOX_BYTES_MAX), fields, 'advice');
  expectInteger(map.version, 1, 1, 'version');
  return {
    text: expectText(map.text, ADVICE_BOX_BYTES_MAX, 'text'),
    timeMs: expectInteger(map.timeMs, 0, TIME_MS_MAX, 'time'),
  };
}

/** The latest time that a `Date` can represent. */
const TIME_MS_MAX = 8.64e15;

interface NoteAddress {
  readonly grant: Uint8Array;
  readonly id: Uint8Array;
  readonly from: Party;
}
