import { toHex, type CompartmentName } from '#crypto';
import { buildDisplayContext, monthsUntil, parseRecordResource, type CoveringLetter } from '#client/sdk';
import { consentRecord, studyPurpose } from '#client/clinical';
import { parseHexId } from '../directory.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import { findHits } from '../record/find-and-open.ts';
import { requestedStudy } from './study-request.ts';
import {
  buildKeyInformationView,
  keyInformationRecords,
  patientIdentity,
} from '../record/key-information.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import { grantParts, type SharePart } from './split-share.ts';

/** What is shared with whom: all that a signed grant says, in words that a record can hold. */
export interface ShareInput {
  delegate: string;
  categories: string[];
  months: string[];
  /** Also every earlier month that has records of these categories. */
  includeEarlier?: boolean;
  purpose: string;
  expiresAtMs: number;
  /** Also what is written until it ends. */
  includeNew?: boolean;
  /** For the delegate alone; empty when there is nothing to say. */
  message: string;
  request?: string;
}

/**
 * Signs a share, as several grants when one can not hold it, and puts a copy of its terms into the patient's record as a
 * FHIR Consent, where the lists of shares find it. The share stands whether its copy does or not: what is missing then is only
 * the words of it in the lists.
 */
export async function grantAndRecordShare(
  chart: ChartAccess,
  input: ShareInput,
): Promise<{ grant: string; height: number; isOnRecord: boolean }> {
  const { client, patient, options } = chart;
  const { categories, purpose, expiresAtMs, request, includeNew = false } = input;
  const months = [...new Set([...input.months, ...(includeNew ? monthsUntil(Date.now(), expiresAtMs) : [])])];
  const letter = await letterFor(chart, input);
  const earlier = input.includeEarlier === true ? await earlierCompartments(chart, input) : [];
  const current = purpose === 'HRESCH' ? [] : await currentCompartments(chart, categories);
  const further = partsOutside(months, categories, [...earlier, ...current]);
  // The researcher's pages list and export a share under the study that its purpose names.
  const study =
    purpose === 'HRESCH' && request !== undefined ? await requestedStudy(client, request, options) : null;
  const why = study === null ? purpose : studyPurpose(study);
  const share = { name: toHex(patient) + JSON.stringify(input), categories, months, further, includeNew };
  const signed = await grantParts(client, share, async (part, first) => {
    const init = {
      patient,
      delegate: parseHexId(input.delegate),
      ...part,
      purpose: why,
      expiresAtMs,
      includeNew,
    };
    if (first !== undefined)
      return await client.sharing.grant({ ...init, letter: { partOf: toHex(first.grant) } }, options);
    const answered = request === undefined ? {} : { request: parseHexId(request) };
    return await client.sharing.grant({ ...init, ...answered, letter }, options);
  });
  const [grant = '', ...parts] = signed.map((one) => toHex(one.grant));
  const nowMs = Date.now();
  const facts = {
    grant,
    parts,
    patient: toHex(patient),
    delegate: input.delegate,
    categories,
    months: [...new Set([...earlier.map(({ period }) => period), ...months])].toSorted(),
    purpose,
  };
  const record = consentRecord({ ...facts, createdMs: nowMs, expiresAtMs, isRevoked: false }, nowMs);
  const isOnRecord = await client.records.upload({ patient, records: [record] }, options).then(
    () => true,
    () => false,
  );
  return { grant, height: signed.at(-1)?.height ?? 0, isOnRecord };
}

/** What is of use only when it is whole. */
const KEY_CATEGORIES = new Set(['allergy', 'condition', 'medication', 'immunization']);

/**
 * Of the key information in the chosen categories whatever holds today, in the months before: an allergy of 1961 is as
 * dangerous as one of this year.
 */
async function currentCompartments(
  chart: ChartAccess,
  categories: readonly string[],
): Promise<CompartmentName[]> {
  const chosen = categories.filter((category) => KEY_CATEGORIES.has(category));
  if (chosen.length === 0) return [];
  const { records } = await keyInformationRecords(chart);
  const { held } = buildKeyInformationView(
    buildDisplayContext(records, await patientIdentity(chart, records)),
    records,
    null,
  );
  const places = records.flatMap((record) => {
    const resource = parseRecordResource(record);
    return resource !== undefined && held.has(resource) ? [record.hit.compartment] : [];
  });
  return places.filter(({ category }) => chosen.includes(category));
}

/** The compartments before the share's first month that hold records. Empty months are left out to keep the grant small. */
async function earlierCompartments(
  chart: ChartAccess,
  { categories, months }: ShareInput,
): Promise<CompartmentName[]> {
  const [first = ''] = months.toSorted();
  const { hits } = await findHits(chart, { categories });
  return hits.map(({ compartment }) => compartment).filter(({ period }) => period < first);
}

/** The compartments that `months` does not cover, as one part for each category. */
function partsOutside(
  months: readonly string[],
  categories: readonly string[],
  places: readonly CompartmentName[],
): SharePart[] {
  return categories.flatMap((category) => {
    const before = places
      .filter((place) => place.category === category && !months.includes(place.period))
      .map(({ period }) => period);
    return before.length === 0 ? [] : [{ categories: [category], months: [...new Set(before)].toSorted() }];
  });
}

/** A doctor who works in somebody's place must know whose place that is; research must not. */
async function letterFor(chart: ChartAccess, input: ShareInput): Promise<Partial<CoveringLetter>> {
  const { client, options } = chart;
  const message = input.message.trim();
  const delegate = await client.people.find(parseHexId(input.delegate), options);
  if (delegate?.role !== 'doctor' || input.purpose === 'HRESCH') return { message };
  const { name, born } = await tryLoadPatientIdentity(chart);
  return { message, patient: name, born };
}
