/**
 * Relays sealed notes between an institution's HL7 server and its front desks, which have no other way to
 * reach each other. The node cannot read the notes, keeps them in memory for a few minutes, and puts nothing
 * on the ledger.
 */
import { fromHex, toHex } from '#crypto';
import { findMember, worksFor, type Get } from '#consensus/ledger';
import { ARRIVAL_NOTE_BYTES_MAX, ARRIVAL_NOTES_MAX, type ArrivalNoteKind } from '#node/api';
import { ServiceError } from './service-types.ts';

/** An HL7 server posts its lists every minute, and polls for confirmations every few seconds. */
const LIFETIME_MS = { list: 300_000, confirmation: 120_000 };
const NOTES_MAX = { list: 256, confirmation: 4096 };

/** Ids are hex. */
interface ArrivalNote {
  readonly team: string;
  readonly writer: string;
  readonly keyNumber: number;
  readonly box: Uint8Array;
}

type Notes = Map<string, ArrivalNote & { readonly expiresMs: number }>;

export class ArrivalRelay {
  readonly #get: Get;
  readonly #now: () => number;
  /** Keyed by team and writer, oldest first. */
  readonly #notes: Record<ArrivalNoteKind, Notes> = { list: new Map(), confirmation: new Map() };

  constructor(get: Get, now: () => number) {
    this.#get = get;
    this.#now = now;
  }

  /**
   * @throws ServiceError `forbidden` if the writer is not in the team or is a receptionist posting a list;
   * `malformed`, `unavailable`
   */
  post(writer: Uint8Array, kind: ArrivalNoteKind, note: Omit<ArrivalNote, 'writer'>): void {
    const team = fromHex(note.team);
    const isAllowed =
      kind === 'list' ? findMember(this.#get, team, writer) : worksFor(this.#get, team, writer);
    if (!isAllowed) throw new ServiceError('forbidden');
    if (note.box.length > ARRIVAL_NOTE_BYTES_MAX[kind]) throw new ServiceError('malformed', { field: 'box' });
    const [notes, name] = [this.#current(kind), `${note.team} ${toHex(writer)}`];
    notes.delete(name);
    if (notes.size >= NOTES_MAX[kind]) throw new ServiceError('unavailable');
    notes.set(name, { ...note, writer: toHex(writer), expiresMs: this.#now() + LIFETIME_MS[kind] });
  }

  /** Returns the newest notes of the given teams that the reader belongs to. */
  read(reader: Uint8Array, kind: ArrivalNoteKind, teams: readonly string[]): ArrivalNote[] {
    const asked = new Set(teams);
    return [...this.#current(kind).values()]
      .filter(({ team }) => asked.has(team) && worksFor(this.#get, fromHex(team), reader))
      .slice(-ARRIVAL_NOTES_MAX[kind]);
  }

  #current(kind: ArrivalNoteKind): Notes {
    const notes = this.#notes[kind];
    // A note from the future, before the clock was set back, expires too.
    for (const [name, { expiresMs }] of notes)
      if (expiresMs <= this.#now() || expiresMs > this.#now() + 2 * LIFETIME_MS[kind]) notes.delete(name);
    return notes;
  }
}
