export const SAMPLE_NOW = '2026-12-18T12:00:00Z';
const SUBJECT = { reference: 'Patient/p1' };
const AT = '2026-12-10T08:00:00+00:00';

type Members = Record<string, unknown>;
export const samplePatient = (members: Members = {}) => ({
  resourceType: 'Patient',
  id: 'p1',
  name: [{ use: 'official', family: 'Lund', given: ['Maja'] }],
  gender: 'female',
  birthDate: '1961-05-09',
  ...members,
});
export const sampleAllergy = (text: string | undefined, members: Members = {}) => ({
  resourceType: 'AllergyIntolerance',
  clinicalStatus: { coding: [{ code: 'active' }] },
  patient: SUBJECT,
  ...(text === undefined ? {} : { code: { text } }),
  ...members,
});
export const sampleCondition = (text: string, members: Members = {}) => ({
  resourceType: 'Condition',
  clinicalStatus: { coding: [{ code: 'active' }] },
  code: { text },
  subject: SUBJECT,
  ...members,
});
export const sampleObservation = (code: string | Members, members: Members = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: typeof code === 'string' ? { text: code } : code,
  subject: SUBJECT,
  effectiveDateTime: AT,
  ...members,
});
