/** Seals, sends and opens the notes behind `Arrivals`. */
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
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Arrival, ArrivalConfirmation, ArrivalList } from './arrivals.ts';
import type { RosterEntries } from './roster-entries.ts';

const LIST_BYTES_MAX = 128 * 1024;
const TEXT_LENGTH_MAX = 120;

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

export class ArrivalNotes {
  readonly #connection: Connection;
  readonly #roster: RosterEntries;

  constructor(connection: Connection, roster: RosterEntries) {
    this.#connection = connection;
    this.#roster = roster;
  }

  async list(team: Uint8Array, options: CallOptions = {}): Promise<ArrivalList> {
    const lists = (await this.#read('list', [team], listSchema, options)).map(({ content }) => content);
    return {
      arrivals: lists.flatMap(({ arrivals }) => arrivals).toSorted((a, b) => b.sinceMs - a.sinceMs),
      omitted: lists.reduce((sum, { omitted }) => sum + omitted, 0),
      postedMs: lists.length === 0 ? null : Math.min(...lists.map(({ postedMs }) => postedMs)),
    };
  }

  async confirm(
    { team, arrival, patient }: Pick<ArrivalConfirmation, 'team' | 'arrival' | 'patient'>,
    options: CallOptions = {},
  ): Promise<void> {
    const atMs = this.#connection.clock.now();
    await this.#post('confirmation', team, { arrival, patient: toHex(patient), atMs }, options);
  }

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

  /** A note is encrypted like a roster entry, with its writer's id in place of the patient's. */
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

  /** Skips notes that cannot be decrypted. */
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
