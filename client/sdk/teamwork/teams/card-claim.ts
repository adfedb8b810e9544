/** A patient's first own keys, from her card; see `Cards.claimKeys`. Loaded on demand. */
import { equalBytes, sealKeyBox } from '#crypto';
import { errorFor } from '#node/api';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { Connection } from '../../network/connection.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ScannedCard } from './scanned-card.ts';

/** Gives the patient a box of her own for the generation that her card unlocks, which makes her a reader. */
export async function claimWithCard(
  { backend, blocks, keys, submission }: Connection,
  keyrings: Keyrings,
  card: ScannedCard,
  options: CallOptions,
): Promise<Submitted> {
  const { id: patient } = keys;
  if (!equalBytes(card.patient, patient)) throw errorFor('card-of-another-patient');
  return await keyrings.unlocker.withCard(card.keys, async () => {
    const newest = await keyrings.loadNewest(patient, options);
    if (newest === undefined) throw errorFor('keys-missing');
    const box = await blocks.putRaw(
      sealKeyBox(backend, newest, { id: patient, seal: keys.seal.publicKey }),
      options,
    );
    return await submission.submit(
      'keyring.give',
      { patient, recipient: patient, recipientKey: keys.sign.publicKey, box, kitSerial: newest.serial },
      options,
    );
  });
}
