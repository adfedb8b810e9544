import type { Page } from 'playwright-core';
import type { ClinicFixture } from './clinic-fixture.ts';
import { navigateAndWait } from './journey-steps.ts';

/** How a route is visited in the `clinic` scenario: by whom, and with which parameters. */
export interface RouteVisit {
  /** Account name; null for a signed-out visitor. */
  who: string | null;
  path: string;
}

/** Ids that only the pages know, found by browsing as a user would. */
export interface RouteParameters {
  record: string;
  access: string;
  request: string;
  grant: string;
  sharedRecord: string;
  /** A record that a guardian opens. */
  wardRecord: string;
  team: string;
}

const PATIENT = 'ove-lindqvist';
/** A patient who has a request to answer and a proposed guardian. */
const ASKED = 'amal-haddad';
/** A patient who is a guardian, and has asked to move to north. */
const GUARDIAN = 'grace-okafor';
const WARD = 'carlos-ferreira';
const DOCTOR = 'alice-berg';
/** A doctor who has received a share. */
const DELEGATE = 'noor-jansen';
const ADMINISTRATOR = 'north-admin-1';
/** An administrator whose institution has a care team. */
const TEAM_ADMINISTRATOR = 'south-admin-1';
const AUDITOR = 'ada-nilsen';
const RESEARCHER = 'henrik-solberg';

/** The timeline tab of a share of vital signs, which is the only place that lists its records. */
const TIMELINE_TAB = 1;
/** The patient's own timeline tab follows the laboratory tab, which the share omits. */
const OWN_TIMELINE_TAB = 2;

/** Everybody who visits a route. */
export const VISITORS = [
  PATIENT,
  ASKED,
  GUARDIAN,
  DOCTOR,
  DELEGATE,
  ADMINISTRATOR,
  TEAM_ADMINISTRATOR,
  AUDITOR,
  RESEARCHER,
];

const by = (who: string | null, ...paths: string[]): [string, RouteVisit][] =>
  paths.map((path) => [path, { who, path }]);

/** How to visit each route, keyed by route pattern. The routes test fails if a route is missing here. */
export function routeVisits(fixture: ClinicFixture, found: RouteParameters): ReadonlyMap<string, RouteVisit> {
  const id = (account: string): string => fixture.account(account).id;
  const ward = `/doctor/patients/${id(PATIENT)}`;
  const inCare = `/patient/wards/${id(WARD)}`;
  const person = `/administrator/people/${id(PATIENT)}`;
  // These show the notice of a preview that has ended. `withholding.test.ts` checks one that is open.
  const previews = (who: string, pattern: string, base: string): [string, RouteVisit][] =>
    Object.entries({
      '': '',
      '/records/:id': `/records/${found.record}`,
      '/series/:code': '/series/8867-4',
    }).map(([route, path]) => [
      `${pattern}/sharing/preview/:share${route}`,
      { who, path: `${base}/sharing/preview/new${path}` },
    ]);
  return new Map<string, RouteVisit>([
    ...by(null, '/', '/register/patient', '/register/professional', '/application', '/recover'),
    ...by(
      null,
      '/recover/code',
      '/replace-keys',
      '/recover/clinic',
      '/verify',
      '/about',
      '/help',
      '/network',
    ),
    ...by(null, '/sign-in/callback'),
    ...by(
      PATIENT,
      '/account',
      '/account/passkeys',
      '/account/passphrase',
      '/account/recovery',
      '/account/keys',
    ),
    ...by(PATIENT, '/patient/card', '/account/sessions', '/account/application', '/account/institution'),
    ...by(PATIENT, '/patient', '/patient/records', '/patient/accesses', '/patient/sharing'),
    ...by(PATIENT, '/patient/sharing/new', '/patient/emergency', '/patient/devices'),
    ...by(PATIENT, '/patient/download', '/patient/sealed', '/patient/messages'),
    ['/patient/messages/:person', { who: PATIENT, path: `/patient/messages/${id(DOCTOR)}` }],
    ['/patient/wards/:patient', { who: GUARDIAN, path: inCare }],
    ...[
      'records',
      'download',
      'profiles',
      'account',
      'sharing',
      'sharing/new',
      'messages',
      'requests',
      'accesses',
      'emergency',
      'devices',
    ].map((page): [string, RouteVisit] => [
      `/patient/wards/:patient/${page}`,
      { who: GUARDIAN, path: `${inCare}/${page}` },
    ]),
    [
      '/patient/wards/:patient/messages/:person',
      { who: GUARDIAN, path: `${inCare}/messages/${id('elena-petrova')}` },
    ],
    ...by(GUARDIAN, '/patient/profiles'),
    // Visit this route as a different patient, because the ward has no request and the ward's profile never
    // shows another person's request.
    ['/patient/wards/:patient/requests/:id', { who: ASKED, path: found.request.replace('/patient', inCare) }],
    ['/patient/wards/:patient/accesses/:position', { who: GUARDIAN, path: `${inCare}/accesses/0` }],
    ['/patient/wards/:patient/records/:id', { who: GUARDIAN, path: found.wardRecord }],
    ['/patient/wards/:patient/records/:id/node', { who: GUARDIAN, path: `${found.wardRecord}/node` }],
    ['/patient/wards/:patient/series/:code', { who: GUARDIAN, path: `${inCare}/series/8867-4` }],
    ['/patient/records/:id', { who: PATIENT, path: `/patient/records/${found.record}` }],
    ['/patient/records/:id/node', { who: PATIENT, path: `/patient/records/${found.record}/node` }],
    ['/patient/series/:code', { who: PATIENT, path: '/patient/series/8867-4' }],
    ['/patient/accesses/:position', { who: PATIENT, path: found.access }],
    ...previews(PATIENT, '/patient', '/patient'),
    ...previews(GUARDIAN, '/patient/wards/:patient', inCare),
    ...previews(DOCTOR, '/doctor/patients/:patient', ward),
    ...by(PATIENT, '/patient/number'),
    ...by(null, '/claim'),
    ...by(DOCTOR, '/doctor/enrol', '/doctor/lost-card', '/doctor/confirm'),
    ...by(ASKED, '/patient/requests', '/account/alerts'),
    ['/patient/requests/:id', { who: ASKED, path: found.request }],
    ...by(DOCTOR, '/doctor', '/doctor/patients', '/doctor/requests', '/doctor/requests/new'),
    ...by(DOCTOR, '/doctor/delegations', '/doctor/delegations/new', '/doctor/emergency', '/doctor/messages'),
    ['/doctor/patients/:patient', { who: DOCTOR, path: ward }],
    ...['devices', 'shares', 'shares/new', 'requests', 'tasks'].map((page): [string, RouteVisit] => [
      `/doctor/patients/:patient/${page}`,
      { who: DOCTOR, path: `${ward}/${page}` },
    ]),
    ['/doctor/patients/:patient/records/:id', { who: DOCTOR, path: `${ward}/records/${found.record}` }],
    [
      '/doctor/patients/:patient/records/:id/node',
      { who: DOCTOR, path: `${ward}/records/${found.record}/node` },
    ],
    ['/doctor/patients/:patient/series/:code', { who: DOCTOR, path: `${ward}/series/8867-4` }],
    ...by(
      DOCTOR,
      '/doctor/desk',
      '/doctor/cover',
      '/doctor/arrivals',
      '/doctor/admit',
      '/doctor/team',
      '/doctor/recall',
    ),
    ['/doctor/patients/:patient/registration', { who: DOCTOR, path: `${ward}/registration` }],
    ['/doctor/shared/:grant', { who: DELEGATE, path: found.grant }],
    ['/doctor/shared/:grant/records/:id', { who: DELEGATE, path: found.sharedRecord }],
    ['/doctor/shared/:grant/series/:code', { who: DELEGATE, path: `${found.grant}/series/8867-4` }],
    ['/doctor/shared/:grant/request', { who: DELEGATE, path: `${found.grant}/request` }],
    ['/doctor/shared/:grant/tasks', { who: DELEGATE, path: `${found.grant}/tasks` }],
    ...by(RESEARCHER, '/researcher', '/researcher/ask', '/researcher/requests', '/researcher/accesses'),
    ['/researcher/studies/:protocol', { who: RESEARCHER, path: '/researcher/studies/PHR-2026-014' }],
    ...by(ADMINISTRATOR, '/administrator', '/administrator/approvals', '/administrator/people'),
    ...by(ADMINISTRATOR, '/administrator/recovery', '/administrator/emergencies', '/administrator/node'),
    ...by(ADMINISTRATOR, '/administrator/proposals', '/administrator/pending'),
    ...by(TEAM_ADMINISTRATOR, '/administrator/teams', '/administrator/teams/new'),
    ['/administrator/teams/:team', { who: TEAM_ADMINISTRATOR, path: found.team }],
    ...by(ADMINISTRATOR, '/administrator/backups', '/administrator/moves', '/administrator/guardians'),
    ...by(ADMINISTRATOR, '/administrator/sign-in', '/administrator/people/duplicate-checks'),
    ...by(ADMINISTRATOR, '/administrator/people/without-clinician'),
    ['/administrator/moves/:id', { who: ADMINISTRATOR, path: `/administrator/moves/${id(GUARDIAN)}` }],
    [
      '/administrator/approvals/:id',
      { who: ADMINISTRATOR, path: `/administrator/approvals/${id('pia-keller')}` },
    ],
    ['/administrator/people/:id', { who: ADMINISTRATOR, path: person }],
    ['/administrator/people/:id/slip', { who: ADMINISTRATOR, path: `${person}/slip` }],
    ['/administrator/people/:id/assign', { who: ADMINISTRATOR, path: `${person}/assign` }],
    ...by(
      AUDITOR,
      '/auditor',
      '/auditor/activity',
      '/auditor/chain',
      '/auditor/emergencies',
      '/auditor/refusals',
    ),
    ...by(AUDITOR, '/auditor/export'),
  ]);
}

/** Finds route parameters on the list pages; `windowOf` gives a person's window. */
export async function findParameters(windowOf: (who: string) => Promise<Page>): Promise<RouteParameters> {
  const [patient, asked, delegate, guardian] = await Promise.all(
    [PATIENT, ASKED, DELEGATE, GUARDIAN].map(windowOf),
  );
  if (patient === undefined || asked === undefined || delegate === undefined || guardian === undefined)
    throw new Error('no window');
  const ward = await firstLink(guardian, '/patient/profiles', '/patient/wards/');
  const record = await firstLink(patient, '/patient/records', '/patient/records/', OWN_TIMELINE_TAB);
  const grant = await firstLink(delegate, '/doctor/patients', '/doctor/shared/');
  return {
    record: record.split('/').at(-1) ?? '',
    access: await firstLink(patient, '/patient/accesses', '/patient/accesses/'),
    request: await firstLink(asked, '/patient/requests', '/patient/requests/'),
    wardRecord: await firstLink(guardian, `${ward}/records`, `${ward}/records/`),
    team: await firstLink(
      await windowOf(TEAM_ADMINISTRATOR),
      '/administrator/teams',
      '/administrator/teams/',
    ),
    grant,
    sharedRecord: await firstLink(delegate, grant, `${grant}/records/`, TIMELINE_TAB),
  };
}

async function firstLink(page: Page, list: string, prefix: string, tab?: number): Promise<string> {
  await navigateAndWait(page, list);
  if (tab !== undefined) await page.getByRole('tab').nth(tab).press('Enter');
  const link = page.locator(`main a[href^="${prefix}"]:not([href$="/new"]):visible`).first();
  await link.waitFor();
  return (await link.getAttribute('href')) ?? '';
}
