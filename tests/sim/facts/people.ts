/** The patients, and the people whose data may reach their charts by mistake. */

export interface Person {
  given: string;
  family: string;
  /** A day, only a year, or nothing. */
  birthDate: string;
  sex: 'female' | 'male';
  /** The hospital's number. */
  number: string;
}

const woman = (given: string, family: string, birthDate: string): Person => ({
  given,
  family,
  birthDate,
  sex: 'female',
  number: '700123',
});

export const PATIENTS = {
  helen: woman('Helen', 'Carter', '1964-08-23'),
  zoe: woman('Zoë', 'Löwe-Núñez', '1979-11-05'),
  niamh: woman('Niamh', "D'Arcy", '1952'),
  marijke: woman('Marijke Anna', 'van der Berg', '1948-02-17'),
} as const;
export type PatientName = keyof typeof PATIENTS;

export const OTHERS = {
  husband: (her: Person): Person => ({
    ...her,
    given: 'Thomas',
    sex: 'male',
    birthDate: '1946-06-19',
    number: '700124',
  }),
  twin: (her: Person): Person => ({ ...her, given: 'Ruth', number: '700125' }),
  baby: (her: Person): Person => ({
    ...her,
    given: `Baby Girl ${her.given}`,
    birthDate: '',
    number: '700128',
  }),
  namesake: (her: Person): Person => ({ ...her, birthDate: '1991-09-28', number: '700126' }),
  stranger: (): Person => ({
    given: 'Kwame',
    family: 'Mensah',
    sex: 'male',
    birthDate: '1985-01-14',
    number: '700127',
  }),
} as const;

/** A fetus's heart rate and a mother's illness belong in her chart, but are not about her. */
export const RELATIVES = ['fetus', 'mother'] as const;

export type Subject = 'her' | keyof typeof OTHERS | (typeof RELATIVES)[number];
export const SUBJECTS = ['her', ...Object.keys(OTHERS), ...RELATIVES] as readonly Subject[];

export const isOutsider = (subject: Subject): subject is keyof typeof OTHERS => subject in OTHERS;
