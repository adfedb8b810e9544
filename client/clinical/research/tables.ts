/** The tables of a research export. The descriptions become its dictionary. New columns go last. */

/** The reasons why an entry, or one of its values, is left out. */
export const OMISSIONS = {
  'other-person': 'It is about somebody else, such as a baby, a fetus or a donor.',
  'entered-in-error': 'It was marked as entered in error, or its report was replaced.',
  correction:
    "It is the patient's unconfirmed correction of a clinician's entry, which is exported as disputed.",
  repeated: "Its readings are exported with the device's record of the whole day.",
  merged: 'It describes the participant or a drug, and is used in the rows that refer to it.',
  absence: 'It says that there is nothing to list or no information, such as "no known allergies".',
  'other-type': 'There is no table for its type, such as a letter, a report, an order or a claim.',
  'not-understood': 'It has a status or a modifier that could change its meaning.',
  unreadable: 'It is damaged, or not valid FHIR.',
  replaced: 'It has a newer version outside the share.',
  'not-done': 'The test was cancelled or not carried out.',
  'no-value': 'It has no result of its own, like a panel or a test whose result is absent.',
  target: 'It is a target, not a measurement.',
  implausible: 'The device flagged it, or it is physically impossible.',
  'other-specimen': 'It has the code of a blood test, but names another specimen.',
  uncoded: 'The test has no published code, so its value could be anything.',
  'free-text': 'The result is free text or a local code.',
  'unknown-unit': 'Its unit or comparator is not recognised.',
  'other-value': 'The result has a form that the tables cannot hold.',
  identifying: 'It could be a telephone, postal or record number, a birth date or an age over 89.',
} as const;
export type OmissionReason = keyof typeof OMISSIONS;

/** The warnings on a row that is exported. */
export const DOUBTS = {
  subject: 'It may be about somebody else, such as a relative or a fetus.',
  version: 'Another entry has the same id at its source, and may be a version of it.',
  disputed: 'The patient or a guardian has corrected it, and no clinician has answered.',
  status: 'Its status is unknown or not recognised.',
  wording: 'Its text has a word such as "no" or "suspected", which the code may not state.',
  clock: "The device's clock was wrong, so the time is uncertain.",
  extreme: 'A value of this entry is beyond what a sensor can report.',
  qualified: 'The record names a specimen, site, organism or timing that the code may not state.',
  specimen: 'The laboratory rejected its specimen or noted its condition, such as haemolysis.',
  'may-have-ended':
    'It is still open, but its period, course or prescription is over, or another entry stops the drug.',
} as const;
export type Doubt = keyof typeof DOUBTS;

const person = "The participant's code. It joins all tables.";
const entry = 'The id of the entry in resources.ndjson. A corrected entry gets a new one.';

const ENTRY = {
  person,
  entry,
  author: 'The account that stored it: doctor, staff, patient, guardian or device.',
  doubts: 'Warnings, separated by spaces.',
};
const CONCEPT = {
  coding: 'coded; named, if only its name is known to us; or uncoded.',
  system: 'The code system.',
  code: 'The code. Read this column as text.',
  name: 'A name from our own short tables, or empty.',
  other_codes: 'Further codes, as system|code, separated by spaces.',
};
const status = 'The FHIR status.';
const FINDING = {
  state: 'current, ended or excluded (ruled out). Filter on it and on verification before you count.',
  status: 'The FHIR clinical status.',
  verification: 'The FHIR verification status, such as provisional.',
  date: 'The onset.',
  recorded: 'The date on which it was recorded.',
  onset_age: 'The age at onset in years, if the record gives that instead of a date.',
  category: 'The FHIR categories.',
};
const EVENT = {
  state: 'done, ended (broken off), planned, proposed or not-done. Filter on it before you count.',
  status,
  date: 'The date or start.',
};

export const TABLES = {
  participants: {
    person,
    status:
      'taking-part; or, with no data: withdrawn, ended or unreadable. Remove the withdrawn from earlier files.',
    stable: 'true if the code and the date shift are the same in every export of this study.',
    sex: 'female, male, other or unknown.',
    born: 'The year of birth. The earliest possible year stands for every age over 89.',
    deceased: 'true if a death is recorded.',
    died: 'The date of death.',
    details_from:
      'record, or enrolment if personal details are not shared. A later death then has no date, and is known only if the record was closed.',
    enrolled: 'The date of the first consent.',
    consent_by: 'patient, guardian or doctor.',
    consent_basis: 'The basis that a doctor recorded: written, verbal, guardian or waiver.',
    entries: 'The number of shared entries, without older versions. It is exported plus omitted.',
    exported: 'The number of entries with rows.',
    omitted: 'The number of entries in omissions.csv.',
    gaps: 'Reasons why the record may have more: withheld, not-shared, share-outdated, duplicate and others.',
    empty_categories: 'Shared categories that gave no row. This does not mean "none".',
    no_rows:
      'Set if she has no row at all: documents, if she shared some, which are never converted; otherwise unknown. Her data may then be in documents that are not shared.',
  },
  measurements: {
    ...ENTRY,
    ...CONCEPT,
    status,
    date: 'The date of the reading. Each component and each sample has its own row.',
    time: 'The date and time with the UTC offset, if the export keeps times.',
    comparator: 'Set if the true value lies below or above the value. Leave these rows out of a mean.',
    value: 'The number as recorded.',
    unit: 'Its UCUM unit.',
    standard_code: 'For common tests, one LOINC code for all methods and units.',
    standard_value: 'The value in the standard unit. Use it to compare participants.',
    standard_unit: 'The UCUM unit of the standard value.',
    answer: 'A result that is no number: codes as system|code, true, false or a date.',
    answer_name: "The answer's name from our own tables.",
    low: 'The lower end of a result that is a range.',
    high: 'The upper end of a result that is a range.',
    numerator: 'The numerator of a ratio, such as a titre.',
    denominator: 'The denominator of a ratio.',
    denominator_unit: 'Its UCUM unit.',
    flags: "The source's HL7 interpretation codes, such as H or R.",
  },
  conditions: {
    ...ENTRY,
    ...CONCEPT,
    ...FINDING,
    ended: 'The abatement.',
    severity: 'Codes as system|code.',
  },
  allergies: {
    ...ENTRY,
    ...CONCEPT,
    ...FINDING,
    type: 'allergy or intolerance.',
    criticality: 'low, high or unable-to-assess.',
    severity: 'The worst reaction: mild, moderate or severe.',
    reactions: 'Codes as system|code.',
    substances: 'The substances that the reactions name, as system|code.',
  },
  medicines: {
    ...ENTRY,
    ...CONCEPT,
    kind: 'request, statement, administration or dispense.',
    state:
      'current, paused, ended, done, supply, planned, proposed or not-done. Filter on it before you count.',
    status,
    date: 'The start, or else the date of the prescription.',
    ended: 'The stated end, or the date of the stop.',
    recorded: 'The date on which it was prescribed or recorded.',
    ingredients: 'The active ingredients, as system|code.',
    dosage: 'structured (see dosages.csv), partial, text (not exported) or empty.',
  },
  dosages: {
    person,
    entry: 'The entry in medicines.csv. It has one row here for each instruction.',
    sequence: 'Instructions with different numbers follow each other.',
    dose: 'The amount of one dose, or the lower end of a range.',
    dose_max: 'The upper end of a range.',
    dose_unit: 'Its UCUM unit.',
    rate: 'The rate of an infusion.',
    rate_unit: 'Its UCUM unit.',
    frequency: 'The number of doses in each period.',
    frequency_max: 'The upper end of a range of frequencies.',
    period: 'The length of the period.',
    period_max: 'The upper end of a range of periods.',
    period_unit: 's, min, h, d, wk, mo or a.',
    count: 'The total number of doses.',
    schedule: "FHIR's codes for the schedule, the weekdays and the times of day, such as BID, mon or MORN.",
    as_needed: 'true if it is taken only when needed.',
    route: 'Codes as system|code.',
    date: 'The start of this instruction.',
    ended: 'Its end.',
    duration: 'Its length, if the record gives that instead.',
    duration_unit: 'The UCUM unit of the length.',
  },
  vaccinations: { ...ENTRY, ...CONCEPT, ...EVENT, subpotent: 'true if the dose does not count.' },
  procedures: { ...ENTRY, ...CONCEPT, ...EVENT, ended: 'The end.' },
  visits: {
    ...ENTRY,
    ...CONCEPT,
    ...EVENT,
    ended: 'The end.',
    class: "HL7's class, such as AMB, EMER or IMP.",
    reasons: 'Codes as system|code.',
    discharge: "FHIR's discharge disposition, such as home, or exp for a death.",
  },
  omissions: {
    person,
    type: 'The FHIR resource type.',
    reason: 'The reason for leaving it out.',
    entries: 'The number of entries that have no row.',
    lost_values: 'The number of values that are missing from entries which have rows.',
  },
} as const;

export type TableName = keyof typeof TABLES;
export type Cell = string | number | boolean | undefined;
export type Row<T extends TableName> = { readonly [Column in keyof (typeof TABLES)[T]]?: Cell };
export type TableRow = { [T in TableName]: Row<T> & { readonly table: T } }[TableName];
