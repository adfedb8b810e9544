import type { PersonRole } from '#consensus/ledger';
import type { IconName } from '../design/icon.tsx';
import type { TranslationKey } from '../i18n/catalogue-en.ts';
import { patientBase } from './profile-paths.ts';

interface MenuPage {
  path: string;
  label: TranslationKey;
}

/** An entry of the main menu. It links to its first page, and its pages link to each other. */
export interface MenuSection {
  label: TranslationKey;
  icon: IconName;
  pages: readonly [MenuPage, ...MenuPage[]];
  /** Additional paths that belong to this section although they are not below any of its pages. */
  owns?: readonly string[];
  /** The user's menu has this entry, so the main menu shows it only while it has tasks. */
  isInUserMenu?: boolean;
}

const page = (path: string, label: TranslationKey): MenuPage => ({ path, label });

const single = (path: string, label: TranslationKey, icon: IconName): MenuSection => ({
  label,
  icon,
  pages: [page(path, label)],
});

const ACCOUNT: MenuSection = {
  ...single('/account', 'shell.account', 'account'),
  owns: ['/patient/card', '/patient/number', '/patient/profiles'],
};

/** The menu sections shared by patients and by guardians acting for a patient. */
const patientSections = (base: string): MenuSection[] => [
  single(base, 'shell.menu.home', 'home'),
  {
    label: 'shell.menu.record',
    icon: 'record',
    pages: [
      page(`${base}/records`, base === '/patient' ? 'patient.records.title' : 'ward.patient.records.title'),
    ],
    owns: [`${base}/series`, `${base}/sealed`, `${base}/devices`, `${base}/download`],
  },
  single(`${base}/messages`, 'shell.menu.messages', 'message'),
  {
    label: 'shell.menu.sharing',
    icon: 'share',
    pages: [
      page(`${base}/sharing`, base === '/patient' ? 'access.title' : 'ward.access.title'),
      page(
        `${base}/accesses`,
        base === '/patient' ? 'patient.accesses.title' : 'ward.patient.accesses.title',
      ),
      page(`${base}/requests`, 'patient.requests.title'),
    ],
    owns: [`${base}/emergency`, `${base}/doctors`],
  },
];

const PATIENT_LIST = page('/doctor/patients', 'doctor.patients.title');
const RECALL = page('/doctor/recall', 'recall.title');
const TEAM_MEMBERS = page('/doctor/team', 'team.members.title');
const DESK_JOBS = [
  '/doctor/arrivals',
  '/doctor/admit',
  '/doctor/enrol',
  '/doctor/lost-card',
  '/doctor/confirm',
];
const DESK: MenuSection = { ...single('/doctor/desk', 'desk.title', 'demographics'), owns: DESK_JOBS };

/** A receptionist's home page is the desk. */
const RECEPTION: readonly MenuSection[] = [
  single('/doctor', 'desk.title', 'home'),
  single(PATIENT_LIST.path, 'shell.menu.patients', 'people'),
  single('/doctor/arrivals', 'desk.arrivals.title', 'encounter'),
  single('/doctor/enrol', 'desk.enrol.menu', 'add'),
];

/** Each role has at most four sections, so that they and the account fit into a phone's bottom bar. */
const SECTIONS: Record<PersonRole | 'receptionist', readonly MenuSection[]> = {
  patient: patientSections('/patient'),
  doctor: [
    single('/doctor', 'shell.menu.home', 'home'),
    {
      label: 'shell.menu.patients',
      icon: 'people',
      pages: [PATIENT_LIST, RECALL, ...DESK.pages, TEAM_MEMBERS],
      owns: ['/doctor/shared', ...DESK_JOBS],
    },
    single('/doctor/messages', 'shell.menu.messages', 'message'),
    {
      label: 'shell.menu.sharing',
      icon: 'share',
      pages: [
        page('/doctor/delegations', 'doctor.delegations.title'),
        page('/doctor/requests', 'doctor.requests.title'),
        page('/doctor/cover', 'doctor.cover.title'),
        page('/doctor/emergency', 'doctor.emergency.title'),
      ],
    },
  ],
  staff: [
    single('/doctor', 'shell.menu.home', 'home'),
    { label: 'shell.menu.patients', icon: 'people', pages: [PATIENT_LIST, RECALL, TEAM_MEMBERS] },
    DESK,
  ],
  receptionist: RECEPTION,
  researcher: [
    { ...single('/researcher', 'researcher.studies.title', 'laboratory'), owns: ['/researcher/studies'] },
    single('/researcher/ask', 'researcher.ask.title', 'add'),
    single('/researcher/requests', 'researcher.requests.title', 'administrative'),
    single('/researcher/accesses', 'researcher.accesses.menu', 'view'),
  ],
  administrator: [
    single('/administrator', 'shell.menu.home', 'home'),
    {
      label: 'administrator.people.menu',
      icon: 'people',
      pages: [
        page('/administrator/people', 'shell.menu.everyone'),
        page('/administrator/approvals', 'administrator.approvals.title'),
        page('/administrator/pending', 'team.pending.title'),
        page('/administrator/teams', 'team.care.title'),
        page('/administrator/people/without-clinician', 'administrator.unowned.title'),
        page('/administrator/moves', 'administrator.moves.menu'),
        page('/administrator/guardians', 'administrator.guardians.menu'),
        page('/administrator/recovery', 'administrator.recovery.menu'),
        page('/administrator/sign-in', 'openid.title'),
      ],
    },
    single('/administrator/emergencies', 'administrator.emergencies.menu', 'emergency'),
    {
      label: 'shell.menu.system',
      icon: 'server',
      pages: [
        page('/administrator/node', 'administrator.node.menu'),
        page('/administrator/backups', 'administrator.backups.title'),
        page('/administrator/proposals', 'proposals.title'),
      ],
    },
  ],
  auditor: [
    {
      label: 'shell.menu.activity',
      icon: 'trend',
      pages: [
        page('/auditor', 'auditor.events.menu'),
        page('/auditor/activity', 'auditor.activity.menu'),
        page('/auditor/refusals', 'auditor.refusals.menu'),
      ],
    },
    single('/auditor/emergencies', 'auditor.emergencies.menu', 'emergency'),
    single('/auditor/chain', 'auditor.chain.title', 'verified'),
    single('/auditor/export', 'auditor.export.title', 'download'),
  ],
};

/**
 * A user who is awaiting approval has only the account menu. A guardian gets the menu of the selected `ward`.
 */
export function menuOf(
  role: PersonRole | 'receptionist',
  isActive: boolean,
  ward = '',
): readonly MenuSection[] {
  if (ward === '')
    return isActive ? [...SECTIONS[role], { ...ACCOUNT, isInUserMenu: role === 'doctor' }] : [ACCOUNT];
  const base = patientBase(ward);
  const profiles: MenuSection = {
    label: 'profile.menu',
    icon: 'people',
    pages: [page(`${base}/profiles`, 'profile.switch'), page(`${base}/account`, 'ward.account.title')],
  };
  return [...patientSections(base), profiles];
}

/** The section whose path is the longest prefix of `path`. */
export function sectionOf(path: string, menu: readonly MenuSection[]): MenuSection | undefined {
  return menu
    .flatMap((section) =>
      [...section.pages.map((each) => each.path), ...(section.owns ?? [])].map((prefix) => ({
        section,
        prefix,
      })),
    )
    .filter(({ prefix }) => `${path}/`.startsWith(`${prefix}/`))
    .toSorted((a, b) => b.prefix.length - a.prefix.length)[0]?.section;
}
