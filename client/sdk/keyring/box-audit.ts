/** A writer's check that every other reader was given the secret that she is about to write under. */
import { equalBytes, verifyKeyBox } from '#crypto';
import { KEYRING_PLACES, readKeyringEntries, stateKeys, type Person } from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import { followState } from '../ledger/follow-state.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { KeyringContents } from './contents.ts';
import type { HeldGeneration } from './generation-chain.ts';
import { boxLinks } from './generation-loader.ts';
import { readKeyringRecipients } from './recipients.ts';
import { fetchIfStored } from './stored-block.ts';

/** Whether every present reader has a box that is stored and holds the generation's secret. */
export async function hasBoxForEveryReader(
  connection: Connection,
  generation: HeldGeneration,
  options: CallOptions,
): Promise<boolean> {
  const { patient } = generation;
  const recipients = await readKeyringRecipients(connection, patient, options);
  const readers = recipients.flatMap(({ person, hasKeys }) =>
    hasKeys && person.role !== 'device' ? person : [],
  );
  const { get } = await connection.state.read(
    [
      stateKeys.keyringRestart(patient),
      ...readers.flatMap(({ id }) => KEYRING_PLACES.map((place) => stateKeys.keyring(patient, id, place))),
    ],
    options,
  );
  const hasBox = async ({ id, keys: { seal } }: Person): Promise<boolean> => {
    for (const link of boxLinks(get, generation, id)) {
      const box = await fetchIfStored(connection, link, options);
      if (box instanceof Uint8Array && verifyKeyBox(generation, { id, seal }, box)) return true;
    }
    return false;
  };
  return (await Promise.all(readers.map(hasBox))).every(Boolean);
}

/** Whether every active device has kits of the generation. Its starter omits a device whose plan is unavailable. */
export async function hasKitsForEveryDevice(
  connection: Connection,
  { patient, serial, entries }: HeldGeneration,
  { devices, seeds }: KeyringContents,
  options: CallOptions,
): Promise<boolean> {
  const omitted = devices.filter(
    ({ device, categories, months }) =>
      !entries.some(({ recipient }) => equalBytes(recipient, device)) &&
      months.length > 0 &&
      seeds.some(({ category }) => categories.includes(category)),
  );
  const lacking = await followState(
    connection.state,
    (get) =>
      omitted.filter(({ device }) =>
        readKeyringEntries(get, patient, device).every(({ kitSerial }) => (kitSerial ?? 0) < serial),
      ),
    options,
  );
  if (lacking.length === 0) return true;
  const recipients = await readKeyringRecipients(connection, patient, options);
  return !recipients.some(({ person }) => lacking.some(({ device }) => equalBytes(device, person.id)));
}
