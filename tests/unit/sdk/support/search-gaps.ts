/** Helpers that leave a reader with records that her keys cannot open. */
import type { PhrClient, UploadRecord } from '#client/sdk';
import type { Clinic } from './clinic.ts';

const DAY_MS = 86_400_000;

/** A faulty program of Maria's seals a record under a seed that nobody else has, so searches report `keys-missing`. */
export async function writeUnderLostKey({ network, maria }: Clinic, record: UploadRecord): Promise<void> {
  const patient = maria.keys.id;
  const faulty: PhrClient = network.client(maria.keys);
  await faulty.records.search({ patient, categories: [record.category], keywords: '*' });
  for (const { category, seed } of faulty.vault.keyrings[0]!.seeds)
    if (category === record.category) seed.fill(7);
  const keywords = [...record.keywords, ...Array.from({ length: 9 }, (_, i) => `word${i}`)];
  await faulty.records.upload({ patient, records: [{ ...record, keywords }] });
}

/** Maria shares one month of some categories with Bob, in a share that is not extended to new keys. */
export async function shareWithBob(
  { network, maria, bob }: Clinic,
  categories: readonly string[],
  month: string,
): Promise<Uint8Array> {
  const { grant } = await maria.sharing.grant({
    patient: maria.keys.id,
    delegate: bob.keys.id,
    categories,
    months: [month],
    purpose: 'TREAT',
    includeNew: false,
    expiresAtMs: Math.max(network.timeMs, Date.now()) + 30 * DAY_MS,
  });
  return grant;
}
