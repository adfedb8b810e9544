/** Seals a generation to readers whose boxes have two locks: teams, the card and the emergency service. */
import { linkOf, sealLockedBox, type OpenGeneration } from '#crypto';
import type { Bodies, LockedReader } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { isWiped } from '../keyring/seeds.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export type LockedSealing = Bodies['keyring.seal'];

/** Seals a generation to these readers and stores the boxes. */
export async function sealLockedBoxes(
  { backend, blocks }: Connection,
  generation: OpenGeneration,
  readers: readonly LockedReader[],
  options: CallOptions,
): Promise<LockedSealing> {
  if (isWiped(generation.secret)) throw new ClientError('no-keys');
  const sealed = readers.map((reader) => ({ reader, ...sealLockedBox(backend, generation, reader) }));
  await blocks.put(
    sealed.map(({ box }) => ({ codec: 'raw', bytes: box })),
    options,
  );
  const locked = sealed.map(({ reader: { id, scope, keyNumber, networkKeyNumber }, box, capsule }) => ({
    reader: id,
    scope,
    keyNumber,
    networkKey: networkKeyNumber,
    box: linkOf('raw', box),
    capsule,
  }));
  return { patient: generation.patient, kitSerial: generation.serial, locked };
}
