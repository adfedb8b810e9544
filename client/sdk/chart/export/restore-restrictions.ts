/**
 * Restores the decisions that an imported export describes. A withheld entry is stored with an automatic mark, which a
 * doctor could lift. If the patient imports it, her own restriction becomes hers again.
 */
import { equalBytes, sha256, toHex } from '#crypto';
import { CATEGORIES, compactJson, PERIOD_ALL, type ImportItem } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { setLineMarks } from '../../records/marks/line-marks.ts';
import { setMarks } from '../../records/marks/marks.ts';
import type { Hit } from '../../records/search/search.ts';
import { importedRecord } from '../../records/store/imported-record.ts';
import type { ChartClient } from '../chart-client.ts';
import { readRestrictions } from './ledger-facts.ts';
import { skippingUnreadable } from '../../records/store/open-record.ts';

type Item = Extract<ImportItem, { kind: 'record' }>;

const digestOf = (bytes: Uint8Array): string => toHex(sha256(compactJson(bytes)));

/** Call after storing the items. It can be repeated, and never overrules a decision that was made in this chart. */
export async function restoreRestrictions(
  client: ChartClient,
  patient: Uint8Array,
  items: readonly ImportItem[],
  options: CallOptions,
): Promise<void> {
  const described = items.filter((item): item is Item => item.kind === 'record' && 'restriction' in item);
  if (described.length === 0) return;
  const [{ isInForce, all }, { acts, grounds }, restrictions] = await Promise.all([
    client.records.marks({ patient }, options),
    client.care.standing(patient, options),
    readRestrictions(client, patient, options),
  ]);
  if (!isInForce || !acts.has('share')) return;
  const isPatient = grounds.includes('patient') || grounds.includes('guardian');
  const isOpen = ({ recordId }: Hit): boolean =>
    (all.get(toHex(recordId)) ?? 'restricted') === 'restricted' ||
    (isPatient && restrictions.get(toHex(recordId)) === 'other');
  const found = await findStored(client, patient, described, isOpen, options);
  const chart = client.chart({ patient });
  const [hers, lifted]: [Uint8Array[], Uint8Array[]] = [[], []];
  const allowed: Uint8Array[] = [];
  const taken = [...found].filter(([, { isOnLine, restriction }]) => isOnLine && restriction !== 'lifted');
  await setLineMarks(
    client,
    { patient, records: taken.map(([{ recordId }]) => recordId), isTaken: true },
    options,
  );
  for (const [{ recordId, amendedBy }, { restriction, isOnLine }] of found) {
    const mark = all.get(toHex(recordId));
    if (restriction === 'lifted') {
      if (mark === 'restricted' && isPatient) lifted.push(recordId);
      else if (mark === undefined && isOnLine) allowed.push(recordId);
    } else if (mark === undefined || (isPatient && restriction === 'patient' && amendedBy !== null))
      // The chart already had this entry, so its versions and extracts must follow.
      await chart.withhold(recordId, options);
    else if (isPatient && restriction === 'patient') hers.push(recordId);
  }
  await setMarks(client, { patient, records: hers, mark: 'chosen' }, options);
  // The ledger lifts only a mark that exists, and an unmarked repeat would follow the line.
  for (const mark of ['restricted', 'lifted'] as const)
    await setMarks(client, { patient, records: allowed, mark }, options);
  for (const id of lifted) {
    const { records } = await chart.stopWithholding(id, { ...options, dryRun: true });
    if (records.every((one) => lifted.some((other) => equalBytes(one, other))))
      await chart.stopWithholding(id, options);
  }
}

/** Finds the items by their content, because an earlier import may have stored them. */
async function findStored(
  { records }: ChartClient,
  patient: Uint8Array,
  items: readonly Item[],
  isWanted: (hit: Hit) => boolean,
  options: CallOptions,
): Promise<Map<Hit, Item>> {
  const wanted = new Map(items.map((item) => [digestOf(item.bytes), item]));
  const found = new Map<Hit, Item>();
  for (const [type, same] of Map.groupBy(items, ({ resource }) => resource.resourceType)) {
    const months = [...new Set([PERIOD_ALL, ...same.map((item) => importedRecord(item).month)])];
    const query = { patient, categories: CATEGORIES, keywords: `type:${type}`, isByPeople: true };
    const { hits } = await records.search({ ...query, ...(type === 'Observation' && { months }) }, options);
    for await (const { hit, resource } of records.openEach(
      hits.filter(isWanted),
      skippingUnreadable(options),
    )) {
      const item = wanted.get(digestOf(resource));
      if (item) found.set(hit, item);
    }
  }
  return found;
}
