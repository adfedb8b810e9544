import { toHex } from '#crypto';
import {
  buildDisplayContext,
  mapPerClient,
  ownerIn,
  ownerResource,
  patientNameIn,
  readPatientName,
  tolerateFailure,
  UNNAMED_PATIENT,
  type OpenedRecord,
  type PatientName,
} from '#client/sdk';
import { buildPatientBanner, type Resource } from '#client/clinical';
import { chartOf, type ChartAccess } from './chart-access.ts';
import type { BannerView } from './key-information.ts';

export type PatientIdentityView = PatientName;

export const loadPatientIdentity = (chart: ChartAccess, { isFirstLook = false } = {}): Promise<PatientName> =>
  readPatientName(chart.client, chart.patient, chart.options, {
    isFirstLook,
    chart: () => chartOf(chart),
    nameIn: (records) => personIn(chart, records),
  });

/** A banner with only the identity, for when nothing else is known yet. */
export function identityBanner({ name, born }: PatientIdentityView, gender?: string): BannerView {
  const known = { resourceType: 'Patient', gender, ...(born === '' ? {} : { birthDate: born }) };
  return {
    ...buildPatientBanner(buildDisplayContext([], known, { calendar: 'reader' })),
    name,
    gap: 'coming',
  };
}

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
  return patientNameIn(records, await patientIdentity(chart, records));
}

const owners = mapPerClient<Resource>();

/** The patient's identity from the account application, or from its copy in the record. */
export async function patientIdentity(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
): Promise<Resource | undefined> {
  return ownerIn(records, chart.patient) ?? (chart.share ? undefined : await identityFromAccount(chart));
}

/**
 * The patient's identity from the application, which only the patient and the institution's administrators
 * can open. Undefined for anybody else.
 */
async function identityFromAccount({ client, patient, options }: ChartAccess): Promise<Resource | undefined> {
  const known = owners(client).get(toHex(patient));
  if (known !== undefined) return known;
  try {
    const person = await client.people.find(patient, options);
    const profile = person === undefined ? undefined : await client.profiles.of(person, options);
    if (profile === undefined) return undefined;
    const owner = ownerResource(patient, profile);
    owners(client).set(toHex(patient), owner);
    return owner;
  } catch {
    // The application is encrypted for others, so the record must supply the identity.
    return undefined;
  }
}
