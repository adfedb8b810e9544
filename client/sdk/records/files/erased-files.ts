import { fromHex, recordIdOf, toHex } from '#crypto';
import { uniqueBy } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { inlineKeyword, PART_ATTEMPTS_MAX, partNonceOf, REFERENCE_INDEX } from './manifest.ts';
import type { FileDependencies } from './upload.ts';

/**
 * Whether a file was uploaded as a document, under any date, and then erased.
 * @param among counts only the uploads with these hex record ids
 */
export type ErasedFileTest = (file: string, among?: ReadonlySet<string>) => Promise<boolean>;

export async function findErasedFiles(
  { keyrings, records }: FileDependencies,
  patient: Uint8Array,
  options: CallOptions,
): Promise<ErasedFileTest> {
  const query = { patient, categories: ['document'], keywords: 'type:DocumentReference', isErased: true };
  const { hits } = await records.search(query, options);
  const erased = new Set(hits.map(({ recordId }) => toHex(recordId)));
  const lanes = uniqueBy(hits, ({ writer, compartment }) => `${toHex(writer)} ${compartment.period}`);
  const erasedUploads = (file: string, attempt: number): string[] =>
    lanes.flatMap(({ writer, compartment: { category, period } }) =>
      [...keyrings.compartments(patient, [category], [period])]
        .map((compartment) => partNonceOf(compartment, fromHex(file), REFERENCE_INDEX, attempt))
        .map((nonce) => toHex(recordIdOf(patient, writer, nonce)))
        .filter((id) => erased.has(id)),
    );
  return async (file, among) => {
    if (hits.length === 0 || among?.size === 0) return false;
    if (among !== undefined)
      return Array.from({ length: PART_ATTEMPTS_MAX }, (_, attempt) => erasedUploads(file, attempt))
        .flat()
        .some((id) => among.has(id));
    if (erasedUploads(file, 0).length > 0) return true;
    return (await records.search({ ...query, keywords: [inlineKeyword(file)] }, options)).hits.length > 0;
  };
}
