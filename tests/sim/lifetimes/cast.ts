/** The people and teams of a simulated lifetime. `pat` is the patient. */

export interface Part {
  readonly role: 'patient' | 'doctor' | 'staff' | 'researcher' | 'auditor' | 'administrator';
  /** The institution at which the person registers. */
  readonly home: number;
}

export const CAST: Readonly<Record<string, Part>> = {
  pat: { role: 'patient', home: 0 },
  dad: { role: 'patient', home: 0 },
  // The only person at institution 3, which is the one that may leave the network.
  mum: { role: 'patient', home: 3 },

  alice: { role: 'doctor', home: 0 },
  carl: { role: 'doctor', home: 0 },
  gp: { role: 'doctor', home: 0 },
  partner: { role: 'doctor', home: 0 },
  locum: { role: 'doctor', home: 0 },
  desk: { role: 'staff', home: 0 },
  third: { role: 'administrator', home: 0 },

  chief: { role: 'doctor', home: 1 },
  nurse: { role: 'staff', home: 1 },
  night: { role: 'staff', home: 1 },
  trainee: { role: 'staff', home: 1 },

  bob: { role: 'doctor', home: 2 },
  erik: { role: 'doctor', home: 2 },
  rosa: { role: 'researcher', home: 2 },
  audrey: { role: 'auditor', home: 2 },
};

/** Each team's initial membership. */
export const TEAMS: Readonly<Record<string, { leads: readonly string[]; members: readonly string[] }>> = {
  practice: { leads: ['gp', 'partner'], members: [] },
  // Its member is in the practice too, so that a doctor can have two archives.
  clinic: { leads: ['locum'], members: ['gp'] },
  ward: { leads: ['chief'], members: ['nurse', 'night'] },
  casualty: { leads: ['erik'], members: ['bob'] },
};

/** Everybody who may interact with the record. */
export const PEOPLE = Object.keys(CAST).filter(
  (name) => !['administrator', 'auditor'].includes(CAST[name]!.role),
);
export const DOCTORS = PEOPLE.filter((name) => CAST[name]!.role === 'doctor');
export const STAFF = PEOPLE.filter((name) => CAST[name]!.role === 'staff');
export const GUARDIANS = ['mum', 'dad'];
export const FAMILY = ['pat', ...GUARDIANS];
export const TEAM_NAMES = Object.keys(TEAMS);
export const homeOfTeam = (team: string): number => CAST[TEAMS[team]!.leads[0]!]!.home;
