/**
 * Decides whether the caller may give a record to a study. Only clients can enforce this, because nodes see neither the
 * study nor the patient's age.
 */
import * as z from 'zod/mini';
import { equalBytes, fromHex, toHex } from '#crypto';
import { isForFormerKeys, stateKeys, type GrantRequest } from '#consensus/ledger';
import {
  CONSENT_CATEGORY,
  PERIOD_ALL,
  readConsent,
  sealedConsentRecord,
  textOf,
  type Resource,
} from '#client/clinical';
import { errorFor } from '#node/api';
import { buildDisplayContext, currentRecords, parseRecordResource } from '../../records/store/versions.ts';
import { isOwner } from '../../records/patient/owner-resource.ts';
import { accountPatient, openPatientResources } from '../../records/patient/patient-lookup.ts';
import { skippingUnreadable, type OpenedRecord } from '../../records/store/open-record.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { GivenShare } from '../../records/sharing/given-shares.ts';
import { conditionSeed, openPatientCopy, sealPatientCopy } from '../../records/sharing/patient-copy.ts';
import type { GrantInit } from '../../records/sharing/sharing.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { parseEnrolment, parseNote, studyKeyOf, type ConsentBasis, type Enrolment } from './enrolment.ts';
import { runningStudies } from '../../records/sharing/running-studies.ts';
import type { StudyContext } from './studies.ts';

const ADULT_AGE = 18;
const CARRIED_KEYWORD = 'merge:refusal';

/** A study by its `studyKeyOf`, and the hex ids of its known managers. */
const studySchema = z.object({ key: z.string(), managers: z.array(z.string()) });
export type StudyRef = z.infer<typeof studySchema>;

/** A refusal from a merged duplicate, with the hex id of the person who made it. */
const carriedSchema = z.object({ ...studySchema.shape, by: z.string().check(z.regex(/^[0-9a-f]{64}$/)) });

interface Decision extends StudyRef {
  readonly by: Uint8Array;
  readonly height: number;
  /** `share` is the end of a share without an invitation, which a doctor may stop just to change its terms. */
  readonly kind: 'refusal' | 'withdrawal' | 'share';
}

interface ConsentInit {
  readonly patient: Uint8Array;
  readonly study: StudyRef;
  readonly basis?: ConsentBasis | undefined;
}

/** A refusal covers its protocol number, whoever asks. Without one, it covers everything of the same researcher. */
const isSameStudy = (a: StudyRef, b: StudyRef): boolean =>
  a.key !== '' && b.key !== '' ? a.key === b.key : a.managers.some((id) => b.managers.includes(id));

const studyOf = (purpose: string | undefined, delegate: Uint8Array): StudyRef => ({
  key: studyKeyOf(purpose),
  managers: [toHex(delegate)],
});

export const enrolmentOf = ({ terms }: GivenShare): Enrolment | undefined => parseEnrolment(terms?.enrolment);

/** Two teams can choose the same protocol number, so a study's shares must also be linked by a manager. */
export function sharesOfStudy(shares: readonly GivenShare[], { key, managers }: StudyRef): GivenShare[] {
  const named = shares.filter(({ terms }) => key === '' || studyKeyOf(terms?.purpose) === key);
  const linked = new Set(named.filter(({ delegate }) => managers.includes(toHex(delegate))));
  for (const share of linked) {
    const secret = enrolmentOf(share)?.secret;
    for (const other of named)
      if (equalBytes(other.delegate, share.delegate) || (secret && enrolmentOf(other)?.secret === secret))
        linked.add(other);
  }
  return named.filter((share) => linked.has(share));
}

/** The patient as her account or her chart describes her, and the chart's Patient resources. */
export async function readPerson(
  { client }: StudyContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<{ person: Resource | undefined; records: OpenedRecord[] }> {
  const records = currentRecords(await openPatientResources(client, { patient }, options));
  const owner = records.map(parseRecordResource).find((one) => one && isOwner(one, patient));
  const known = (await accountPatient(client, patient, options)) ?? owner;
  const dated = records.filter((record) => parseRecordResource(record)?.['birthDate']);
  return {
    person: known?.['birthDate'] ? known : (buildDisplayContext(dated, known).patient ?? undefined),
    records,
  };
}

/**
 * @returns the capacity in which the caller consents
 * @throws ClientError `guardian-needed`, `study-declined`
 */
export async function checkConsent(
  context: StudyContext,
  init: ConsentInit,
  options: CallOptions,
): Promise<Enrolment['by']> {
  const { client, connection } = context;
  const { patient, basis } = init;
  const isOwn = equalBytes(patient, client.keys.id);
  if (!isOwn && (await client.care.standing(patient, options)).grounds.includes('guardian'))
    return 'guardian';
  if (!isOwn && (await isRefused(context, init, options))) throw errorFor('study-declined');
  const { person } = await readPerson(context, patient, options);
  const isMinor = mayBeMinor(textOf(person?.['birthDate']) ?? '', connection.clock.now());
  if (isMinor && (isOwn || basis !== 'guardian')) throw errorFor('guardian-needed');
  return isOwn ? 'patient' : 'doctor';
}

/** A birth date without its month or day counts as the latest one possible. */
function mayBeMinor(born: string, nowMs: number): boolean {
  const [, year, month = '-12', day = '-31'] = /^(\d{4})(-\d\d)?(-\d\d)?/.exec(born) ?? [];
  return year !== undefined && new Date(nowMs).toISOString() < `${Number(year) + ADULT_AGE}${month}${day}`;
}

/** Applies the same rules to a share that is given without an invitation. */
export async function checkShare(
  context: StudyContext,
  { patient, purpose, delegate }: GrantInit,
  options: CallOptions,
): Promise<void> {
  await checkConsent(context, { patient, study: studyOf(purpose, delegate) }, options);
}

async function isRefused(
  context: StudyContext,
  { patient, study, basis }: ConsentInit,
  options: CallOptions,
): Promise<boolean> {
  const { client, keyrings } = context;
  for (const { by } of await standingRefusals(context, patient, study, options)) {
    // Only her new consent overrides a doctor's record of it. For a patient with only a card, her home team must record that.
    if ((await keyrings.person(by, options)).role === 'patient' || basis === undefined || basis === 'waiver')
      return true;
    const { hasKeys } = await client.care.standing(patient, { ...options, person: patient });
    if (!hasKeys && !(await client.care.standing(patient, options)).acts.has('answer')) return true;
  }
  return false;
}

/** The patient's refusals of a study, or of any, that no later share has overridden. */
async function standingRefusals(
  context: StudyContext,
  patient: Uint8Array,
  study: StudyRef | undefined,
  options: CallOptions,
): Promise<Decision[]> {
  const { client, keyrings } = context;
  const roleOf = async (id: Uint8Array): Promise<string> => (await keyrings.person(id, options)).role;
  const [shares, declined, carried] = await Promise.all([
    client.sharing.given(patient, options),
    declinedRequests(context, patient, study, options),
    readCarriedRefusals(context, patient, options),
  ]);
  const standing: Decision[] = [];
  for (const refusal of [...shares.flatMap(withdrawalsOf), ...declined, ...carried]) {
    if (study && !isSameStudy(refusal, study)) continue;
    const later = sharesOfStudy(shares, study ?? refusal).filter(
      ({ parts, terms, delegate }) =>
        parts.some(({ height }) => height > refusal.height) &&
        // Joining one study does not lift a refusal of everything else that its researcher asks for.
        [refusal.key, study?.key].includes(studyKeyOf(terms?.purpose)) &&
        isSameStudy(studyOf(terms?.purpose, delegate), refusal),
    );
    // Guardians have patients' accounts too.
    const stands =
      (await roleOf(refusal.by)) === 'patient'
        ? !(await Promise.all(later.map(({ issuer }) => roleOf(issuer)))).includes('patient')
        : later.length === 0 && (await speaksForPatient(context, patient, refusal, options));
    if (stands) standing.push(refusal);
  }
  return standing;
}

/** Stores a duplicate's refusals in the surviving record, whose later doctors cannot open the duplicate. */
export async function carryRefusals(
  context: StudyContext,
  { duplicate, current }: { readonly duplicate: Uint8Array; readonly current: Uint8Array },
  options: CallOptions,
): Promise<void> {
  const textOfRefusal = ({ key, managers, by }: Decision): string =>
    JSON.stringify({ key, managers, by: toHex(by) });
  const refusals = new Set(
    (await standingRefusals(context, duplicate, undefined, options)).map(textOfRefusal),
  );
  if (refusals.size === 0) return;
  for (const one of await readCarriedRefusals(context, current, options)) refusals.delete(textOfRefusal(one));
  for (const text of refusals)
    await storeSealed(context, { id: context.client.backend.random(32), patient: current }, text, options, [
      CARRIED_KEYWORD,
    ]);
}

/** They count from the merge on, because whoever consented before it did not know of them. */
async function readCarriedRefusals(
  { client, keyrings }: StudyContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Decision[]> {
  const { hits } = await client.records.search(consentQuery(patient, CARRIED_KEYWORD), options);
  return (hits.length === 0 ? [] : await client.records.openAll(hits, skippingUnreadable(options))).flatMap(
    (record) => {
      const { grants: [id = ''] = [], sealed } = readConsent(tryParseResource(record)) ?? {};
      if (!sealed || !/^[0-9a-f]{64}$/.test(id)) return [];
      const note = parseNote(
        carriedSchema,
        openPatientCopy(keyrings.remembered(patient), fromHex(id), sealed)?.purpose,
      );
      return note ? { ...note, by: fromHex(note.by), height: record.hit.height, kind: 'withdrawal' } : [];
    },
  );
}

/**
 * A survivor's running shares of the studies that the patient refused in a merged duplicate. In a chain of merges, the
 * refusals are stored in the record in use, and also bind the survivors on the way to it.
 */
export async function sharesOfRefusedStudies(
  context: StudyContext,
  { survivor, current }: { readonly survivor: Uint8Array; readonly current: Uint8Array },
  options: CallOptions,
): Promise<GivenShare[]> {
  const holders = equalBytes(survivor, current) ? [current] : [survivor, current];
  const [shares, refusals] = await Promise.all([
    runningStudies(context.client, survivor, options),
    Promise.all(holders.map((patient) => readCarriedRefusals(context, patient, options))),
  ]);
  return shares.filter(({ parts, terms, delegate }) =>
    refusals
      .flat()
      .some(
        (one) =>
          parts.some(({ height }) => height < one.height) &&
          isSameStudy(studyOf(terms?.purpose, delegate), one),
      ),
  );
}

/** Whether a doctor's decision may be the patient's own: a withdrawal, or a refusal from before she had her keys. */
async function speaksForPatient(
  { client }: StudyContext,
  patient: Uint8Array,
  { kind, height }: Decision,
  options: CallOptions,
): Promise<boolean> {
  if (kind !== 'refusal') return kind === 'withdrawal';
  const [{ hasKeys }, { get }] = await Promise.all([
    client.care.standing(patient, { ...options, person: patient }),
    client.read([stateKeys.keyHistory(patient)], options),
  ]);
  return !hasKeys || isForFormerKeys(get, { delegate: patient, height });
}

const withdrawalsOf = ({ parts, terms, delegate }: GivenShare): Decision[] =>
  parts.flatMap(({ revokedBy: by, revokedHeight: height }) =>
    by === null || height === null
      ? []
      : { ...studyOf(terms?.purpose, delegate), by, height, kind: terms?.enrolment ? 'withdrawal' : 'share' },
  );

async function declinedRequests(
  context: StudyContext,
  patient: Uint8Array,
  study: StudyRef | undefined,
  options: CallOptions,
): Promise<Decision[]> {
  const { client } = context;
  const { entries } = await client.sharing.newestRequests('about', { ...options, person: patient });
  const refused = entries.filter(({ status }) => status === 'refused');
  if (refused.length === 0) return [];
  const recorded = await readRefusals(context, patient, options);
  const studies = new Map(
    refused
      .map(({ id, from }) => [toHex(id), recorded(id) ?? studyOf('', from)] as const)
      .filter(([, one]) => !study || isSameStudy(one, study)),
  );
  if (studies.size === 0) return [];
  // Only the audit log says who refused a request.
  const decisions: Decision[] = [];
  for await (const { kind, request, actor: by, height } of client.audit.eachLine(patient, options)) {
    const declined = kind === 'grant.refuse' && request !== null && studies.get(toHex(request));
    if (declined) decisions.push({ ...declined, by, height, kind: 'refusal' });
  }
  return decisions;
}

/** Stores which study a request was for, sealed like a share's terms, because her later doctors cannot open its note. */
export const recordRefusal = (
  context: StudyContext,
  request: GrantRequest,
  study: StudyRef,
  options: CallOptions,
): Promise<void> => storeSealed(context, request, JSON.stringify(study), options);

async function storeSealed(
  { client, keyrings }: StudyContext,
  { id, patient }: Pick<GrantRequest, 'id' | 'patient'>,
  purpose: string,
  options: CallOptions,
  keywords: readonly string[] = [],
): Promise<void> {
  await keyrings.loadToSeal(patient, options);
  if (equalBytes(patient, client.keys.id)) keyrings.ensureSeeds(patient, [CONSENT_CATEGORY]);
  const seed = conditionSeed(keyrings.remembered(patient));
  if (seed === undefined) return;
  const copy = { condition: [], isRunning: false, purpose, partOf: '' };
  const box = sealPatientCopy(client.backend, { seed, grantId: id }, copy);
  const record = sealedConsentRecord(toHex(patient), toHex(id), box);
  await client.records.upload(
    { patient, records: [{ ...record, keywords: [...record.keywords, ...keywords] }] },
    options,
  );
}

const consentQuery = (patient: Uint8Array, keywords: string) => ({
  patient,
  categories: [CONSENT_CATEGORY],
  months: [PERIOD_ALL],
  keywords,
  isByPeople: true,
});

async function readRefusals(
  { client, keyrings }: StudyContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<(request: Uint8Array) => StudyRef | undefined> {
  const { hits } = await client.records.search(consentQuery(patient, 'type:Consent'), options);
  const consents = (await client.records.openAll(hits, skippingUnreadable(options))).map((record) =>
    readConsent(tryParseResource(record)),
  );
  return (request) => {
    const box = consents.find((consent) => consent?.grants.includes(toHex(request)))?.sealed;
    return parseNote(
      studySchema,
      box && openPatientCopy(keyrings.remembered(patient), request, box)?.purpose,
    );
  };
}

/** The grants that end when a patient withdraws through this one. Expired ones count, so that every manager learns of it. */
export function grantsOfStudy(shares: readonly GivenShare[], grant: Uint8Array): Uint8Array[] {
  const named = shares.find(({ parts }) => parts.some(({ id }) => equalBytes(id, grant)));
  const study = named && studyOf(named.terms?.purpose, named.delegate);
  const same = study?.key ? sharesOfStudy(shares, study) : [];
  // Shares that were given one by one end one by one.
  if (!same.some(({ terms }) => terms?.enrolment !== undefined)) return [];
  return same.flatMap(({ parts }) =>
    parts.flatMap(({ id, revokedHeight }) => (revokedHeight === null ? [id] : [])),
  );
}
