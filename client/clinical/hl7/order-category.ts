/** Decides whether an order is a laboratory test, imaging, a procedure or a set of vital signs. Many senders omit OBR-24. */
import { signCodeByName } from '../laboratory/known-tests.ts';
import { codeKey, type SenderHabits } from '../screening/local-codes.ts';
import { loincCodesOf } from '../codes/standard-codes.ts';
import { LOINC, VITAL_SIGN_CODES, GLUCOSE } from '../codes/vital-sign-codes.ts';
import { measuredSignOf } from '../codes/units.ts';
import { concept, conceptText } from './datatypes.ts';
import type { OrderGroup } from './order-groups.ts';
import type { Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

export type OrderCategory = NonNullable<SenderHabits['category']>;

/** The imaging codes of HL7 table 0074, plus the DICOM modality codes that radiology systems send instead. */
const IMAGING_SECTIONS = new Set(
  'RAD RX CT NMR NMS CUS OUS RUS VUS XRC CR DX MG MR MRI NM US XA XR'.split(' '),
);
/** `LAB` is left out, because it may be a sender's default for every order. */
const LABORATORY_SECTIONS = new Set('BG BLB CH CP HM IMM MB MCB MYC SP SR TX VR'.split(' '));
const PROCEDURE_SECTIONS = new Set('AU CTH EC EN PF'.split(' '));
/**
 * Matches the names of imaging orders, but not `CT/NG` (a chlamydia test) or `CRP US` (an ultrasensitive CRP
 * test).
 */
const IMAGING_NAME =
  /^(?!.*\b(?:NG(?! [Tt](?:ube|UBE))|GC|PCR|NAAT?|DNA|RNA)\b)(?:(?:CT|MRI?|MRT|US|XR|CXR|PET|NM)(?:$| )|.*\b(?:CT|MRI)$)/;
const IMAGING_WORD =
  /x-?ray|radio(?:log|graph)|r[öo]e?ntgen|ultrasound|sonogra|tomogra|mammogra|echocardio|imag(?:ing|erie)|\b(?:chest|abdomen|spine)\b.*\bviews?\b/i;
const PROCEDURE_WORD =
  /\b(?:E[CK]G|EEG)\b|ele[ck]tro[ck]ardio|(?:endo|colono|gastro|broncho)s[ck]op|spirometr/i;

export const specimenOf = ({ obr, spm }: OrderGroup): string =>
  spm ? conceptText(spm.field(4)) : obr.field(15).at(1, 2) || obr.field(15).at(1, 1);

/** Whether a result has an IEEE 11073-10101 code, as bedside devices send. */
const isDeviceCode = (obx: Segment): boolean =>
  [obx.at(3, 3), obx.at(3, 6)].some((system) => system.toUpperCase() === 'MDC');

/** Whether a segment only describes a component of a device. */
export const isDevicePart = (obx: Segment): boolean => isDeviceCode(obx) && obx.at(2) + obx.raw(5) === '';

/**
 * Recognises a vital sign by a standard code, the institution's mapping or an exact name. Glucose counts only
 * with a meter's code.
 */
export function isVitalSign(obx: Segment, { facility, localCodes }: SenderContext): boolean {
  const mapped = localCodes?.codes.get(codeKey({ facility }, obx.at(3)))?.loinc;
  const code = mapped ? { coding: [{ system: LOINC, code: mapped }] } : concept(obx.field(3), facility);
  const codes = loincCodesOf(code);
  if (codes.length === 0) return signCodeByName(conceptText(obx.field(3))) !== undefined;
  return codes.some((one) => VITAL_SIGN_CODES.has(one) || (measuredSignOf(one) ?? GLUCOSE) !== GLUCOSE);
}

export function orderCategory(group: OrderGroup, context: SenderContext): OrderCategory {
  const { obr, results } = group;
  const section = obr.at(24).toUpperCase();
  if (context.habits?.category !== undefined) return context.habits.category;
  if (IMAGING_SECTIONS.has(section)) return 'imaging';
  if (PROCEDURE_SECTIONS.has(section)) return 'procedure';
  const measured = results.map(({ obx }) => obx);
  if (measured.some(isDeviceCode) && specimenOf(group) === '') return 'vital-signs';
  if (group.spm !== undefined) return 'laboratory';
  const name = conceptText(obr.field(4)).slice(0, 256);
  // CT also stands for "count". A scan may quote a concentration, but only beside its text.
  const isCount =
    measured.some((obx) => /\/(?:[munµμ]?l|mcl|mm3|cumm)\b/i.test(obx.raw(6))) &&
    measured.every((obx) => obx.raw(6) !== '' || obx.at(2) === 'NM');
  const isImaging =
    (IMAGING_NAME.test(name) && !LABORATORY_SECTIONS.has(section) && !isCount) ||
    IMAGING_WORD.test(`${name} ${section}`) ||
    /^(?:RIS|PACS|RAD|RADIOLOGY)$/i.test(context.application);
  // An ultrasound-guided biopsy is reported by pathology, so it does not count as imaging.
  if (isImaging && !/biops|histo|cyto|aspirat/i.test(name)) return 'imaging';
  if (specimenOf(group) !== '') return 'laboratory';
  if (PROCEDURE_WORD.test(name) && section === '') return 'procedure';
  const signs = measured.filter((obx) => isVitalSign(obx, context));
  const isMonitoring = /vital(?!it)|monitoring of patient|early warning|\bNEWS2?\b/i.test(name);
  return isMonitoring || (signs.length > 0 && signs.length === measured.length)
    ? 'vital-signs'
    : 'laboratory';
}
