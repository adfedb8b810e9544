import { emptyProfile, type Profile } from '#client/sdk';
import { seededDraws } from './seeded-random.ts';

/** The people in the `clinic` scenario. All are fictional; two of the charts come from Synthea. */
export type ClinicRole = 'patient' | 'doctor' | 'staff' | 'researcher' | 'auditor' | 'administrator';
/** The outcome of an application; `half` means approved by the first of two administrators. */
export type ApplicationOutcome = 'active' | 'pending' | 'half' | 'refused' | 'suspended';

export interface ClinicPerson {
  /** The account name, from which the keys are derived together with the seed. */
  account: string;
  given: string;
  family: string;
  role: ClinicRole;
  /** Name of the institution. */
  home: string;
  outcome: ApplicationOutcome;
  /** The speciality of a doctor or researcher. */
  field?: string;
  /** Only for patients. */
  birthDate?: string;
  gender?: 'female' | 'male';
}

const person = (
  account: string,
  role: ClinicRole,
  home: string,
  more: Partial<ClinicPerson> = {},
): ClinicPerson => {
  const [given = '', family = ''] = account.split('-').map((part) => part[0]?.toUpperCase() + part.slice(1));
  return { account, given, family, role, home, outcome: 'active', ...more };
};

const patient = (
  account: string,
  home: string,
  birthDate: string,
  gender: 'female' | 'male',
  more: Partial<ClinicPerson> = {},
): ClinicPerson => person(account, 'patient', home, { birthDate, gender, ...more });

/** 8 patients. */
const PATIENTS = [
  patient('luna-mccullough', 'north', '2008-11-06', 'female', { family: 'McCullough' }),
  patient('ove-lindqvist', 'north', '1951-03-14', 'male'),
  patient('amal-haddad', 'north', '1987-11-02', 'female'),
  patient('johnnie-hermiston', 'east', '2009-03-20', 'female'),
  patient('grace-okafor', 'east', '1973-01-30', 'female'),
  patient('tomasz-nowak', 'south', '1964-09-08', 'male'),
  patient('mei-tanaka', 'south', '1996-05-19', 'female'),
  patient('carlos-ferreira', 'west', '1958-12-05', 'male'),
] as const;

/** 5 doctors at four institutions. */
const DOCTORS = [
  person('alice-berg', 'doctor', 'north', { field: 'Cardiology' }),
  person('farid-rahman', 'doctor', 'north', { field: 'General practice' }),
  person('bob-whitfield', 'doctor', 'east', { field: 'Endocrinology' }),
  person('noor-jansen', 'doctor', 'south', { field: 'Respiratory medicine' }),
  person('elena-petrova', 'doctor', 'west', { field: 'Internal medicine' }),
] as const;

const OTHERS = [
  person('henrik-solberg', 'researcher', 'east', { field: 'Epidemiology' }),
  person('sana-iqbal', 'researcher', 'west', { field: 'Pharmacology' }),
  person('ada-nilsen', 'auditor', 'north', { field: 'Data protection' }),
  person('nils-ekberg', 'staff', 'south', { field: 'Nursing' }),
  person('hanna-roos', 'staff', 'west', { field: 'Nursing' }),
  person('rosa-marin', 'staff', 'west', { field: 'Reception' }),
] as const;

/** People whose applications did not end in a normal approval. */
const APPLICANTS = [
  patient('pia-keller', 'north', '1990-07-23', 'female', { outcome: 'pending' }),
  patient('jonas-weber', 'south', '2001-02-11', 'male', { outcome: 'pending' }),
  person('viktor-hahn', 'doctor', 'north', { outcome: 'half', field: 'Radiology' }),
  person('lena-fischer', 'doctor', 'east', { outcome: 'pending', field: 'Paediatrics' }),
  person('samir-nasser', 'researcher', 'north', { outcome: 'pending', field: 'Biostatistics' }),
  person('mallory-quill', 'doctor', 'north', { outcome: 'refused', field: 'Dermatology' }),
  person('stefan-krug', 'doctor', 'east', { outcome: 'suspended', field: 'Surgery' }),
] as const;

const ADMINISTRATOR_NAMES: Readonly<Record<string, readonly [string, string][]>> = {
  north: [
    ['Ingrid', 'Dahl'],
    ['Peter', 'Marsh'],
  ],
  east: [
    ['Yusuf', 'Demir'],
    ['Clara', 'Stone'],
  ],
  south: [
    ['Anneke', 'Visser'],
    ['Hugo', 'Lambert'],
  ],
  west: [
    ['Rosa', 'Almeida'],
    ['Dmitri', 'Orlov'],
  ],
};

/** Gives names to the administrators, who are already in the genesis. */
export function clinicAdministrators(nodes: readonly { name: string; administrators: readonly string[] }[]) {
  return nodes.flatMap(({ name: home, administrators }) =>
    administrators.map((account, i): ClinicPerson => {
      const [given, family] = ADMINISTRATOR_NAMES[home]?.[i] ?? ['Administrator', `${home} ${i + 1}`];
      return { account, given, family, role: 'administrator', home, outcome: 'active' };
    }),
  );
}

/** Everybody who registers, in the order in which lists show them. */
export const CLINIC_PEOPLE: readonly ClinicPerson[] = [...PATIENTS, ...DOCTORS, ...OTHERS, ...APPLICANTS];

export const clinicDisplayName = ({ given, family, role }: ClinicPerson): string =>
  `${role === 'doctor' ? 'Dr ' : ''}${given} ${family}`;

/** A patient's name and birth date as the pages show them to a doctor. */
export function listedPatient(account: string): { name: string; born: string } {
  const one = CLINIC_PEOPLE.find((each) => each.account === account);
  return { name: `${one?.family.toUpperCase()}, ${one?.given}`, born: one?.birthDate ?? '' };
}

/**
 * The profile in a person's application. It is encrypted to the administrators, except for professionals'
 * names.
 */
export function clinicProfile(one: ClinicPerson): Profile {
  const { given, family, field, birthDate, gender, account, role, outcome } = one;
  return {
    ...emptyProfile,
    given,
    family,
    birthDate: birthDate ?? '',
    sex: gender ?? '',
    number: clinicIdentifier(one),
    speciality: field ?? '',
    contact: `${account.replace('-', '.')}@example.org`,
    message: outcome === 'active' || role === 'patient' ? '' : 'I start on the first of December.',
  };
}

/** A deterministic record number for a patient, or licence number for a professional. */
export const clinicIdentifier = ({ account, role }: ClinicPerson): string =>
  `${role === 'patient' ? 'MRN' : 'LIC'}-${seededDraws(account).between(100_000, 999_999)}`;
