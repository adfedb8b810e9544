/**
 * The vital signs, each defined once for forms, imports, searches, trends and limits. The equivalent codes are
 * model-labelled. Each names the same quantity, though not always the same method, site or unit.
 */
export const LOINC = 'http://loinc.org';
export const UCUM = 'http://unitsofmeasure.org';
export const OBSERVATION_CATEGORY = 'http://terminology.hl7.org/CodeSystem/observation-category';

/** A measured quantity with its unit, its plausible range and its normal range for an adult at rest. */
export interface VitalSign {
  readonly code: string;
  readonly display: string;
  readonly unit: string;
  /** UCUM code. */
  readonly ucum: string;
  /** Inclusive bounds. A reading outside them is an artefact and is not stored. */
  readonly plausible: readonly [number, number];
  /**
   * Inclusive bounds of the usual adult range. A reading outside them is flagged, which is not a diagnosis.
   */
  readonly usual: readonly [number, number];
  /** The width of its finest search bucket. Stored tags depend on it, so it must never change. Default: 1. */
  readonly step?: number;
  /** Equivalent codes, separated by spaces. An MDC code (IEEE 11073-10101) is its partition times 65,536 plus its term. */
  readonly codes?: Readonly<Partial<Record<'loinc' | 'snomed' | 'mdc', string>>>;
  /** Exact names that identify it without a code. "Temperature" is not one, because it may be a room's. */
  readonly names?: readonly string[];
  /** Words that people type to search for it. */
  readonly words?: string;
}

export const HEART_RATE: VitalSign = {
  code: '8867-4',
  display: 'Heart rate',
  unit: 'beats/minute',
  ucum: '/min',
  plausible: [20, 300],
  usual: [50, 100],
  codes: {
    loinc:
      '8889-8 8890-6 8891-4 8893-0 40443-4 76282-3 8892-2 11328-2 60978-4 67129-7 68999-2 69000-8 69001-6 73795-7 73799-9 76476-1 76477-9',
    snomed: '364075005 78564009 8499008',
    mdc: '147842 149514 149530 149546',
  },
  names: ['Heart rate', 'Pulse', 'Pulse rate'],
  words: 'pulse hr نبض النبض',
};
export const SYSTOLIC: VitalSign = {
  code: '8480-6',
  display: 'Systolic blood pressure',
  unit: 'mmHg',
  ucum: 'mm[Hg]',
  plausible: [40, 300],
  usual: [90, 139],
  codes: {
    loinc: '8459-0 8460-8 8461-6 8479-8 76215-3 76534-7 75997-7 89268-7',
    snomed: '271649006 72313002 163030003 407554009 407556006 400974009',
    mdc: '150021 150017 150033 150037 150301',
  },
  names: ['Systolic blood pressure', 'Systolic BP', 'Systolic'],
  words: 'bp ضغط',
};
export const DIASTOLIC: VitalSign = {
  code: '8462-4',
  display: 'Diastolic blood pressure',
  unit: 'mmHg',
  ucum: 'mm[Hg]',
  plausible: [20, 200],
  usual: [60, 89],
  codes: {
    loinc: '8453-3 8454-1 8455-8 76213-8 76535-4 75995-1 89267-9',
    snomed: '271650006 1091811000000102 163031004 407555005 407557002 400975005',
    mdc: '150022 150018 150034 150038 150302',
  },
  names: ['Diastolic blood pressure', 'Diastolic BP', 'Diastolic'],
};
export const TEMPERATURE: VitalSign = {
  code: '8310-5',
  display: 'Body temperature',
  unit: 'Cel',
  ucum: 'Cel',
  plausible: [25, 45],
  usual: [35.5, 37.9],
  step: 0.1,
  codes: {
    loinc: '8331-1 8332-9 8333-7 76011-6 8328-7 8329-5 75539-7 8330-3 8334-5 60834-9 60836-4 60838-0 76278-1',
    snomed: '386725007 276885007 703421000 415945006 415974002',
    mdc: '150364 150368 150392 188420 188424 188428 188452',
  },
  names: ['Body temperature'],
  words: 'temp',
};
/** FHIR's profile requires 2708-6; 59408-5 adds that it was measured by pulse oximetry. */
export const OXYGEN_SATURATION: VitalSign = {
  code: '2708-6',
  display: 'Oxygen saturation in Arterial blood',
  unit: '%',
  ucum: '%',
  plausible: [30, 100],
  usual: [94, 100],
  codes: {
    loinc: '20564-1 59407-7 59410-1 59417-6 51733-4 59418-4',
    snomed: '431314004 103228002 442476006',
    mdc: '150456',
  },
  names: ['SpO2'],
  words: 'spo2 sats',
};
export const PULSE_OXIMETRY = {
  code: '59408-5',
  display: 'Oxygen saturation in Arterial blood by Pulse oximetry',
} as const;
export const BLOOD_PRESSURE_PANEL = {
  code: '85354-9',
  display: 'Blood pressure panel with all children optional',
} as const;

export const RESPIRATION: VitalSign = {
  code: '9279-1',
  display: 'Respiratory rate',
  unit: 'breaths/minute',
  ucum: '/min',
  plausible: [2, 100],
  usual: [12, 20],
  codes: {
    loinc: '76170-0 76171-8 76174-2 9303-9 19840-8 76172-6 76173-4 76270-8',
    snomed: '86290005',
    mdc: '151562 151570 151578',
  },
  names: ['Respiratory rate', 'Respiration rate'],
  words: 'rr respiration',
};
export const HEIGHT: VitalSign = {
  code: '8302-2',
  display: 'Body height',
  unit: 'cm',
  ucum: 'cm',
  plausible: [20, 272],
  usual: [20, 272],
  codes: { loinc: '3137-7 3138-5 8306-3 8308-9', snomed: '50373000 248333004 162755006', mdc: '188740' },
};
export const WEIGHT: VitalSign = {
  code: '29463-7',
  display: 'Body weight',
  unit: 'kg',
  ucum: 'kg',
  plausible: [0.2, 640],
  usual: [0.2, 640],
  codes: { loinc: '3141-9 3142-7 8350-1 8351-9', snomed: '27113001 162763007', mdc: '188736' },
};
export const BODY_MASS_INDEX: VitalSign = {
  code: '39156-5',
  display: 'Body mass index (BMI) [Ratio]',
  unit: 'kg/m2',
  ucum: 'kg/m2',
  plausible: [5, 210],
  usual: [18.5, 29.9],
  codes: { snomed: '60621009', mdc: '188752' },
  words: 'bmi',
};
/**
 * Not in FHIR's vital signs profile, but commonly measured at home. The normal range covers any time of day.
 */
export const GLUCOSE: VitalSign = {
  code: '15074-8',
  display: 'Glucose [Moles/volume] in Blood',
  unit: 'mmol/L',
  ucum: 'mmol/L',
  plausible: [0.5, 80],
  usual: [3.9, 10],
  step: 0.1,
  codes: {
    loinc:
      '2339-0 2345-7 14749-6 74774-1 41653-7 14743-9 32016-8 1558-6 14771-0 99504-3 105272-9 2340-8 2341-6 14770-2 39480-9 39481-7 41604-0 41651-1 41652-9 51596-5 72516-8 76629-5 77135-2 77145-1 100746-7 104597-0 104598-8 104655-6',
    mdc: '160020 160184 160188 160192 160196 160200 160204 160212 160364 160368',
  },
};
/** The step count over the Observation's effective period. */
export const STEPS: VitalSign = {
  code: '55423-8',
  display: 'Number of steps in unspecified time Pedometer',
  unit: 'steps',
  ucum: '{steps}',
  plausible: [0, 200_000],
  usual: [0, 200_000],
  step: 100,
  codes: { loinc: '41950-7' },
};

/** Signs with one value that FHIR's vital signs profile covers. */
export const SINGLE_SIGNS = [
  HEART_RATE,
  TEMPERATURE,
  OXYGEN_SATURATION,
  RESPIRATION,
  HEIGHT,
  WEIGHT,
  BODY_MASS_INDEX,
] as const;

/** Every quantity that we record and index in numeric buckets. */
export const MEASURED: readonly VitalSign[] = [...SINGLE_SIGNS, SYSTOLIC, DIASTOLIC, GLUCOSE, STEPS];

/** Returns the vital sign for a LOINC code, including the code for pulse oximetry. */
export const vitalSignOf = (code: string): VitalSign | undefined =>
  MEASURED.find((sign) => sign.code === (code === PULSE_OXIMETRY.code ? OXYGEN_SATURATION.code : code));

/** LOINC codes of FHIR R4's vital signs profile (observation-vitalsigns and what derives from it). */
export const VITAL_SIGN_CODES: ReadonlySet<string> = new Set([
  ...[...SINGLE_SIGNS, SYSTOLIC, DIASTOLIC].map((sign) => sign.code),
  PULSE_OXIMETRY.code,
  BLOOD_PRESSURE_PANEL.code,
  '85353-1',
  '55284-4',
  '9843-4',
]);

/** The bounds of a sign. Beside a low systolic pressure, a very low diastolic one indicates shock, not an artefact. */
export const plausibleRange = (sign: VitalSign, systolic = Number.NaN): VitalSign['plausible'] =>
  sign === DIASTOLIC && systolic < SYSTOLIC.usual[0] ? [10, sign.plausible[1]] : sign.plausible;

/** False for a sign such as weight, of which every plausible value is usual. A band on its plot would mislead. */
export function hasReferenceRange(code: string): boolean {
  const sign = vitalSignOf(code);
  return sign === undefined || sign.usual.join() !== sign.plausible.join();
}
