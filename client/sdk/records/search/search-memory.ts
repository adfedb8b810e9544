/**
 * The search keys and answers that a connection remembers. All of it follows from the keys and the verified log, which every
 * search brings up to date first, so forgetting any of it costs only time. A restart of the network replaces the connection.
 */
import { toHex } from '#crypto';
import type { Connection } from '../../network/connection.ts';
import type { SearchSeed } from '../../keys/keyring/seeds.ts';
import { Answers } from './answers.ts';
import { WrittenCompartments } from './local-compartments.ts';
import { NamedCompartments } from './named-compartments.ts';
import type { PatientLog } from './patient-log.ts';
import { generationText } from './search-compartments.ts';
import type { SearchTask } from './search.ts';

/** Maximum number of remembered keys and answers, over all charts. Each takes at most about 300 bytes. */
const REMEMBERED_MAX = 200_000;

/** The memory for one patient and one set of seeds, or for one grant. */
export class ChartMemory {
  readonly written: WrittenCompartments;
  readonly answers = new Answers();
  named = new NamedCompartments();

  constructor(written: WrittenCompartments) {
    this.written = written;
  }

  get size(): number {
    return 1 + this.written.size + this.named.size + this.answers.size;
  }

  /** Keeps only the compartments that have records, which are in proportion to the log. */
  shrink(): void {
    this.written.forgetGuesses();
    this.answers.clear();
    this.named = new NamedCompartments();
  }
}

interface Entry {
  readonly memory: ChartMemory;
  readonly patient: string;
  /** The newest serial of its seeds; undefined without seeds. */
  readonly serial: number | undefined;
  /** The number of the patient's records that were erased when it began. */
  readonly erasures: number;
  /** The size after the last search. */
  size: number;
}

const seedText = (seed: SearchSeed): string => `${generationText(seed)}.${seed.serial}`;

const memories = new WeakMap<Connection, SearchMemory>();

export function searchMemoryFor(connection: Connection): SearchMemory {
  const known = memories.get(connection) ?? new SearchMemory();
  memories.set(connection, known);
  return known;
}

export class SearchMemory {
  readonly #sizeMax: number;
  /** Least recently used first. */
  readonly #entries = new Map<string, Entry>();
  #size = 0;

  constructor(sizeMax = REMEMBERED_MAX) {
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#size;
  }

  /** Runs one look at a log with the memory for the task's keys, and then enforces the bound. */
  use<T>(
    task: Pick<SearchTask, 'seeds' | 'held' | 'share'>,
    log: PatientLog,
    look: (memory: ChartMemory) => T,
  ): T {
    const { seeds = [], held = seeds, share } = task;
    const patient = toHex(log.patient);
    // A grant's id is a hash, and so differs from every patient's.
    const name = share ? toHex(share.grant) : [patient, ...held.map(seedText)].join('/');
    const erasures = log.erased.length;
    let entry = this.#entries.get(name);
    if (entry?.erasures !== erasures || !entry.memory.written.isFor(held)) {
      const serial = held.length === 0 ? undefined : Math.max(...held.map((seed) => seed.serial ?? 0));
      // An answer says which words an erased record had and renewed keys get a memory of their own.
      const isPast = (one: Entry): boolean =>
        one.erasures < erasures || (one.serial ?? Infinity) < (serial ?? 0);
      this.#drop((one) => one.patient === patient && isPast(one));
      const written = new WrittenCompartments(held, task.held === undefined);
      entry = { memory: new ChartMemory(written), patient, serial, erasures, size: 0 };
    }
    this.#delete(name);
    const result = look(entry.memory);
    if (log.lanes.size > 0 && !share?.isOver) this.#keep(name, entry);
    // An erased patient has no lanes left.
    if (log.lanes.size === 0 && log.countedFromMs === 0) this.forget(log.patient);
    return result;
  }

  /** Forgets one patient, or else all. */
  forget(patient?: Uint8Array): void {
    const name = patient && toHex(patient);
    this.#drop((one) => one.patient === (name ?? one.patient));
  }

  forgetGrant(grant: Uint8Array): void {
    this.#delete(toHex(grant));
  }

  #keep(name: string, entry: Entry): void {
    if (entry.memory.size > this.#sizeMax) entry.memory.shrink();
    entry.size = entry.memory.size;
    // Guesses are most of a long chart's memory, and are not needed to search its known records again.
    for (const other of this.#entries.values()) {
      if (this.#size + entry.size <= this.#sizeMax) break;
      const freed = other.memory.written.forgetGuesses();
      other.size -= freed;
      this.#size -= freed;
    }
    for (const oldest of this.#entries.keys()) {
      if (this.#size + entry.size <= this.#sizeMax) break;
      this.#delete(oldest);
    }
    this.#entries.set(name, entry);
    this.#size += entry.size;
  }

  #drop(isUnwanted: (entry: Entry) => boolean): void {
    for (const [name, entry] of this.#entries) if (isUnwanted(entry)) this.#delete(name);
  }

  #delete(name: string): void {
    this.#size -= this.#entries.get(name)?.size ?? 0;
    this.#entries.delete(name);
  }
}
