export interface Screenshot {
  /** Path below docs/screens/, without the width and extension: `patient/home`. */
  name: string;
  /** Account name; undefined for a visitor who has not signed in. */
  who: string | undefined;
  /** `{account name}` is replaced by that account's number. */
  path: string;
  /** Prefix of a link to follow from `path`; the first match is used. */
  follow?: string;
  /** A button to press first. */
  press?: string;
  /** A text to wait for, in a part of the page that arrives last. */
  until?: string;
  isArabic?: boolean;
}

type Target = string | Omit<Screenshot, 'name' | 'who'>;

const screenshotsAs = (
  who: string | undefined,
  folder: string,
  targets: Record<string, Target>,
): Screenshot[] =>
  Object.entries(targets).map(([name, target]) => ({
    name: `${folder}/${name}`,
    who,
    ...(typeof target === 'string' ? { path: target } : target),
  }));

/** The main pages of every role, in the scenario `clinic`. */
export const SCREENSHOTS: readonly Screenshot[] = [
  ...screenshotsAs(undefined, 'public', {
    start: '/',
    network: '/network',
    'register-patient': '/register/patient',
    'register-professional': '/register/professional',
    'recover-code': '/recover/code',
    'recover-clinic': '/recover/clinic',
  }),
  ...screenshotsAs('ove-lindqvist', 'patient', {
    home: '/patient',
    records: '/patient/records',
    record: { path: '/patient/records', follow: '/patient/records/' },
    'heart-rate': '/patient/series/8867-4',
    add: '/patient/records?form=reading',
    messages: '/patient/messages',
    'who-has-seen': '/patient/accesses',
    sharing: '/patient/sharing',
    emergency: '/patient/emergency',
    devices: '/patient/devices',
    download: '/patient/download',
    card: '/patient/card',
  }),
  ...screenshotsAs('ove-lindqvist', 'account', { settings: '/account' }),
  ...screenshotsAs('amal-haddad', 'patient', { requests: '/patient/requests' }),
  ...screenshotsAs('grace-okafor', 'patient', {
    profiles: '/patient/profiles',
    'acting-for': '/patient/wards/{carlos-ferreira}',
  }),
  ...screenshotsAs('alice-berg', 'doctor', {
    home: { path: '/doctor', until: 'Requests for records' },
    patients: '/doctor/patients',
    recall: { path: '/doctor/recall', press: 'Make the list', until: 'NOWAK' },
    patient: '/doctor/patients/{ove-lindqvist}',
    'patient-arabic': { path: '/doctor/patients/{ove-lindqvist}', isArabic: true },
    trends: '/doctor/patients/{ove-lindqvist}/series/all',
    limits: '/doctor/patients/{ove-lindqvist}?form=limits',
    'new-share': '/doctor/patients/{ove-lindqvist}/shares/new',
    messages: '/doctor/messages',
    requests: '/doctor/requests',
    'new-request': '/doctor/requests/new',
    delegations: '/doctor/delegations',
    emergency: '/doctor/emergency',
    cover: '/doctor/cover',
  }),
  ...screenshotsAs('noor-jansen', 'doctor', {
    shared: '/doctor/patients',
    share: { path: '/doctor/patients', follow: '/doctor/shared/' },
  }),
  ...screenshotsAs('north-admin-1', 'administrator', {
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
  ...screenshotsAs('south-admin-1', 'administrator', {
    teams: '/administrator/teams',
    'new-team': '/administrator/teams/new',
  }),
  ...screenshotsAs('nils-ekberg', 'staff', { ward: '/doctor/patients', admit: '/doctor/admit' }),
  ...screenshotsAs('rosa-marin', 'staff', { enrol: '/doctor/enrol', 'lost-card': '/doctor/lost-card' }),
  ...screenshotsAs('ada-nilsen', 'auditor', {
    events: '/auditor',
    activity: '/auditor/activity',
    chain: { path: '/auditor/chain', press: 'Verify everything', until: 'The chain is valid' },
    emergencies: '/auditor/emergencies',
    refusals: '/auditor/refusals',
    export: '/auditor/export',
  }),
  ...screenshotsAs('henrik-solberg', 'researcher', {
    studies: '/researcher',
    study: '/researcher/studies/PHR-2026-014',
    ask: '/researcher/ask',
    requests: '/researcher/requests',
    accesses: '/researcher/accesses',
  }),
];
