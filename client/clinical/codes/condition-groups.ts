/** The long-term conditions for which a practice keeps a register. The codes and names are model-labelled. */
export interface ConditionGroup {
  /** What a clinician types for it, and the whole names under which a record states it. The first is its title. */
  readonly names: readonly string[];
  /** ICD-10 categories or codes. Each includes its subcodes. */
  readonly icd: readonly string[];
  readonly snomed: readonly string[];
  /** The beginnings of words that suggest it. */
  readonly hints: readonly string[];
  /** ICD-10 categories that may or may not be it. */
  readonly relatedIcd: readonly string[];
  /** The names of other conditions that contain a hint. */
  readonly unlike: readonly string[];
}

const group = (
  names: string,
  {
    icd = '',
    snomed = '',
    hints = '',
    relatedIcd = '',
    unlike = '',
  }: Partial<Record<keyof ConditionGroup, string>>,
): ConditionGroup => ({
  names: names.split('; '),
  icd: icd.split(' ').filter(Boolean),
  snomed: snomed.split(' ').filter(Boolean),
  hints: hints.split('; '),
  relatedIcd: relatedIcd.split(' ').filter(Boolean),
  unlike: unlike.split('; ').filter(Boolean),
});

const typeNames = (n: string, roman: string): string =>
  [
    ...[n, roman].flatMap((type) => [
      `Type ${type} diabetes`,
      `Type ${type} diabetes mellitus`,
      `Diabetes type ${type}`,
      `Diabetes mellitus type ${type}`,
      `Type ${type} DM`,
      `DM type ${type}`,
      `DM ${type}`,
    ]),
    `T${n}DM`,
    `T${n}D`,
    `DM${n}`,
  ].join('; ');

const TYPE_1 = typeNames('1', 'I');
const TYPE_2 = typeNames('2', 'II');
const DIABETES_HINTS =
  'diabet; dm; dm1; dm2; t1d; t2d; t1dm; t2dm; iddm; niddm; mody; lada; dka; سكري; السكري';
const NOT_DIABETES = 'diabetes insipidus; pre diabetes; pre diabetic; non diabetic';

// oxfmt-ignore
export const CONDITION_GROUPS: readonly ConditionGroup[] = [
  group(`Diabetes; Diabetes mellitus; DM; IDDM; NIDDM; ${TYPE_1}; ${TYPE_2}`, { icd: 'E10 E11 E12 E13 E14 E08 E09', snomed: '73211009 44054006 46635009 313436004 313435000 8801005', hints: DIABETES_HINTS, relatedIcd: 'O24 H360 G632 N083', unlike: NOT_DIABETES }),
  group(TYPE_1, { icd: 'E10', snomed: '46635009 313435000', hints: DIABETES_HINTS, relatedIcd: 'E14 O240', unlike: `${NOT_DIABETES}; ${TYPE_2}` }),
  group(TYPE_2, { icd: 'E11', snomed: '44054006 313436004', hints: DIABETES_HINTS, relatedIcd: 'E14 O241', unlike: `${NOT_DIABETES}; ${TYPE_1}` }),
  group('Hypertension; Essential hypertension; Essential primary hypertension; Arterial hypertension; Hypertensive disorder; High blood pressure; HTN', { icd: 'I10 I11 I12 I13 I15', snomed: '38341003 59621000 31992008', hints: 'hypertens; hypertoni; htn; high blood pressure; high bp', relatedIcd: 'O10', unlike: 'pulmonary hypertension; portal hypertension; ocular hypertension; intracranial hypertension' }),
  group('Chronic kidney disease; Chronic renal failure; CKD', { icd: 'N18', snomed: '709044004 431855005 431856006 433144002 431857002 433146000 46177005', hints: 'ckd; ckd3; ckd4; ckd5; esrd; chronic kidney; chronic renal; renal fail; renal insuff; renal impair; kidney fail; nephropath; dialysis', relatedIcd: 'N19 I12 I13' }),
  group('Heart failure; Congestive heart failure; Chronic heart failure; Cardiac failure; HF; CHF', { icd: 'I50 I110 I130 I132', snomed: '84114007 42343007 88805009', hints: 'heart fail; cardiac fail; ventricular fail; hf; chf; ccf; hfref; hfpef' }),
  group('Coronary heart disease; Coronary artery disease; Ischaemic heart disease; Ischemic heart disease; CHD; CAD; IHD', { icd: 'I20 I21 I22 I25', snomed: '53741008 414545008 22298006 194828000', hints: 'coronary; ischaemic heart; ischemic heart; angina; myocardial infarct; chd; cad; ihd; mi; stemi; nstemi', relatedIcd: 'I23 I24' }),
  group('Atrial fibrillation; Paroxysmal atrial fibrillation; AF; AFib', { icd: 'I48', snomed: '49436004 282825002', hints: 'atrial fib; atrial flutter; af; afib; paf' }),
  group('Asthma; Bronchial asthma', { icd: 'J45 J46', snomed: '195967001 233678006', hints: 'asthma; astma' }),
  group('COPD; Chronic obstructive pulmonary disease; Chronic obstructive lung disease', { icd: 'J43 J44', snomed: '13645005 87433001 185086009', hints: 'copd; chronic obstructive; emphysema; chronic bronchitis', relatedIcd: 'J41 J42' }),
  group('Hypothyroidism; Underactive thyroid', { icd: 'E03 E890', snomed: '40930008', hints: 'hypothyr; myxoedema; myxedema; hashimoto; underactive thyroid', relatedIcd: 'E02 E063' }),
];
