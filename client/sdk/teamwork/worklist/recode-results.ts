/**
 * Takes stored results out of the wrong trend after the institution has withdrawn or corrected a local code. Readers have no
 * file of codes to judge by, so each result gets a new version with the same bytes and today's meaning. Loaded on demand.
 */
import { equalBytes, toHex } from '#crypto';
import {
  CATEGORIES,
  isLoincCode,
  keywordsOf,
  localKeywords,
  originOf,
  REVIEW_KEYWORD,
  valueKeywordsOf,
  withCorrectedCodes,
  type LocalCodes,
  type Resource,
} from '#client/clinical';
import { ClientError } from '#node/api';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Restatement } from '../../records/store/records.ts';
import { resourceRecord } from '../../records/store/resource-record.ts';
import { isReplaced, parseRecordResource, uneditedOrigin } from '../../records/store/versions.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { patientsOf, type Migration, type MigrationOptions, type MigrationQuery } from './migrate-results.ts';

export interface RecodingQuery extends Pick<MigrationQuery, 'patient'> {
  /** The LOINC codes to which local codes were wrongly mapped. */
  readonly loinc: readonly string[];
}

/** The result of `worklist.recodeResults`. */
export interface Recoding extends Pick<Migration, 'patients' | 'unchecked'> {
  /** The number of results that lost their mapping or got another. */
  readonly recoded: number;
}

export async function recodeResults(
  client: TeamworkClient,
  { loinc, patient: only }: RecodingQuery,
  { onChart, ...options }: MigrationOptions,
): Promise<Recoding> {
  const local = await client.alerts.localCodes(options);
  if (local === undefined)
    throw new ClientError('input-invalid', { what: 'recoding needs the corrected file of local codes' });
  if (loinc.length === 0 || !loinc.every(isLoincCode))
    throw new ClientError('input-invalid', { what: 'loinc must have LOINC codes, such as 2823-3' });
  const patients = only ? [only] : await patientsOf(client, options);
  const unchecked: { patient: Uint8Array; code: string }[] = [];
  let recoded = 0;
  for (const [i, patient] of patients.entries()) {
    try {
      const { count, isComplete } = await recodeChart(client, { patient, loinc, local }, options);
      recoded += count;
      if (!isComplete) unchecked.push({ patient, code: 'incomplete' });
    } catch (error) {
      throwIfAborted(options);
      unchecked.push({ patient, code: error instanceof ClientError ? error.code : 'internal' });
    }
    onChart?.(i + 1, patients.length);
  }
  return { patients: patients.length, recoded, unchecked };
}

async function recodeChart(
  { alerts, records, keys }: TeamworkClient,
  { patient, loinc, local }: { patient: Uint8Array; loinc: readonly string[]; local: LocalCodes },
  options: CallOptions,
): Promise<{ count: number; isComplete: boolean }> {
  const anyOf = loinc.map((code) => `loinc:${code}`);
  const query = { patient, categories: CATEGORIES, keywords: '*', anyOf, isByPeople: true };
  const { hits, complete } = await records.search(query, options);
  const opened = await records.openAvailable(
    hits.filter((hit) => !isReplaced(hit)),
    options,
  );
  const waiting = new Set(
    (await alerts.toReview({ patient }, options)).hits.map(({ recordId }) => toHex(recordId)),
  );
  const changes = opened.records.flatMap((record) => {
    const stored = parseRecordResource(record);
    const isOwn = equalBytes(record.hit.writer, keys.id);
    const corrected = stored && withCorrectedCodes(stored, local, isOwn);
    return stored && corrected
      ? [restatement(record, stored, corrected, waiting.has(toHex(record.hit.recordId)))]
      : [];
  });
  const written = await records.restate(changes, options);
  // A result that the patient has corrected gets no new version, because that would dismiss her correction.
  const isComplete = complete && opened.unavailable.length === 0 && written.length === changes.length;
  return { count: written.length, isComplete };
}

/** A version that searches find by its new meaning, and no longer by its old one. It takes its place in the inbox. */
function restatement(
  record: OpenedRecord,
  stored: Resource,
  corrected: Resource,
  isListed: boolean,
): Restatement {
  const { category, period: month } = record.hit.compartment;
  const outdated = new Set([
    ...keywordsOf(stored, { category, month }),
    ...localKeywords(stored),
    ...valueKeywordsOf(stored),
  ]);
  const kept = record.keywords.map(({ keyword }) => keyword).filter((one) => !outdated.has(one));
  const init = {
    bytes: record.resource,
    category,
    month,
    keywords: [...localKeywords(corrected), ...kept.filter((one) => !one.startsWith('alert:'))],
  };
  const marks = isListed ? kept.filter((one) => one === REVIEW_KEYWORD) : [];
  const { local: _, ...origin } = uneditedOrigin(record);
  const { local } = originOf(corrected);
  return {
    record,
    change: {
      keywords: [...marks, ...resourceRecord(corrected, init).keywords],
      isListed,
      origin: { ...origin, ...(local && { local }) },
    },
  };
}
