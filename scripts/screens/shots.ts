/** One page: whose window, where it is, and what its pictures are called in docs/screens. */
export interface Screenshot {
  name: string;
  /** Account name; undefined for who has not signed in. */
  who: string | undefined;
  /** `{account name}` stands for the number of that account. */
  path: string;
  /** From there, the first link that begins so. */
  follow?: string;
  /** A button that is pressed first, and the words that come of it. */
  press?: { button: string; until: string };
}

type Place = string | Omit<Screenshot, 'name' | 'who'>;

const by = (who: string | undefined, prefix: string, places: Record<string, Place>): Screenshot[] =>
  Object.entries(places).map(([name, place]) => ({
    name: `${prefix}${name}`,
    who,
    ...(typeof place === 'string' ? { path: place } : place),
  }));

/** The main pages of every role, in the scenario `clinic`. */
export const SCREENSHOTS: readonly Screenshot[] = [
  ...by(undefined, '', {
    start: '/',
    network: '/network',
    'register-patient': '/register/patient',
    'register-professional': '/register/professional',
    'recover-code': '/recover/code',
    'recover-clinic': '/recover/clinic',
  }),
  ...by('ove-lindqvist', 'patient-', {
    home: '/patient',
    records: '/patient/records',
    record: { path: '/patient/records', follow: '/patient/records/' },
    'heart-rate': '/patient/series/8867-4',
    add: '/patient/add',
    messages: '/patient/messages/{alice-berg}',
    'who-has-seen': '/patient/accesses',
    sharing: '/patient/sharing',
    doctors: '/patient/doctors',
    emergency: '/patient/emergency',
    devices: '/patient/devices',
    download: '/patient/download',
  }),
  ...by('ove-lindqvist', '', { account: '/account', 'patient-card': '/patient/card' }),
  ...by('amal-haddad', 'patient-', { requests: '/patient/requests' }),
  ...by('grace-okafor', 'patient-', { guardians: '/patient/guardians' }),
  ...by('alice-berg', 'doctor-', {
    home: '/doctor',
    patients: '/doctor/patients',
    patient: '/doctor/patients/{ove-lindqvist}',
    messages: '/doctor/messages',
    requests: '/doctor/requests',
    'new-request': '/doctor/requests/new',
    delegations: '/doctor/delegations',
    emergency: '/doctor/emergency',
  }),
  ...by('bob-whitfield', 'doctor-', {
    shared: '/doctor/shared',
    share: { path: '/doctor/shared', follow: '/doctor/shared/' },
  }),
  ...by('north-admin-1', 'administrator-', {
    home: '/administrator',
    applications: '/administrator/approvals',
    decide: '/administrator/approvals/{pia-keller}',
    people: '/administrator/people',
    patient: '/administrator/people/{ove-lindqvist}',
    doctor: '/administrator/people/{alice-berg}',
    slip: '/administrator/people/{ove-lindqvist}/slip',
    assign: '/administrator/people/{ove-lindqvist}/assign',
    moves: '/administrator/moves',
    guardians: '/administrator/guardians',
    emergencies: '/administrator/emergencies',
    recovery: '/administrator/recovery',
    node: '/administrator/node',
  }),
  ...by('ada-nilsen', 'auditor-', {
    events: '/auditor',
    activity: '/auditor/activity',
    chain: { path: '/auditor/chain', press: { button: 'Verify everything', until: 'The chain holds' } },
    emergencies: '/auditor/emergencies',
    refusals: '/auditor/refusals',
    export: '/auditor/export',
  }),
  ...by('henrik-solberg', 'researcher-', {
    studies: '/researcher',
    study: '/researcher/studies/PHR-2026-014',
    ask: '/researcher/ask',
    requests: '/researcher/requests',
    accesses: '/researcher/accesses',
  }),
];
