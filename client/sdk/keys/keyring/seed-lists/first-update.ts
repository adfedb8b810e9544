import { equalBytes } from '#crypto';
import {
  decodeTransaction,
  readKitSince,
  stateKeys,
  type DecodedTransaction,
  type KeyringEntry,
} from '#consensus/ledger';
import type { Connection } from '../../../network/connection.ts';
import { fetchInclusionProof } from '../../../network/ledger/inclusion-proof.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';

/**
 * Finds who began the generation with this serial, and the box that this person was given then. The ledger accepts
 * a second update under the same serial, so if two clients start a generation concurrently, the block order
 * decides which one counts.
 */
export async function findFirstUpdate(
  connection: Connection,
  patient: Uint8Array,
  kitSerial: number,
  options: CallOptions,
): Promise<{ by: Uint8Array; entry: KeyringEntry | undefined } | undefined> {
  const { state, keys } = connection;
  const { get } = await state.read([stateKeys.kitSince(patient, kitSerial)], options);
  const height = readKitSince(get, patient, kitSerial);
  if (height === undefined) return undefined;
  const began = ({ transaction: { kind, body } }: DecodedTransaction): boolean =>
    kind === 'keyring.update' && equalBytes(body.patient, patient) && body.kitSerial === kitSerial;
  const { transaction } = await fetchInclusionProof(connection, height, began, options);
  const { sender: by, kind, body } = decodeTransaction(transaction).transaction;
  const entries = kind === 'keyring.update' ? body.entries : [];
  const ownEntry = entries.find(({ recipient }) => equalBytes(recipient, keys.id));
  return { by, entry: ownEntry && { box: ownEntry.box, by, kitSerial, height } };
}
