import * as z from 'zod/mini';
import {
  CryptoError,
  fromBase64Url,
  fromHex,
  openRosterEntry,
  sealRosterEntry,
  toBase64Url,
  toHex,
  utf8,
} from '#crypto';
import { arrivalNotesSchema, ClientError, type ArrivalNoteKind } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { RosterEntries } from './roster-entries.ts';

const LIST_BYTES_MAX = 128 * 1024;
const TEXT_LENGTH_MAX = 120;

/** Somebody whom the hospital's systems have put on a team's ward, and who is not in its care under that number. */
export interface Arrival {
  /** Chosen by the server that lists her. */
  readonly id: string;
  readonly family: string;
  readonly given: string;
  /** `YYYY-MM-DD`, less of it, or empty. */
  readonly birthDate: string;
  readonly sex: 'female' | 'male' | 'other' | 'unknown';
  readonly number: string;
  /** Her ward, room and bed. */
  readonly place: string;
  readonly sinceMs: number;
  /**
   * `new`: the server knows no record with her number. `has-record`: another of its teams cares for her. `mismatch`: the
   * record with her number, or the one that was confirmed, has other details or another number.
   */
  readonly status: 'new' | 'has-record' | 'mismatch';
  /** The hex id of the patient who was confirmed and did not match, or else empty. */
  readonly mismatched: string;
}

/** The result of `arrivals.list`. */
export interface ArrivalList {
  /** The newest first. */
  readonly arrivals: Arrival[];
  /** Older arrivals for whom the list has no room. */
  readonly omitted: number;
  /** When the server posted the list, by its clock. Null if no list is there, which does not mean that nobody has arrived. */
  readonly postedMs: number | null;
}

/** A member of staff says that an arrival is the patient whose card she has scanned. */
export interface ArrivalConfirmation {
  readonly team: Uint8Array;
  readonly arrival: string;
  readonly patient: Uint8Array;
  readonly by: Uint8Array;
  /** By her clock. */
  readonly atMs: number;
}

const text = z.string().check(z.maxLength(TEXT_LENGTH_MAX));
const time = z.int().check(z.minimum(0), z.maximum(8e15));
const listSchema = z.object({
  arrivals: z.array(
    z.object({
      id: text,
      family: text,
      given: text,
      birthDate: z.string().check(z.regex(/^(?:\d{4}(?:-\d\d){0,2})?$/)),
      sex: z.enum(['female', 'male', 'other', 'unknown']),
      number: text,
      place: text,
      sinceMs: time,
      status: z.enum(['new', 'has-record', 'mismatch']),
      mismatched: text,
    }),
  ),
  omitted: z.uint32(),
  postedMs: time,
});
const confirmationSchema = z.object({
  arrival: text,
  patient: z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  atMs: time,
});

/**
 * A team's list of arrivals, which `phr fhir --hl7-ward` fills from ADT messages. The list is sealed under the team's roster
 * key and passes through the memory of one node, so the server and the desk must use the same node. An arrival opens nothing:
 * the desk enrols her with `cards.enrol`, or admits her with `carePeriods.admit` and then calls `confirm`.
 */
export class Arrivals {
  readonly #connection: Connection;
  readonly #roster: RosterEntries;

  constructor(connection: Connection, roster: RosterEntries) {
    this.#connection = connection;
    this.#roster = roster;
  }

  /**
   * Lists the people who wait to be enrolled or admitted, as a member or receptionist of the team.
   *
   * @example
   * const { arrivals } = await receptionist.arrivals.list(ward);
   */
  async list(team: Uint8Array, options: CallOptions = {}): Promise<ArrivalList> {
    const lists = (await this.#read('list', [team], listSchema, options)).map(({ content }) => content);
    return {
      arrivals: lists.flatMap(({ arrivals }) => arrivals).toSorted((a, b) => b.sinceMs - a.sinceMs),
      omitted: lists.reduce((sum, { omitted }) => sum + omitted, 0),
      postedMs: lists.length === 0 ? null : Math.min(...lists.map(({ postedMs }) => postedMs)),
    };
  }

  /**
   * Tells the server that an arrival is this patient in the team's care. If the details agree, the server adds the number to
   * her record, and she leaves the list. Wait for that before the next call, which replaces this one.
   * @throws ClientError `no-access` outside the team, and while its key is due for renewal
   */
  async confirm(
    { team, arrival, patient }: Pick<ArrivalConfirmation, 'team' | 'arrival' | 'patient'>,
    options: CallOptions = {},
  ): Promise<void> {
    const atMs = this.#connection.clock.now();
    await this.#post('confirmation', team, { arrival, patient: toHex(patient), atMs }, options);
  }

  /**
   * Replaces the caller's list, as a member of the team. It lasts for five minutes, and holds the newest 500 or so.
   * @throws ClientError as `confirm` does
   */
  async post(team: Uint8Array, all: readonly Arrival[], options: CallOptions = {}): Promise<void> {
    let bytes = 0;
    const arrivals = all
      .map(clipped)
      .toSorted((a, b) => b.sinceMs - a.sinceMs)
      .filter((one) => (bytes += utf8(JSON.stringify(one)).length + 1) <= LIST_BYTES_MAX);
    const list = { arrivals, omitted: all.length - arrivals.length, postedMs: this.#connection.clock.now() };
    if (!listSchema.safeParse(list).success) throw new ClientError('input-invalid', { what: 'arrivals' });
    await this.#post('list', team, list, options);
  }

  /** Lists each person's latest confirmation of the last two minutes, in up to 256 of the caller's teams. */
  async confirmations(
    teams: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<ArrivalConfirmation[]> {
    const notes = await this.#read('confirmation', teams, confirmationSchema, options);
    return notes.map(({ team, writer, content }) => ({
      ...content,
      patient: fromHex(content.patient),
      team,
      by: writer,
    }));
  }

  /** A note is sealed like a roster entry, with its writer in the place of the patient. */
  async #post(kind: ArrivalNoteKind, team: Uint8Array, content: object, options: CallOptions): Promise<void> {
    const { api, backend, chainId, keys } = this.#connection;
    const { number, key } = await this.#roster.writingKey(team, options);
    const box = sealRosterEntry(
      backend,
      { chainId, team, number },
      key,
      keys.id,
      utf8(JSON.stringify(content)),
    );
    const json = { kind, team: toHex(team), keyNumber: number, box: toBase64Url(box) };
    await api.bytes({ method: 'POST', path: '/arrivals', json }, 1024, options);
  }

  /** Leaves out the notes that do not open. */
  async #read<T>(
    kind: ArrivalNoteKind,
    teams: readonly Uint8Array[],
    schema: z.ZodMiniType<T>,
    options: CallOptions,
  ) {
    const { api, chainId } = this.#connection;
    const asked = teams.map((team) => toHex(team));
    const { notes } = await api.post('/arrivals/read', { kind, teams: asked }, arrivalNotesSchema, options);
    const opened: { team: Uint8Array; writer: Uint8Array; content: T }[] = [];
    for (const { keyNumber: number, box, ...note } of notes.filter(({ team }) => asked.includes(team))) {
      const [team, writer] = [fromHex(note.team), fromHex(note.writer)];
      const key = await this.#roster.readingKey(team, number, options);
      try {
        const bytes = key && openRosterEntry({ chainId, team, number }, key, writer, fromBase64Url(box));
        const parsed = bytes && schema.safeParse(JSON.parse(new TextDecoder().decode(bytes)));
        if (parsed?.success) opened.push({ team, writer, content: parsed.data });
      } catch (error) {
        if (!(error instanceof SyntaxError || error instanceof CryptoError)) throw error;
      }
    }
    return opened;
  }
}

const clip = (value: string): string => value.slice(0, TEXT_LENGTH_MAX);

const clipped = (arrival: Arrival): Arrival => ({
  ...arrival,
  family: clip(arrival.family),
  given: clip(arrival.given),
  number: clip(arrival.number),
  place: clip(arrival.place),
});
