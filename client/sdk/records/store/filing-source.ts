/** The stored records and the keys on which the filing of an upload depends. */
import { ClientError } from '#node/api';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { searchCompartmentsFor, searchSeedsFor } from '../search/search-compartments.ts';
import type { Hit, SearchCompartment, SearchInit } from '../search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { OpenedRecord } from './open-record.ts';
import { distinct, type Placement } from './placement.ts';
import type { Records } from './records.ts';

export interface FilingSource {
  /** Includes refiled versions. Finds nothing for a writer who cannot read, such as a device. */
  find(
    patient: Uint8Array,
    query: Pick<SearchInit, 'anyOf' | 'isByPeople'> & { categories: readonly string[] },
    options: CallOptions,
  ): Promise<readonly Hit[]>;
  open(patient: Uint8Array, hits: readonly Hit[], options: CallOptions): Promise<readonly OpenedRecord[]>;
  /** The writer's compartments of these months, in all categories, labels and generations. */
  compartments(patient: Uint8Array, months: readonly string[]): readonly SearchCompartment[];
  writable(patient: Uint8Array, options: CallOptions): Promise<(placement: Placement) => boolean>;
}

/** The source of a writer with seeds or kits. It writes no audit line, because the caller is shown nothing. */
export const keyringSource = (keyrings: Keyrings, records: Records): FilingSource => ({
  async find(patient, query, options) {
    const unlogged = { ...withoutProgress(options), reports: 'openings' } as const;
    try {
      return (await records.search({ ...query, patient, keywords: '*', withRefiled: true }, unlogged)).hits;
    } catch (error) {
      if (error instanceof ClientError && error.code === 'no-access') return [];
      throw error;
    }
  },

  async open(patient, hits, options) {
    await keyrings.load(patient, options);
    const readable = hits.filter(({ compartment }) => keyrings.compartment(patient, compartment));
    const unlogged = { ...withoutProgress(options), reports: 'on-disclosure' } as const;
    return (await records.openAvailable(readable, unlogged)).records;
  },

  compartments(patient, months) {
    const keyring = keyrings.remembered(patient);
    const held = distinct(keyring.seeds.map(({ category }) => category));
    return searchCompartmentsFor(searchSeedsFor(keyring, held, keyrings.kitSerial(patient)), months);
  },

  async writable(patient, options) {
    // A device has kits for only some categories and months.
    const { seeds, kits } = await keyrings.load(patient, options);
    return ({ categories, months }) =>
      categories.every(
        (category) =>
          seeds.some((seed) => seed.category === category) ||
          months.every((month) =>
            kits.some(({ name }) => name.category === category && name.period === month),
          ),
      );
  },
});

const withoutProgress = (options: CallOptions): CallOptions => ({ ...options, onProgress: () => undefined });
