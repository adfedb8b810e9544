/** A writer's check that every other reader was given the secret that she is about to write under. */
import { verifyKeyBox } from '#crypto';
import { KEYRING_PLACES, stateKeys, type Person } from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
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
