/**
 * The alert in a surviving record which warns that a duplicate's entries, such as allergies, have not been
 * copied yet.
 */
import { toHex } from '#crypto';
import type { Records } from '../records/records.ts';
import { resourceRecord } from '../records/resource-record.ts';
import type { CallOptions } from '../transport/call-options.ts';

const TEXT =
  'A second record was reported for this patient. Its entries have not all been copied to this chart.';

/** Raises or ends the alert, unless it is already in that state. */
export async function setDuplicateFlag(
  records: Records,
  { duplicate, survivor, isActive }: { duplicate: Uint8Array; survivor: Uint8Array; isActive: boolean },
  options: CallOptions,
): Promise<void> {
  const keywords = [`duplicate:${toHex(duplicate).slice(0, 32)}`];
  const flag = {
    resourceType: 'Flag',
    status: isActive ? 'active' : 'inactive',
    subject: { reference: `Patient/${toHex(survivor)}` },
    code: { text: TEXT },
  };
  const record = resourceRecord(flag, isActive ? { keywords } : {});
  const query = { patient: survivor, categories: [record.category], months: [record.month], keywords };
  const active = (await records.search(query, options)).hits.filter(({ amendedBy }) => amendedBy === null);
  if (isActive === active.length > 0) return;
  const versions = isActive ? [record] : active.map((amends) => ({ ...record, amends }));
  await records.upload({ patient: survivor, records: versions }, options);
}
