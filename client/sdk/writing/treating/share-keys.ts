/** The keys with which a treating colleague writes. His grants' terms have all that a writer kit needs (SCHEME 3). */
import { writerKit, type DelegateCompartment } from '#crypto';
import {
  nextExtensionOf,
  readGenerations,
  readKitSerial,
  readRunningGrant,
  stateKeys,
} from '#consensus/ledger';
import { errorFor } from '#node/api';
import type { ReadingClient } from '../../reading/reading-client.ts';
import type { WriterKeys } from '../../records/store/seal-and-upload.ts';
import type { ReceivedShare } from '../../records/sharing/received-shares.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface ShareKeys extends WriterKeys {
  /** The compartments of all generations. */
  readonly compartments: readonly DelegateCompartment[];
}

export async function loadShareKeys(
  client: ReadingClient,
  patient: Uint8Array,
  shares: readonly ReceivedShare[],
  options: CallOptions,
): Promise<ShareKeys> {
  const ids = shares.flatMap(({ parts }) =>
    parts.flatMap(({ id, revokedHeight }) => (revokedHeight === null ? [id] : [])),
  );
  // The serial comes first, so that the terms are at least as new.
  const { get } = await client.read(
    [stateKeys.kits(patient), stateKeys.generations(patient), ...ids.map(stateKeys.runningGrant)],
    options,
  );
  const serial = readKitSerial(get, patient);
  const isCommitted = readGenerations(get, patient) !== undefined;
  const grants = await Promise.all(
    ids.map(async (id) => {
      const all = (await client.sharing.open(id, options)).terms.compartments.map((one) => one.compartment);
      const running = readRunningGrant(get, id);
      // A committed generation has the number of its serial. Seed lists count each category by itself.
      if (isCommitted) return { all, current: all.filter(({ name }) => name.generation === serial) };
      const isExtended = running !== undefined && nextExtensionOf(running).serial > serial;
      return {
        all,
        current: isExtended ? all.toSorted((a, b) => b.name.generation - a.name.generation) : [],
      };
    }),
  );
  const [compartments, current] = [grants.flatMap(({ all }) => all), grants.flatMap((one) => one.current)];
  return {
    serial,
    compartments,
    has: (category, month) =>
      compartments.some(({ name }) => name.category === category && (month ?? name.period) === name.period),
    kit(category, month) {
      const found = current.find(({ name }) => name.category === category && name.period === month);
      // Earlier keys are known to somebody whose access has ended.
      if (found === undefined) throw errorFor('share-keys-behind');
      return writerKit(client.backend, found, client.keys.id, found.name.generation);
    },
  };
}
