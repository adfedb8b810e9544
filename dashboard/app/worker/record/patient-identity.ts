import {
  buildDisplayContext,
  patientNameIn,
  readPatientName,
  tolerateFailure,
  UNNAMED_PATIENT,
  type OpenedRecord,
  type PatientName,
} from '#client/sdk';
import { buildPatientBanner } from '#client/clinical';
import { chartOf, type ChartAccess } from './chart-access.ts';
import { patientIdentity, type BannerView } from './key-information.ts';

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
