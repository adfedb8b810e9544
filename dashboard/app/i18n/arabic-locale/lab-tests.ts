/** Translations of analytes, which form the first part of a LOINC name. */
const ANALYTES = new Map(
  Object.entries({
    'ABO and Rh group': 'فصيلة الدم والعامل الريسوسي',
    'ABO group': 'فصيلة الدم',
    'Alanine aminotransferase': 'ناقلة أمين الألانين',
    Albumin: 'الألبومين',
    'Alkaline phosphatase': 'الفوسفاتاز القلوية',
    'Aspartate aminotransferase': 'ناقلة أمين الأسبارتات',
    'Bilirubin.total': 'البيليروبين الكلي',
    'C reactive protein': 'البروتين المتفاعل سي',
    Calcium: 'الكالسيوم',
    Chloride: 'الكلوريد',
    Cholesterol: 'الكوليسترول',
    'Cholesterol in HDL': 'كوليسترول البروتين الدهني مرتفع الكثافة',
    'Cholesterol in LDL': 'كوليسترول البروتين الدهني منخفض الكثافة',
    Creatinine: 'الكرياتينين',
    Erythrocytes: 'كريات الدم الحمراء',
    Ferritin: 'الفيريتين',
    Glucose: 'الغلوكوز',
    Hematocrit: 'الهيماتوكريت',
    Hemoglobin: 'الهيموغلوبين',
    'Hemoglobin A1c/Hemoglobin.total': 'الهيموغلوبين السكري',
    Leukocytes: 'كريات الدم البيضاء',
    'Natriuretic peptide B': 'الببتيد المدر للصوديوم من النوع ب',
    Platelets: 'الصفائح الدموية',
    Potassium: 'البوتاسيوم',
    Protein: 'البروتين',
    Sodium: 'الصوديوم',
    Thyrotropin: 'الهرمون المنبه للغدة الدرقية',
    Triglyceride: 'الدهون الثلاثية',
    Urate: 'حمض اليوريك',
    'Urea nitrogen': 'نيتروجين اليوريا',
  }),
);

/** Specimens and methods. */
const SPECIMENS = new Map(
  Object.entries({
    Blood: 'الدم',
    'Blood by Automated count': 'الدم بالعد الآلي',
    'Capillary blood': 'الدم الشعيري',
    'Serum or Plasma': 'المصل أو البلازما',
    Urine: 'البول',
  }),
);

/**
 * Translates a LOINC name such as `Creatinine [Mass/volume] in Serum or Plasma`. The bracketed part is
 * dropped, since the unit says the same. Undefined unless the whole name is known.
 */
export function arabicLabTestName(written: string): string | undefined {
  const at = written.lastIndexOf(' in ');
  const specimen = at < 0 ? undefined : SPECIMENS.get(written.slice(at + ' in '.length));
  if (specimen === undefined) return undefined;
  const analyte = ANALYTES.get(written.slice(0, at).replace(/ \[[^[\]]+\]$/, ''));
  return analyte === undefined ? undefined : `${analyte} في ${specimen}`;
}
