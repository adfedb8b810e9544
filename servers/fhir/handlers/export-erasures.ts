/** Stops a finished export from serving or bringing back data that a patient erased after it was created. */
import { fromHex, utf8 } from '#crypto';
import { exportDigestOf, withDescription, withoutDescription, type Resource } from '#client/clinical';
import { findErased, hasErasedRecords, type CallOptions } from '#client/sdk';
import type { FhirAccount } from '../account/account.ts';
import { LEDGER_ID } from '../account/record-set.ts';
import { newestVersion, type ResourceView } from '../account/resource-view.ts';
import type { ExportLine } from './export-files.ts';

/** The `source` of a resource's line: its patient, and its record if it has one. */
export const sourceOf = ({ patient, kept }: ResourceView): string =>
  `${patient} ${newestVersion(kept).recordId ?? ''}`;

/** Names the record in an exported resource, so that an import into the same chart neither doubles nor restores it. */
export function withRecordId({ kept, describe }: ResourceView, exported: Resource): Resource {
  const { recordId, resource } = newestVersion(kept);
  if (recordId === undefined) return exported;
  const digest = exportDigestOf(utf8(JSON.stringify(withoutDescription(exported))));
  return withDescription(exported, { ...describe?.(resource), served: `${recordId} ${digest}` });
}

/** Whether any record of this patient was ever erased. */
export async function hasErasures(
  account: FhirAccount,
  patient: string,
  options: CallOptions,
): Promise<boolean> {
  return (
    LEDGER_ID.test(patient) && (await hasErasedRecords(account.clientFor(patient), fromHex(patient), options))
  );
}

/** Leaves out the lines of erased records and erased patients. @throws ClientError if the ledger cannot be read */
export async function withoutErased(
  account: FhirAccount,
  lines: readonly ExportLine[],
  options: CallOptions,
): Promise<ExportLine[]> {
  const stored = lines.flatMap((line) => {
    const [patient, record] = line.source.split(' ');
    return patient && record
      ? [{ line, client: account.clientFor(patient), patient: fromHex(patient), recordId: fromHex(record) }]
      : [];
  });
  const erased = new Set<ExportLine>();
  for (const [client, records] of Map.groupBy(stored, (one) => one.client))
    for (const { line } of await findErased(client, records, options)) erased.add(line);
  return lines.filter((line) => !erased.has(line));
}
