import type { Redirect } from './route.ts';

/** Redirects for URLs of earlier releases, which bookmarks and e-mails still use. */
export const REDIRECTS: readonly Redirect[] = [
  { path: '/doctor/pending', to: '/doctor' },
  { path: '/doctor/card-patients', to: '/doctor' },
  { path: '/patient/add', to: '/patient/records?form=reading' },
  { path: '/patient/entries/:kind', to: '/patient/records?form=:kind' },
  { path: '/patient/wards/:patient/entries/:kind', to: '/patient/wards/:patient/records?form=:kind' },
  { path: '/doctor/patients/:patient/entries/:kind', to: '/doctor/patients/:patient?form=:kind' },
  { path: '/doctor/patients/:patient/note', to: '/doctor/patients/:patient?form=note' },
  { path: '/doctor/patients/:patient/limits', to: '/doctor/patients/:patient?form=limits' },
  { path: '/doctor/patients/:patient/search', to: '/doctor/patients/:patient?tab=timeline' },
  { path: '/patient/doctors', to: '/patient/sharing' },
  { path: '/patient/teams', to: '/patient/sharing' },
  { path: '/patient/guardians', to: '/patient/sharing' },
  { path: '/patient/wards/:patient/doctors', to: '/patient/wards/:patient/sharing' },
  { path: '/patient/wards/:patient/teams', to: '/patient/wards/:patient/sharing' },
  { path: '/doctor/ward', to: '/doctor/patients' },
  { path: '/doctor/shared', to: '/doctor/patients?filter=shared' },
  { path: '/doctor/patients/:patient/refer', to: '/doctor/patients/:patient?form=referral' },
  { path: '/doctor/messages/:patient', to: '/doctor/patients/:patient?form=message' },
  { path: '/doctor/patients/:patient/messages', to: '/doctor/patients/:patient?form=message' },
  { path: '/doctor/delegations/new', query: 'patient', to: '/doctor/patients/:patient/shares/new' },
];
