import { setImmediate } from 'node:timers/promises';
import { toHex } from '#crypto';
import { accountPatient, type Hit } from '#client/sdk';
import {
  encodeSummary,
  exportEntriesOf,
  parseResource,
  SummaryCollector,
  type Resource,
} from '#client/clinical';
import { spooledRecord, type ExportedRecord } from './records.ts';
import type { ExportRun } from './run.ts';

const freshUrl = (): string => `urn:uuid:${crypto.randomUUID()}`;

/** The International Patient Summary of the patient, not of whoever else has a Patient in the record. */
export async function exportPatientSummary(
  run: ExportRun,
  records: AsyncIterable<ExportedRecord>,
): Promise<Uint8Array> {
  const { client, patient, timeMs, options, grant } = run;
  const sieve = new SummaryCollector<Hit>((hit) => resourcesOf(spooledRecord(run, hit)), timeMs);
  for await (const record of records) sieve.add(record.hit, resourcesOf(record));
  const known = grant === undefined ? await accountPatient(client, patient, options) : undefined;
  const unknown = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:phr-mesh:person', value: toHex(patient) }],
  };
  const record = await sieve.record({ known, unknown, freshUrl }, async (done, total) => {
    options.onProgress?.({ what: 'read', done, total });
    await setImmediate();
    options.signal?.throwIfAborted();
  });
  const [documentId, compositionId] = [freshUrl(), freshUrl()];
  return encodeSummary({ documentId, compositionId, author: record.patient.fullUrl, timeMs, ...record });
}

const resourcesOf = (record: ExportedRecord | undefined): Resource[] =>
  record === undefined ? [] : exportEntriesOf(record).map(({ bytes }) => parseResource(bytes));
