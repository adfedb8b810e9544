import { toHex, utf8 } from '#crypto';
import {
  buildDisplayContext,
  findListed,
  OWNER_RECORD,
  patientDetailsOf,
  tolerateFailure,
  type OpenedRecord,
} from '#client/sdk';
import { buildPatientBanner } from '#client/clinical';
import { chartOf, type ChartAccess } from './chart-access.ts';
import { patientIdentity, type BannerView } from './key-information.ts';
import { mapPerClient } from '../cache/per-client.ts';

/** A patient's identity, as shown in lists. */
export interface PatientIdentityView {
  /** `KELLER, Maria`; empty if it is unknown. */
  name: string;
  /** `YYYY-MM-DD`, or a less precise date. */
  born: string;
  /** The patient number from the desk or from an imported record, if there is one. */
  number?: string;
}

/** Cached for the sign-in, keyed by the headers of the records that hold the identity. */
const identities = mapPerClient<PatientIdentityView>();

/** The identities that this sign-in has shown, by hex id, so that unsaved work can be named while offline. */
export const lastSeenIdentities = mapPerClient<PatientIdentityView>();

/**
 * The patient's identity from the account record or, if there is none, from the whole log. With
 * `isFirstLook`, it does not wait for the log.
 */
export async function loadPatientIdentity(
  chart: ChartAccess,
  { isFirstLook = false } = {},
): Promise<PatientIdentityView> {
  const { client, patient, options } = chart;
  const { hit } = await client.records.named({ patient, ...OWNER_RECORD }, options);
  if (hit === undefined && isFirstLook) return UNNAMED_PATIENT;
  const hits =
    hit === undefined ? (await findListed(chartOf(chart).records, 'identity', options)).hits : [hit];
  const people = identities(client);
  const name = hits.map(({ header }) => header.toString()).join();
  const read = async (records: readonly OpenedRecord[]): Promise<Uint8Array> =>
    utf8(JSON.stringify(await personIn(chart, records)));
  const person =
    people.get(name) ??
    (JSON.parse(
      new TextDecoder().decode(
        await client.records.digest(hits, read, { ...options, slot: `identity/${toHex(patient)}` }),
      ),
    ) as PatientIdentityView);
  people.set(name, person);
  lastSeenIdentities(client).set(toHex(patient), person);
  return person;
}

/** A banner with only the identity, for when nothing else is known yet. */
export function identityBanner({ name, born }: PatientIdentityView): BannerView {
  const known = { resourceType: 'Patient', ...(born === '' ? {} : { birthDate: born }) };
  return { ...buildPatientBanner(buildDisplayContext([], known)), name, gap: 'coming' };
}

export const UNNAMED_PATIENT: PatientIdentityView = { name: '', born: '' };

/** One unreadable record must not fail the whole list. */
export async function tryLoadPatientIdentity(
  chart: ChartAccess,
  { isFirstLook = false } = {},
): Promise<PatientIdentityView> {
  const person = await loadPatientIdentity(chart, { isFirstLook }).catch(tolerateFailure(chart.options));
  return person ?? UNNAMED_PATIENT;
}

export async function personIn(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
): Promise<PatientIdentityView> {
  const displayContext = buildDisplayContext(records, await patientIdentity(chart, records));
  const born = displayContext.patient?.['birthDate'];
  const number = displayContext.patient && patientDetailsOf(displayContext.patient).number;
  const { name } = buildPatientBanner(displayContext);
  return { name, born: typeof born === 'string' ? born : '', ...(number && { number }) };
}
