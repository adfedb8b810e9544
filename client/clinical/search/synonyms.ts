import { ALERT_KEYWORD } from '../screening/urgent-findings.ts';
import { wordsOf } from '../wording/tokenizer.ts';
import { BLOOD_PRESSURE_PANEL, MEASURED, SYSTOLIC } from '../codes/vital-sign-codes.ts';
import { anyValueKeywords } from './numeric-buckets.ts';

const DEVICES = 'device devices implant implants جهاز أجهزة';
const MEDICINES = 'medication medications medicine medicines drug drugs دواء أدوية';
const PRESCRIPTIONS = `prescription prescriptions prescribed وصفة وصفات ${MEDICINES}`;

/** Words that people use to find all records of a kind, although the records do not contain them. */
const WORDS: Readonly<Record<string, string>> = {
  AllergyIntolerance: 'allergy allergies حساسية الحساسية',
  Appointment: 'appointment appointments موعد مواعيد',
  CarePlan: 'careplan careplans plan plans',
  Claim: 'claim claims bill bills billing invoice invoices فاتورة فواتير',
  Communication: 'message messages رسالة رسائل',
  Condition: 'condition conditions diagnosis diagnoses problem problems تشخيص',
  Device: DEVICES,
  DeviceUseStatement: DEVICES,
  DiagnosticReport: 'report reports finding findings تقرير تقارير',
  DocumentReference: 'document documents letter letters وثيقة وثائق مستند مستندات',
  Encounter: 'visit visits encounter encounters زيارة زيارات',
  ExplanationOfBenefit: 'benefit benefits bill bills billing invoice invoices فاتورة فواتير',
  Goal: 'goal goals هدف أهداف',
  ImagingStudy: 'image images imaging scan scans أشعة صورة صور',
  Immunization:
    'immunization immunizations immunisation immunisations vaccination vaccinations vaccine vaccines تطعيم تطعيمات لقاح لقاحات',
  Media: 'image images photo photos picture pictures صورة صور',
  MedicationAdministration: MEDICINES,
  MedicationDispense: MEDICINES,
  MedicationOrder: PRESCRIPTIONS,
  MedicationRequest: PRESCRIPTIONS,
  MedicationStatement: MEDICINES,
  Observation: 'observation observations measurement measurements result results قياس قياسات نتيجة نتائج',
  Organization: 'organization organizations organisation organisations hospital hospitals مستشفى',
  Practitioner: 'practitioner practitioners doctor doctors طبيب أطباء',
  Procedure: 'procedure procedures operation operations surgery surgeries عملية عمليات إجراء إجراءات',
};

/** Words that find all values with a flag. */
const FLAGS = {
  abnormal: 'abnormal',
  critical: 'critical urgent panic حرج حرجة عاجل',
  high: 'high elevated raised مرتفع مرتفعة',
  'above-therapeutic': 'high elevated raised مرتفع مرتفعة',
  'below-therapeutic': 'low منخفض منخفضة',
  low: 'low منخفض منخفضة',
};

/** A sign's words find its values under whichever code they were written. */
const SIGNS = MEASURED.flatMap((sign) => {
  const { code } = sign === SYSTOLIC ? BLOOD_PRESSURE_PANEL : sign;
  const keywords = [`loinc:${code}`, ...anyValueKeywords(sign)];
  return wordsOf(sign.words ?? '').flatMap((word) => keywords.map((keyword) => ({ word, keyword })));
});

const meanings = (label: string, table: Readonly<Record<string, string>>) =>
  Object.entries(table).flatMap(([name, words]) =>
    wordsOf(words).map((word) => ({ word, keyword: `${label}:${name.toLowerCase()}` })),
  );

/**
 * Flag keywords use the default limits, so alerts are searched too, to find values that are urgent only under
 * the patient's own limits.
 */
const ALERTS = wordsOf(`${FLAGS.critical} ${FLAGS.abnormal}`).map((word) => ({
  word,
  keyword: ALERT_KEYWORD,
}));

const KINDS = Map.groupBy(
  [...meanings('type', WORDS), ...meanings('flag', FLAGS), ...ALERTS, ...SIGNS],
  ({ word }) => word,
);

/** Keywords of the kinds, flags and measures that a word means; empty for most words. */
export const synonymKeywords = (word: string): string[] =>
  (KINDS.get(word) ?? []).map(({ keyword }) => keyword);
