/**
 * What a fact can be about, and what its values mean for an adult. The urgent limits are the manual's defaults. The
 * values lie at a limit only where rounding in another unit changes no meaning.
 */

export type Kind = 'result' | 'vital' | 'report' | 'note' | 'message' | 'allergy' | 'medicine' | 'condition';

export interface Unit {
  readonly ucum: string;
  /** As people print it. The first is the usual form. */
  readonly printed: readonly [string, ...string[]];
  /** A value in the topic's first unit, times `factor` plus `offset`, gives this unit. */
  readonly factor: number;
  readonly offset?: number;
  readonly decimals: number;
  /** Set if the test has another LOINC code in this unit. */
  readonly loinc?: string;
}

/** An open side is null. */
export type Bounds = readonly [low: number | null, high: number | null];

export interface Topic {
  readonly id: string;
  readonly kind: Kind;
  /** The first is the usual one. */
  readonly names: readonly [string, ...string[]];
  /** Matches every name under which a place may show it. */
  readonly pattern: RegExp;
  /** LOINC, or SNOMED CT for an allergy or a condition, or RxNorm for a medicine. */
  readonly code: string;
  /** Numbers in the first unit, or else texts: answers, findings, doses or reactions. */
  readonly values: readonly string[];
  readonly units?: readonly [Unit, ...Unit[]];
  readonly normal?: Bounds;
  /** Absent if no value is urgent by itself. */
  readonly urgent?: Bounds;
  /** Set for a test whose urgent values depend on its assay or its specimen, so that nobody can check it by name. */
  readonly hasNoLimits?: true;
  /** Set unless it is blood. */
  readonly specimen?: { readonly name: string; readonly hl7: string; readonly snomed: string };
  /** A report's section in HL7 table 0074. */
  readonly section?: string;
  /** Set for a message that the patient writes. */
  readonly isHers?: true;
  /** Set for a sample that could not be measured: the test whose name and code it has. */
  readonly failureOf?: Topic;
}

const unit = (ucum: string, printed: string, decimals: number, factor = 1, more = {}): Unit => ({
  ucum,
  printed: printed.split('|') as [string],
  decimals,
  factor,
  ...more,
});

const topic =
  (kind: Kind) =>
  (
    id: string,
    code: string,
    names: string,
    pattern: RegExp,
    values: string,
    more: Partial<Topic> = {},
  ): Topic => ({
    id,
    kind,
    code,
    names: names.split('|') as [string],
    pattern,
    values: values.split('|'),
    ...more,
  });

const result = topic('result');
const vital = topic('vital');
const report = topic('report');
const note = topic('note');
const message = topic('message');
const allergy = topic('allergy');
const medicine = topic('medicine');
const condition = topic('condition');

const MMOL = 'mmol/L|mmol/l|MMOL/L';
const MG_DL = 'mg/dL|mg/dl|MG/DL';
const MICROMOL = 'umol/L|µmol/L|μmol/l|UMOL/L';
const COUNT = '10*9/L|x10^9/L|10^9/L|x10E9/L|/nl';
const THOUSANDS = '10*3/uL|K/uL|x10E3/uL|10^3/µL|Thousand/uL';
const PER_MICROLITRE = '/uL|/µl|/mm3|cells/uL';
const ENZYME = 'U/L|IU/L|U/l';
const URINE = { name: 'Urine', hl7: 'UR', snomed: '122575003' };
const SPINAL_FLUID = { name: 'Cerebrospinal fluid', hl7: 'CSF', snomed: '258450006' };

// prettier-ignore
const STATED: readonly Topic[] = [
  result('potassium', '2823-3', 'Potassium|POTASSIUM|Potassium [Moles/volume] in Serum or Plasma|Potassium, Serum', /potassium/i, '2.3|2.8|3.1|3.5|4|4.4|5|5.3|5.7|6|6.4|7', { normal: [3.5, 5], urgent: [2.8, 6], units: [unit('mmol/L', MMOL, 1), unit('meq/L', 'mEq/L|meq/L|MEQ/L', 1)] }),
  result('sodium', '2951-2', 'Sodium|SODIUM|Sodium [Moles/volume] in Serum or Plasma|Serum sodium', /sodium/i, '118|125|130|138|141|145|150|155|161', { normal: [135, 145], urgent: [125, 155], units: [unit('mmol/L', MMOL, 0), unit('meq/L', 'mEq/L|meq/L', 0)] }),
  result('calcium', '2000-8', 'Calcium|CALCIUM|Calcium, total', /calcium/i, '1.55|2|2.3|2.45|2.8|3.4', { normal: [2.15, 2.6], urgent: [1.8, 3], units: [unit('mmol/L', MMOL, 2), unit('mg/dL', MG_DL, 1, 4.008, { loinc: '17861-6' })] }),
  result('creatinine', '14682-9', 'Creatinine|CREATININE|Creatinine, Serum', /creatinine/i, '30|62|80|130|210|480', { normal: [45, 90], urgent: [null, 350], units: [unit('umol/L', MICROMOL, 0), unit('mg/dL', MG_DL, 2, 1 / 88.42, { loinc: '2160-0' })] }),
  result('glucose', '14749-6', 'Glucose|GLUCOSE|Glucose, Plasma', /glucose/i, '2.1|3.4|4.6|5|9|14.2|27', { normal: [3.9, 5.6], urgent: [3, 20], units: [unit('mmol/L', MMOL, 1), unit('mg/dL', MG_DL, 0, 18.016, { loinc: '2345-7' })] }),
  result('haemoglobin', '718-7', 'Haemoglobin|Hemoglobin|HEMOGLOBIN|Hemoglobin [Mass/volume] in Blood', /ha?emoglobin(?! a1c)/i, '58|70|90|104|120|135|172|215', { normal: [120, 160], urgent: [70, 200], units: [unit('g/L', 'g/L|g/l', 0), unit('g/dL', 'g/dL|g/dl|G/DL|gm/dL', 1, 0.1)] }),
  result('platelets', '777-3', 'Platelets|PLATELETS|Platelet count|Platelets [#/volume] in Blood by Automated count', /platelet/i, '18|50|85|120|210|330|520|1250', { normal: [150, 400], urgent: [50, 1000], units: [unit('10*9/L', COUNT, 0), unit('/uL', PER_MICROLITRE, 0, 1000), unit('10*3/uL', THOUSANDS, 0)] }),
  result('leukocytes', '6690-2', 'Leukocytes|White blood cells|WBC|Leukocytes [#/volume] in Blood by Automated count', /leu[ck]ocytes|white (blood )?cell|\bwbc/i, '0.6|2.8|5|7.4|14|23.5|68', { normal: [4, 11], urgent: [1, 50], units: [unit('10*9/L', COUNT, 1), unit('/uL', PER_MICROLITRE, 0, 1000), unit('10*3/uL', THOUSANDS, 1)] }),
  result('inr', '6301-6', 'INR|INR in Platelet poor plasma by Coagulation assay', /\binr\b/i, '0.9|1|1.8|3|5|6.2|8', { normal: [0.8, 1.2], urgent: [null, 5], units: [unit('{INR}', '{INR}|INR|ratio', 1)] }),
  result('crp', '1988-5', 'C-reactive protein|CRP|C reactive protein [Mass/volume] in Serum or Plasma', /c.reactive|\bcrp/i, '1|3|24|110|300|380', { normal: [null, 5], urgent: [null, 300], units: [unit('mg/L', 'mg/L|mg/l', 0), unit('mg/dL', MG_DL, 1, 0.1)] }),
  result('alt', '1742-6', 'ALT|Alanine aminotransferase|ALT (SGPT)', /\balt\b|alanine/i, '15|28|70|240|1900', { normal: [7, 35], urgent: [null, 750], units: [unit('U/L', ENZYME, 0), unit('ukat/L', 'ukat/L|µkat/L', 2, 1 / 60)] }),
  result('kinase', '2157-6', 'Creatine kinase|CK|Creatine Kinase, Total', /creatine kinase|\bck\b/i, '60|140|450|2300|9800|41000', { normal: [26, 192], urgent: [null, 5000], units: [unit('U/L', ENZYME, 0)] }),
  result('lithium', '14334-7', 'Lithium|Lithium level', /lithium/i, '0.25|0.7|0.9|1.3|1.5|2.1', { normal: [0.6, 1], urgent: [null, 1.5], units: [unit('mmol/L', MMOL, 2), unit('meq/L', 'mEq/L', 2)] }),
  result('tsh', '3016-3', 'TSH|Thyrotropin|Thyroid stimulating hormone', /\btsh|thyrotropin|thyroid.stim/i, '0.02|1.2|2.5|7.8|46', { normal: [0.4, 4], units: [unit('m[IU]/L', 'mIU/L|mU/L', 2), unit('u[IU]/mL', 'uIU/mL|µIU/mL', 3)] }),
  result('ferritin', '2276-4', 'Ferritin|FERRITIN|Ferritin, Serum', /ferritin/i, '4|9|48|110|620|2400', { normal: [15, 150], units: [unit('ug/L', 'ug/L|µg/L|mcg/L', 0), unit('ng/mL', 'ng/mL|ng/ml', 0)] }),
  result('egfr', '62238-1', 'eGFR|Estimated GFR', /gfr|glomerular/i, '12|27|44|75|90', { normal: [60, null], units: [unit('mL/min/{1.73_m2}', 'mL/min/1.73m2|mL/min/1.73 m²|mL/min', 0)] }),
  result('hba1c', '4548-4', 'HbA1c|Hemoglobin A1c', /a1c/i, '4.9|5.4|7|9.6|12', { normal: [4, 5.6], units: [unit('%', '%', 1), unit('mmol/mol', 'mmol/mol', 0, 10.929, { offset: -23.5, loinc: '59261-8' })] }),
  result('troponin', '67151-1', 'Troponin T|hs-Troponin T', /troponin/i, '5|9|52|1340', { normal: [null, 14], hasNoLimits: true, units: [unit('ng/L', 'ng/L|ng/l', 0), unit('ng/mL', 'ng/mL', 3, 0.001)] }),
  result('urine-potassium', '2828-2', 'Potassium, urine|Urine potassium|Potassium [Moles/volume] in Urine', /potassium/i, '12|34|61|150', { normal: [25, 125], hasNoLimits: true, specimen: URINE, units: [unit('mmol/L', MMOL, 0)] }),
  result('spinal-glucose', '14744-7', 'Glucose, CSF|CSF glucose', /glucose/i, '0.8|1.4|2.7|3.8', { normal: [2.2, 4.2], hasNoLimits: true, specimen: SPINAL_FLUID, units: [unit('mmol/L', MMOL, 1)] }),
  // The first of an answer's values is the normal one.
  result('hepatitis', '5196-1', 'Hepatitis B surface antigen|HBsAg', /hepatitis b|hbsag/i, 'Negative|Positive|Equivocal', { hasNoLimits: true }),
  result('covid', '94500-6', 'SARS-CoV-2 RNA|SARS-CoV-2 (COVID-19) PCR', /sars-cov/i, 'Undetected|Detected|Inconclusive', { hasNoLimits: true }),
  result('swab', '6462-6', 'Wound bacteria|Bacteria identified in Wound', /wound bacteria|identified in wound/i, 'No growth|Klebsiella pneumoniae|Streptococcus pyogenes', { hasNoLimits: true }),

  vital('pulse', '8867-4', 'Heart rate|Pulse', /heart rate|pulse(?! ox)/i, '34|40|66|72|84|118|131|152', { normal: [60, 100], urgent: [40, 131], units: [unit('/min', '/min|bpm|beats/min', 0)] }),
  vital('pressure', '85354-9', 'Blood pressure|BP', /pressure|\bbp\b|systolic/i, '78/48|112/72|118/76|162/98|168/124|205/125', { normal: [100, 120], urgent: [90, 180], units: [unit('mm[Hg]', 'mmHg|mm Hg', 0)] }),
  vital('temperature', '8310-5', 'Body temperature|Temperature|Temp', /\btemp/i, '34.2|35|36.6|37|38.5|40', { normal: [36.1, 37.5], urgent: [35, 39.1], units: [unit('Cel', '°C|C|degC', 1), unit('[degF]', '°F|F|degF', 1, 1.8, { offset: 32 })] }),
  vital('saturation', '2708-6', 'Oxygen saturation|SpO2', /saturation|spo2/i, '82|87|91|97|99', { normal: [95, null], urgent: [91, null], units: [unit('%', '%', 0)] }),
  vital('breathing', '9279-1', 'Respiratory rate|Respiration rate', /respirat|breathing/i, '6|14|17|23|25|32', { normal: [12, 20], urgent: [8, 25], units: [unit('/min', '/min|breaths/min', 0)] }),
  vital('weight', '29463-7', 'Body weight|Weight', /weight/i, '64|67.5|70|72.4', { normal: [null, null], units: [unit('kg', 'kg|KG', 1), unit('[lb_av]', 'lb|lbs', 1, 2.20462), unit('g', 'g', 0, 1000)] }),

  report('ct', '24627-2', 'CT chest|CT CHEST W CONTRAST', /ct chest/i, 'Filling defect in the right pulmonary artery|Spiculated nodule in the left upper lobe', { section: 'CT' }),
  report('radiograph', '37620-2', 'Radiograph of the hip|XR HIP 2 VIEWS', /radiograph|xr hip/i, 'Displaced fracture of the femoral neck|Lytic lesion of the proximal femur', { section: 'RAD' }),
  report('histology', '11529-5', 'Surgical pathology|Surgical pathology study', /surgical pathology/i, 'Adenocarcinoma reaching the margin|Melanoma of Breslow depth two millimetres', { section: 'SP' }),
  report('cytology', '47528-5', 'Cervical cytology|Cytology report', /cytology/i, 'High-grade squamous lesion|Atypical glandular cells', { section: 'CP' }),
  report('culture', '600-7', 'Blood culture|Bacteria identified in Blood by Culture', /culture/i, 'Growth of Staphylococcus aureus|Growth of Escherichia coli', { section: 'MB' }),
  report('echo', '42148-7', 'Echocardiogram|Transthoracic echocardiogram', /echocardio/i, 'Severe aortic stenosis|Large pericardial effusion', { section: 'CUS' }),

  note('progress', '11506-3', 'Progress note', /progress note/i, 'Wound is dry. Remove the sutures on Friday|Wound is red. Swab taken'),
  note('consultation', '11488-4', 'Consultation note|Consult note', /consult(ation)? note/i, 'Fit for surgery. Fast from midnight|Surgery postponed until the cough settles'),
  note('telephone', '34748-4', 'Telephone encounter note', /telephone encounter/i, 'Dizzy since yesterday. Will come in today|Dizziness has gone. No visit needed'),
  note('procedure', '28570-0', 'Procedure note', /procedure note/i, 'Mole removed from the back|Joint injected without difficulty'),
  note('home-visit', '34109-9', 'Home visit', /home visit/i, 'Walks with a frame. Eats well|Stays in bed. Needs a carer'),

  message('question', '', 'Question', /my ankle/i, 'My ankle has been swollen for two days', { isHers: true }),
  message('worry', '', 'Worry', /short of breath/i, 'I am short of breath on the stairs', { isHers: true }),
  message('request', '', 'Request', /run out of/i, 'I have run out of my tablets', { isHers: true }),
  message('advice', '', 'Advice', /book a visit/i, 'Please book a visit this week'),
  message('reassurance', '', 'Reassurance', /nothing to change/i, 'There is nothing to change for now'),
  message('reminder', '', 'Reminder', /bring your/i, 'Please bring your diary next time'),

  allergy('penicillin', '764146007', 'Penicillin|PENICILLINS', /penicillin/i, 'Anaphylaxis|Hives'),
  allergy('latex', '111088007', 'Latex|Natural rubber latex', /latex/i, 'Wheezing|Itching'),
  allergy('peanut', '762952008', 'Peanut|PEANUTS', /peanut/i, 'Angioedema|Vomiting'),
  allergy('codeine', '387494007', 'Codeine|Codeine phosphate', /codeine/i, 'Nausea|Confusion'),

  medicine('warfarin', '11289', 'Warfarin|WARFARIN', /warfarin/i, '5 mg every evening|3 mg every evening|7.5 mg every evening'),
  medicine('metformin', '6809', 'Metformin|metFORMIN hydrochloride', /metformin/i, '500 mg twice daily|1000 mg twice daily'),
  medicine('levothyroxine', '10582', 'Levothyroxine|LEVOTHYROXINE', /levothyroxine/i, '75 micrograms every morning|100 micrograms every morning'),
  medicine('methotrexate', '6851', 'Methotrexate', /methotrexate/i, '15 mg once a week|10 mg once a week'),
  medicine('sertraline', '312941', 'Sertraline 50 mg tablet|Sertraline 50mg tablet', /sertraline/i, '25 mg every morning|100 mg every morning|150 mg every morning'),
  medicine('olanzapine', '314154', 'Olanzapine 10 mg tablet|OLANZAPINE 10MG TABLET', /olanzapine/i, '5 mg every evening|15 mg every evening|20 mg every evening'),
  medicine('naltrexone', '1483744', 'Naltrexone 50 mg tablet|Naltrexone 50mg tablet', /naltrexone/i, '12.5 mg once daily|25 mg once daily|100 mg once daily'),
  medicine('ramipril', '35296', 'Ramipril|Ramipril capsules', /ramipril/i, '2.5 mg once daily|10 mg once daily'),

  condition('asthma', '195967001', 'Asthma|Asthma (disorder)', /asthma/i, 'present'),
  condition('fibrillation', '49436004', 'Atrial fibrillation|ATRIAL FIBRILLATION', /fibrillation/i, 'present'),
  condition('epilepsy', '84757009', 'Epilepsy|Epilepsy (disorder)', /epilepsy/i, 'present'),
  condition('diabetes', '44054006', 'Type 2 diabetes mellitus|Diabetes mellitus type 2', /diabetes/i, 'present'),
];

const failure = (test: Topic): Topic =>
  result(`${test.id}-failed`, test.code, test.names.join('|'), test.pattern, 'Haemolysed|Clotted|QNS', {
    hasNoLimits: true,
    failureOf: test,
  });

export const TOPICS: readonly Topic[] = [
  ...STATED,
  // A glucose may also be a meter's reading, and a meter reports no failures.
  ...STATED.filter(({ kind, units, pattern }) => kind === 'result' && units && !pattern.test('glucose'))
    .filter(({ specimen }) => !specimen)
    .map(failure),
];

export const isMeasured = ({ kind }: Topic): boolean => kind === 'result' || kind === 'vital';
/** Whether it belongs on a list of the key information. */
export const isListed = ({ kind }: Topic): boolean => ['allergy', 'medicine', 'condition'].includes(kind);

export interface Meaning {
  /** `abnormal` is a finding in words. */
  readonly side: 'normal' | 'low' | 'high' | 'abnormal';
  readonly isUrgent: boolean;
}

export function meaningOf({ kind, values, normal, urgent, failureOf }: Topic, value: string): Meaning {
  if (!normal) {
    const isFinding = kind === 'report' || (kind === 'result' && !failureOf && value !== values[0]);
    return { side: isFinding ? 'abnormal' : 'normal', isUrgent: false };
  }
  const [number = 0, diastolic = 0] = value.split('/').map(Number);
  return {
    side: number < (normal[0] ?? -Infinity) ? 'low' : number > (normal[1] ?? Infinity) ? 'high' : 'normal',
    isUrgent: number <= (urgent?.[0] ?? -Infinity) || number >= (urgent?.[1] ?? Infinity) || diastolic >= 120,
  };
}

export const inUnit = (value: number, { factor, offset = 0 }: Unit): number => value * factor + offset;
