import { fromHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { ChartCache, type ErasureMemory } from './chart-cache.ts';

interface ChartPoolInit {
  /** Maximum number of opened records across all patients. */
  readonly recordsMax: number;
  /** Maximum number of patients whose keys the client keeps in memory. Unlimited by default. */
  readonly patientsMax?: number;
  readonly erasuresOf?: (patient: string) => ErasureMemory | undefined;
}

/**
 * An LRU cache of patients' records. A patient's keys stay cached longer than the records, because fetching
 * them again through a team writes an audit line.
 */
export class ChartPool {
  readonly #client: PhrClient;
  readonly #init: ChartPoolInit;
  readonly #charts = new Map<string, ChartCache>();
  readonly #withKeys = new Set<string>();

  constructor(client: PhrClient, init: ChartPoolInit) {
    this.#client = client;
    this.#init = init;
  }

  peek(patient: string): ChartCache | undefined {
    return this.#charts.get(patient);
  }

  get(patient: string): ChartCache {
    const { recordsMax, erasuresOf } = this.#init;
    const chart = this.peek(patient) ?? new ChartCache(this.#client, fromHex(patient), erasuresOf?.(patient));
    this.#charts.delete(patient);
    this.#charts.set(patient, chart);
    this.holdKeys(patient);
    let opened = [...this.#charts.values()].reduce((sum, { size }) => sum + size, 0);
    for (const [name, { size }] of this.#charts) {
      if (opened <= recordsMax || name === patient) break;
      this.#charts.delete(name);
      opened -= size;
    }
    return chart;
  }

  /** Call before anything that makes the client load a patient's keys. */
  holdKeys(patient: string): void {
    this.#withKeys.delete(patient);
    this.#withKeys.add(patient);
    const [oldest = patient] = this.#withKeys;
    if (this.#withKeys.size > (this.#init.patientsMax ?? Number.POSITIVE_INFINITY)) this.drop(oldest);
  }

  /** Evicts the records and searches of all other patients. */
  keepOnly(patients: readonly string[]): void {
    const kept = new Set(patients);
    for (const patient of this.#withKeys) {
      if (kept.has(patient)) continue;
      this.#charts.delete(patient);
      this.#client.records.forgetSearches(fromHex(patient));
    }
  }

  /** Forgets a patient's records and keys. */
  drop(patient: string): void {
    this.#charts.delete(patient);
    this.#withKeys.delete(patient);
    this.#client.records.forget(fromHex(patient));
  }
}
