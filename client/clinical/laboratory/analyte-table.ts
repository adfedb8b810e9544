/**
 * The common laboratory tests on blood. Serum, plasma and whole blood count as one specimen. A test is a
 * separate analyte if it has a different specimen, a specific timing (fasting), or an assay with different
 * values (high-sensitivity troponin). Codes are from LOINC (loinc.org, copyright Regenstrief Institute,
 * Inc.).
 */
export interface Analyte {
  /** The short name that clinicians use. */
  readonly name: string;
  /** Abbreviations and other names that mean exactly this test. */
  readonly aliases: readonly string[];
  /** The usual units as UCUM codes, each with the LOINC code of a result in that unit. */
  readonly units: Readonly<Record<string, string>>;
  /** Every LOINC code of this test. */
  readonly codes: readonly string[];
  /** The molar mass in grams per mole. Without it, results are not converted between mass and molar units. */
  readonly molarMass?: number;
  /** Equivalents per mole of an ion. */
  readonly valence?: number;
  /**
   * Whether the test is measured in whole blood, so that the same name with "plasma" or "serum" is a
   * different test.
   */
  readonly isCellular?: boolean;
  /**
   * Whether a code is required, because the name alone does not identify the specimen as blood, or the kind
   * of blood.
   */
  readonly needsCode?: boolean;
  /**
   * Whether no value of the test is urgent by itself, so that it is never marked as unchecked. These labels
   * were assigned by a model.
   */
  readonly isRoutine?: boolean;
  /**
   * The words that laboratories add to the name without changing the test, followed by further names that they print. They
   * count only when a result is read, because `aliases` decide the code that an import stores. @internal
   */
  readonly printed?: string;
}

type Details = Omit<Analyte, 'name' | 'aliases' | 'units' | 'codes'> & { readonly otherCodes?: string };

function analyte(
  names: string,
  units: Analyte['units'],
  { otherCodes, ...chemistry }: Details = {},
): Analyte {
  const [name = '', ...aliases] = names.split('; ');
  const codes = [...new Set([...Object.values(units), ...(otherCodes?.split(' ') ?? [])])];
  return { name, aliases, units, codes, ...chemistry };
}

const CHOLESTEROL = { molarMass: 386.65, isRoutine: true };
const GLUCOSE = { molarMass: 180.156 };
const BILIRUBIN = { molarMass: 584.66 };

export const HBA1C = analyte(
  'HbA1c; A1c; Hemoglobin A1c; Haemoglobin A1c; Hgb A1c; Glycated hemoglobin; Glycated haemoglobin; Glycohemoglobin',
  { '%': '4548-4', 'mmol/mol': '59261-8' },
  { otherCodes: '17856-6 4549-2', isRoutine: true },
);

// oxfmt-ignore
export const ANALYTES: readonly Analyte[] = [
  // Electrolytes and kidney function
  analyte('Sodium; Na; Na+; Natrium; Sodio', { 'mmol/L': '2951-2' }, { valence: 1, otherCodes: '2947-0 32717-1 39791-9 39792-7 77139-4 41657-8' }),
  analyte('Potassium; K; K+; Kalium; Potasio', { 'mmol/L': '2823-3' }, { valence: 1, otherCodes: '6298-4 32713-0 39789-3 39790-1 77142-8 41656-0' }),
  analyte('Chloride; Cl; Chlorid', { 'mmol/L': '2075-0' }, { valence: 1, otherCodes: '2069-3 41649-5 41650-3 51590-8 77138-6 100745-9' }),
  analyte('Bicarbonate; HCO3; Bikarbonat', { 'mmol/L': '1963-8' }, { valence: 1, otherCodes: '1959-6 1960-4 14627-4 1961-2 19229-4 97543-3' }),
  analyte('Total CO2; TCO2; Total carbon dioxide', { 'mmol/L': '2028-9' }, { valence: 1, otherCodes: '20565-8 2026-3 2027-1 48391-7', printed: 'total; Carbon dioxide; CO2' }),
  analyte('Calcium; Ca; Total calcium; Kalzium; Calcio', { 'mg/dL': '17861-6', 'mmol/L': '2000-8' }, { molarMass: 40.078, valence: 2, otherCodes: '49765-1 1996-8 42593-4 42857-3 104654-9', printed: 'total' }),
  analyte('Adjusted calcium; Corrected calcium', { 'mmol/L': '29265-6', 'mg/dL': '46099-8' }, { molarMass: 40.078, valence: 2 }),
  analyte('Ionised calcium; Ionized calcium; iCa', { 'mmol/L': '1995-0', 'mg/dL': '17864-0' }, { molarMass: 40.078, valence: 2, otherCodes: '1994-3 34581-9 12180-6 13959-2 17863-2 38230-9 41644-6 41645-3 41646-1 47596-2 59470-5 59471-3' }),
  analyte('Magnesium; Mg; Magnesio', { 'mg/dL': '19123-9', 'mmol/L': '2601-3' }, { molarMass: 24.305, valence: 2, otherCodes: '2593-2 21377-7' }),
  analyte('Phosphate; Phosphorus; Phos; PO4; Phosphat', { 'mg/dL': '2777-1', 'mmol/L': '14879-1' }, { molarMass: 30.974, otherCodes: '2774-8 24519-1', printed: 'inorganic as' }),
  analyte('Creatinine; Creat; Crea; Cr; Kreatinin; Creatinina', { 'mg/dL': '2160-0', 'umol/L': '14682-9' }, { molarMass: 113.12, otherCodes: '38483-4 59826-8 21232-4 77140-2 101475-2 103616-9' }),
  analyte('eGFR; GFR; Estimated GFR; Estimated glomerular filtration rate', { 'mL/min/{1.73_m2}': '69405-9' }, { otherCodes: '33914-3 62238-1 77147-7 98979-8', isRoutine: true }),
  analyte('Urea nitrogen; BUN; Blood urea nitrogen', { 'mg/dL': '3094-0', 'mmol/L': '14937-7' }, { molarMass: 28.014, otherCodes: '6299-2' }),
  analyte('Urea; Harnstoff', { 'mmol/L': '22664-7', 'mg/dL': '3091-6' }, { molarMass: 60.056, otherCodes: '20977-5 72903-8 72926-9 72927-7 77136-0' }),
  analyte('Uric acid; Urate; Harnsäure', { 'mg/dL': '3084-1', 'umol/L': '14933-6' }, { molarMass: 168.11, isRoutine: true }),

  // Blood gases
  analyte('Blood pH', { '[pH]': '11558-4' }, { needsCode: true, otherCodes: '2744-1 2745-8 2746-6' }),
  analyte('Arterial pCO2', { 'mm[Hg]': '2019-8', kPa: '2019-8' }, { needsCode: true }),
  analyte('Blood pCO2', { 'mm[Hg]': '11557-6', kPa: '11557-6' }, { needsCode: true }),
  analyte('Arterial pO2', { 'mm[Hg]': '2703-7', kPa: '2703-7' }, { needsCode: true }),

  // Glucose and lipids
  analyte('Glucose; Glu; Blood sugar; Glukose; Glucosa; Blutzucker', { 'mg/dL': '2345-7', 'mmol/L': '14749-6' }, { ...GLUCOSE, otherCodes: '2339-0 15074-8', printed: 'random' }),
  analyte('Fasting glucose; FPG; FBG; FBS; Fasting blood sugar', { 'mg/dL': '1558-6', 'mmol/L': '14771-0' }, { ...GLUCOSE, otherCodes: '77145-1' }),
  HBA1C,
  analyte('Lactate; Lactic acid; Laktat', { 'mmol/L': '2524-7', 'mg/dL': '14118-4' }, { molarMass: 90.08, valence: 1, otherCodes: '32693-4 2518-9 2519-7 19239-3 19240-1 30241-4 30242-2 32132-3 32133-1 51829-0 59032-3' }),
  analyte('Total cholesterol; Cholesterol; Chol; Cholesterin; Colesterol', { 'mg/dL': '2093-3', 'mmol/L': '14647-2' }, CHOLESTEROL),
  analyte('LDL cholesterol; LDL; LDL-C; LDL-Cholesterin', { 'mg/dL': '2089-1', 'mmol/L': '22748-8' }, { ...CHOLESTEROL, otherCodes: '13457-7 18262-6 39469-2' }),
  analyte('HDL cholesterol; HDL; HDL-C; HDL-Cholesterin', { 'mg/dL': '2085-9', 'mmol/L': '14646-4' }, CHOLESTEROL),
  analyte('Triglycerides; Triglyceride; Trig; Trigs; Triglyzeride', { 'mg/dL': '2571-8', 'mmol/L': '14927-8' }, { molarMass: 885.4, otherCodes: '3043-7 70218-3' }),

  // Liver and pancreas
  analyte('ALT; ALAT; SGPT; GPT; Alanine aminotransferase; Alanine transaminase', { 'U/L': '1742-6' }, { otherCodes: '1743-4 1744-2 76625-3 77144-4' }),
  analyte('AST; ASAT; SGOT; GOT; Aspartate aminotransferase; Aspartate transaminase', { 'U/L': '1920-8' }, { otherCodes: '30239-8 88112-8' }),
  analyte('Alkaline phosphatase; ALP; Alk phos', { 'U/L': '6768-6' }, { isRoutine: true }),
  analyte('GGT; Gamma GT; Gamma glutamyl transferase', { 'U/L': '2324-2' }, { isRoutine: true }),
  analyte('Total bilirubin; Bilirubin; Bili; TBil', { 'mg/dL': '1975-2', 'umol/L': '14631-6' }, { ...BILIRUBIN, otherCodes: '42719-5 54363-7 59827-6 59828-4 77137-8 89871-8 89872-6 97770-2', printed: 'total' }),
  analyte('Direct bilirubin; DBil', { 'mg/dL': '1968-7', 'umol/L': '14629-0' }, { ...BILIRUBIN, isRoutine: true }),
  analyte('Albumin; Alb', { 'g/dL': '1751-7', 'g/L': '1751-7' }, { otherCodes: '61151-7 61152-5', isRoutine: true }),
  analyte('Total protein; Gesamteiweiß', { 'g/dL': '2885-2', 'g/L': '2885-2' }, { isRoutine: true }),
  analyte('Amylase', { 'U/L': '1798-8' }, { printed: 'total' }),
  analyte('Lipase', { 'U/L': '3040-3' }),

  // Blood count and clotting
  analyte('Haemoglobin; Hemoglobin; Hb; Hgb; Hämoglobin; Hemoglobina', { 'g/dL': '718-7', 'g/L': '718-7', 'mmol/L': '59260-0' }, { molarMass: 16_114.5, otherCodes: '20509-6 30313-1 30350-3 14775-1 30351-1 30352-9 55782-7 75928-2 76768-1 76769-9 93846-4 97556-5 105300-8', isCellular: true, printed: 'total' }),
  analyte('Haematocrit; Hematocrit; Hct; PCV; Hämatokrit', { '%': '20570-8', 'L/L': '20570-8' }, { otherCodes: '4544-3', isCellular: true }),
  analyte('White blood cells; WBC; White blood cell count; White cell count; Leukocytes; Leucocytes; Leukozyten', { '10*9/L': '26464-8', '10*3/uL': '26464-8' }, { otherCodes: '6690-2 804-5 12227-5 33256-9 49498-9', isCellular: true, printed: 'total count; WCC; Leukocyte count; Leucocyte count' }),
  analyte('Red blood cells; RBC; Red blood cell count; Red cell count; Erythrocytes; Erythrozyten', { '10*12/L': '26453-1', '10*6/uL': '26453-1' }, { otherCodes: '789-8', isCellular: true, isRoutine: true }),
  analyte('Platelets; PLT; Platelet count; Thrombocytes; Thrombozyten', { '10*9/L': '26515-7', '10*3/uL': '26515-7' }, { otherCodes: '777-3 778-1 49497-1 97995-5', isCellular: true, printed: 'count' }),
  analyte('Neutrophils; ANC; Neutrophil count; Absolute neutrophil count', { '10*9/L': '26499-4', '10*3/uL': '26499-4' }, { otherCodes: '751-8 753-4', isCellular: true, printed: 'absolute abs count' }),
  analyte('MCV; Mean corpuscular volume; Mean cell volume', { fL: '30428-7' }, { otherCodes: '787-2', isRoutine: true }),
  analyte('INR; International normalized ratio; International normalised ratio', { '{INR}': '6301-6' }, { otherCodes: '34714-6 46418-0 38875-1' }),
  analyte('APTT; Activated partial thromboplastin time', { s: '14979-9' }, { otherCodes: '3173-2', printed: 'activated; PTT; Partial thromboplastin time' }),
  analyte('Fibrinogen', { 'g/L': '3255-7', 'mg/dL': '3255-7' }, { otherCodes: '30902-1 48664-7 97016-0', printed: 'activity clauss' }),

  // Inflammation and heart
  analyte('CRP; C-reactive protein', { 'mg/L': '1988-5', 'mg/dL': '1988-5' }, { otherCodes: '48421-2 105126-7 106736-2', printed: 'quant quantitative' }),
  analyte('ESR; Erythrocyte sedimentation rate; Sed rate', { 'mm/h': '30341-2' }, { otherCodes: '4537-7', isRoutine: true }),
  analyte('BNP; B-type natriuretic peptide; Brain natriuretic peptide; Natriuretic peptide B', { 'pg/mL': '30934-4', 'ng/L': '30934-4' }, { otherCodes: '42637-9' }),
  analyte('NT-proBNP; NTproBNP; proBNP', { 'pg/mL': '33762-6', 'ng/L': '33762-6' }),
  analyte('Troponin I; TnI; cTnI', { 'ng/mL': '10839-9', 'ng/L': '10839-9' }),
  analyte('Troponin T; TnT; cTnT', { 'ng/mL': '6598-7', 'ng/L': '6598-7' }),
  analyte('High-sensitivity troponin I; hs-TnI; hs-cTnI; hsTnI', { 'ng/L': '89579-7' }),
  analyte('High-sensitivity troponin T; hs-TnT; hs-cTnT; hsTnT', { 'ng/L': '67151-1' }),
  analyte('Creatine kinase; CK; CPK', { 'U/L': '2157-6' }, { printed: 'total; Creatine phosphokinase' }),

  // Hormones, iron, vitamins and drug levels
  analyte('TSH; Thyrotropin; Thyroid stimulating hormone', { 'm[IU]/L': '3016-3' }, { otherCodes: '11579-0 11580-8', isRoutine: true }),
  analyte('Free T4; FT4; Free thyroxine', { 'ng/dL': '3024-7', 'pmol/L': '14920-3' }, { molarMass: 776.87 }),
  analyte('PSA; Prostate specific antigen', { 'ng/mL': '2857-1', 'ug/L': '2857-1' }, { isRoutine: true }),
  analyte('Ferritin', { 'ng/mL': '2276-4', 'ug/L': '2276-4' }, { isRoutine: true }),
  analyte('Iron; Fe; Eisen', { 'ug/dL': '2498-4', 'umol/L': '14798-3' }, { molarMass: 55.845 }),
  analyte('Vitamin B12; B12; Cobalamin', { 'pg/mL': '2132-9', 'pmol/L': '14685-2' }, { molarMass: 1355.4, isRoutine: true }),
  analyte('Vitamin D; 25-OH vitamin D; 25-hydroxyvitamin D', { 'ng/mL': '62292-8', 'nmol/L': '68438-1' }, { molarMass: 400.64, isRoutine: true }),
  analyte('Lithium; Li', { 'mmol/L': '14334-7' }, { valence: 1, molarMass: 6.94, otherCodes: '3719-2' }),
  analyte('Digoxin', { 'ng/mL': '10535-3', 'nmol/L': '14698-5' }, { molarMass: 780.94 }),
  analyte('Phenytoin', { 'mg/L': '3968-5', 'umol/L': '14877-5' }, { molarMass: 252.27, printed: 'total dilantin' }),
  analyte('Carbamazepine', { 'mg/L': '3432-2', 'umol/L': '14639-9' }, { molarMass: 236.27, printed: 'total tegretol' }),
  analyte('Theophylline', { 'mg/L': '4049-3', 'umol/L': '14915-3' }, { molarMass: 180.16 }),
  analyte('Paracetamol; Acetaminophen', { 'mg/L': '3298-7', 'umol/L': '14581-3' }, { molarMass: 151.16, otherCodes: '35595-8 70198-7' }),
  analyte('Salicylate', { 'mg/L': '4024-6', 'mmol/L': '14909-6' }, { molarMass: 138.12, otherCodes: '35597-4 70216-7' }),
];

/**
 * Codes that use an analyte's units and limits, but each keep their own name and trend, because they state a timing,
 * a correction or a kind of blood that changes the value. The selection is model-labelled.
 */
// oxfmt-ignore
export const ANALYTE_VARIANTS: Readonly<Record<string, string>> = {
  '1963-8': '19230-2 19231-0 19232-8 19233-6 69964-5 97544-1', // Standard bicarbonate
  '29265-6': '18281-6 34907-6 47597-0', // Calcium corrected for total protein
  '1995-0': '19072-8 47598-8 53138-4 53139-2 53140-0 57333-7 59472-1 59473-9', // Ionised calcium at pH 7.4
  '3094-0': '11064-3 11065-0', // Urea nitrogen around dialysis
  '1988-5': '30522-7 71426-1', // High-sensitivity CRP
  // Blood gases at the patient's temperature, or in another kind of blood
  '11558-4': '2753-2 19213-8 33254-4 39485-8 39486-6 49701-6 50980-2 97536-7 97537-5',
  '11557-6': '2020-6 34705-4 40620-7',
  '2019-8': '32771-8',
  '2703-7': '19255-9',
  // Glucose around a meal or a dose of glucose
  '2345-7': '1501-6 1504-0 1507-3 1514-9 1518-0 1521-4 1527-1 1530-5 1549-5 10449-7 20436-2 20437-0 20438-8',
  '14749-6': '14753-8 14754-6 14756-1 14757-9 14759-5 14761-1 14764-5 14765-2 14995-5 32319-6 40287-5 51597-3 70208-4',
};
