/**
 * Finds the parts of an entry that its erasure leaves. A result or an image is an entry of its own. A drug is not erased
 * either, because an erased record stays erased, and a later prescription of it would have no name.
 */
import { toHex } from '#crypto';
import { partLinksOf } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { readChains, type EntryCopy } from '../../reading/entries/entry-copies.ts';
import type { ChartGap } from '../../reading/entries/gaps.ts';
import { isWithheld, setMarks } from '../../records/marks/marks.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { idOf, RelatedRecords, resourceOf } from '../../writing/withholding/related-records.ts';
import type { ErasureContext } from './plan.ts';

/** @param erased the hex ids of the records that go */
export async function findKeptParts(
  { client, records, patient }: ErasureContext,
  versions: readonly OpenedRecord[],
  erased: ReadonlySet<string>,
  options: CallOptions,
): Promise<{ kept: EntryCopy[]; gaps: ChartGap[] }> {
  if (versions.every((one) => partLinksOf(resourceOf(one)).every(({ type }) => type === 'Binary')))
    return { kept: [], gaps: [] };
  const [marks, { acts }] = await Promise.all([
    client.records.marks({ patient }, options),
    client.care.standing(patient, options),
  ]);
  const related = new RelatedRecords(records, marks, options);
  const own = new Set((await related.withVersions(versions)).map(idOf));
  const all = await related.collect(versions, { also: async () => [], isLifting: true });
  const drugs = new Map<string, OpenedRecord>();
  const isShared = (one: OpenedRecord): boolean =>
    !erased.has(idOf(one)) && !drugs.has(idOf(one)) && !isWithheld(marks, one.hit.recordId);
  // Each round reaches the ingredients of the drugs before it.
  for (let next = marks.isInForce && acts.has('share') ? versions : []; next.length > 0;) {
    const unneeded = await related.unneeded('Medication', [...versions, ...drugs.values()], isShared);
    next = (await related.withVersions(unneeded)).filter((one) => !drugs.has(idOf(one)));
    for (const drug of next) drugs.set(idOf(drug), drug);
  }
  const kept = [...all.records.map(({ hit }) => hit.recordId), ...all.files.map(({ id }) => id)]
    .filter((id) => !own.has(toHex(id)) && !erased.has(toHex(id)))
    .map((id): EntryCopy => ({ id, kind: drugs.has(toHex(id)) ? 'drug' : 'part' }));
  return { kept, gaps: related.finder.gaps };
}

/** Keeps the drugs of an erased entry out of shares. No list lacks anything because of them, so their marks are silent. */
export async function withholdDrugs(
  { client, patient }: ErasureContext,
  kept: readonly EntryCopy[],
  options: CallOptions,
): Promise<void> {
  const ids = kept.flatMap(({ id, kind }) => (kind === 'drug' ? [id] : []));
  if (ids.length === 0) return;
  const [versions, { all }] = await Promise.all([
    readChains(client, ids, options),
    client.records.marks({ patient }, options),
  ]);
  const marked = (mark: 'lifted' | undefined): Uint8Array[] =>
    versions.flatMap(({ id, erasedHeight }) =>
      erasedHeight === null && all.get(toHex(id)) === mark ? [id] : [],
    );
  await setMarks(client, { patient, records: marked(undefined), mark: 'evidence' }, options);
  // Only a person's choice replaces a lifted mark.
  await setMarks(client, { patient, records: marked('lifted'), mark: 'chosen' }, options);
}
