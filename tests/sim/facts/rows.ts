/** What a place shows of one entry, reduced to what a reader would take from it. */
import { inUnit, type Topic, type Unit } from './topics.ts';
import { printedValue, type Wording } from './wording.ts';
import type { Json } from './writers/fhir.ts';

export interface Row {
  /** The name and the value in English, without dates. */
  readonly text: string;
  /** `void` is struck out, replaced, cancelled or ruled out. `other` is said to be somebody else's. */
  readonly state: 'current' | 'ended' | 'void' | 'other';
  /** When it happened: a day, or a time with its offset. Absent if the place does not say. */
  readonly date?: string | undefined;
  /** Absent if the place has no marks. */
  readonly flags?: readonly string[] | undefined;
  /** Whether it says that the value was not checked, or not compared with a range. Absent if it has no room to. */
  readonly isDoubted?: boolean | undefined;
  /** The reference range, in the value's unit. An open side is infinite. Null if there is room for one, but none. */
  readonly range?: readonly [number, number] | null | undefined;
  /** Absent if it names no author. */
  readonly isByPatient?: boolean | undefined;
  /** Everything that it says beside the value, if it shows the entry in full. */
  readonly remarks?: string | undefined;
  /** In the inbox: whether it is among the marked results, which come first. */
  readonly isMarked?: boolean;
  /** The part of the place that it is in. */
  readonly list?: string;
}

/** Each way to read a printed number. */
function readings(printed: string): number[] {
  const plain = printed.replaceAll(/\s/g, '');
  return [plain.replaceAll(',', ''), plain.replaceAll('.', '').replace(',', '.')]
    .filter((_, i) => (i === 0 ? !/,(?!\d{3}(\D|$))/.test(plain) : plain.includes(',')))
    .map(Number);
}

/** How the pages print units that no sender here does. */
const SHOWN_UNITS: Record<string, string[]> = {
  '/min': ['beats/minute', 'breaths/minute'],
  '10*9/L': ['× 10⁹/L', '×10⁹/L', '10⁹/L'],
  '10*3/uL': ['10³/µL', '×10³/µL'],
};

const comparable = (unit: string): string =>
  unit
    .toLowerCase()
    .replaceAll(/[µμ]/g, 'u')
    .replaceAll(/[\s[\]{}]/g, '');

function unitAt(text: string, { units }: Topic): Unit | undefined {
  const forms = units!.flatMap((unit) =>
    [unit.ucum, ...unit.printed, ...(SHOWN_UNITS[unit.ucum] ?? [])].map((form) => ({
      unit,
      form: comparable(form),
    })),
  );
  return forms
    .toSorted((a, b) => b.form.length - a.form.length)
    .find(({ form }) => comparable(text).startsWith(form))?.unit;
}

const SIGNS: Record<string, string> = { '≤': '<=', '≥': '>=', below: '<', above: '>' };
const NUMBER =
  /(?<![\w.,*^/]|\d[ -])([<>≤≥]=? ?|above |below )?(\d{1,3}(?:\s\d{3})+(?:,\d+)?(?![\d*^])|\d[\d.,]*\d|\d|\.\d+)/g;

/** HL7 sends the two pressures as two results, which some places show apart. */
export const isDiastolic = (text: string): boolean => /diastolic/i.test(text) && !/systolic/i.test(text);

function showsPressure(text: string, value: string): boolean {
  const numbers = (text.match(/\d+(\.\d+)?/g) ?? []).map(Number);
  const [systolic, diastolic] = value
    .split('/')
    .map((half) => numbers.findIndex((number) => Math.abs(number - Number(half)) < 0.1));
  if (isDiastolic(text)) return diastolic! >= 0;
  if (/systolic/i.test(text) && !/diastolic/i.test(text)) return systolic! >= 0;
  const isReversed = text.search(/diastolic/i) < text.search(/systolic/i);
  return systolic! >= 0 && diastolic! >= 0 && systolic! > diastolic! === isReversed;
}

function showsNumber({ text, list }: Row, wording: Wording): boolean {
  const { topic, scale, value, comparator = '' } = wording;
  const sent = (Number.parseFloat(value) - (scale!.offset ?? 0)) / scale!.factor;
  if (value.includes('/')) return showsPressure(text, value);
  return [...text.matchAll(NUMBER)].some(({ 0: whole, 1: sign = '', 2: digits = '', index }) => {
    const bound = SIGNS[sign.trim()] ?? sign.trim();
    // Plots and words cannot say "or equal".
    if (bound !== (list === 'plot' || /\w/.test(sign) ? comparator.slice(0, 1) : comparator)) return false;
    const rest = text.slice(index + whole.length);
    // A range's lower bound is no value.
    if (/^-\d/.test(rest)) return false;
    const unit = unitAt(rest.replace(/^\*/, ''), topic);
    // A number may lack its unit only if it was sent without one, or has none.
    const mayLackUnit =
      !wording.unit ||
      wording.valueText !== undefined ||
      scale!.ucum.startsWith('{') ||
      wording.doubts.has('unit');
    if (!unit && !mayLackUnit) return false;
    if (
      (unit ?? scale) === scale &&
      comparator + digits === printedValue({ ...wording, valueText: undefined as never })
    )
      return true;
    const expected = inUnit(sent, unit ?? scale!);
    const rounding = unit && unit !== scale ? Math.abs(expected) * 0.002 + 0.51 * 10 ** -unit.decimals : 1e-6;
    return readings(digits).some((number) => Math.abs(number - expected) <= rounding);
  });
}

const includes = (text: string, words: string): boolean =>
  new RegExp(`(?<![\\w.])${words.replaceAll('.', '\\.')}\\b`, 'i').test(text);

/** Whether the row names the topic and has this version's value. A condition has no value. */
export function shows(row: Row, wording: Wording): boolean {
  const { text } = row;
  const { topic, scale, value } = wording;
  if (!topic.pattern.test(text)) return false;
  return scale ? showsNumber(row, wording) : topic.kind === 'condition' || includes(text, value);
}

/** Whether the row has any value of the topic, or only names it, as a title does. */
export const hasValue = ({ text }: Row, topic: Topic): boolean =>
  topic.units
    ? /[:\s][<>≤≥]?=?\.?\d/.test(text.replace(topic.pattern, ''))
    : topic.values.some((value) => includes(text, value));

// FHIR resources, as another program would read them

const UNREAD = new Set([
  'meta',
  'extension',
  'referenceRange',
  'interpretation',
  'category',
  'result',
  'subject',
  'patient',
  'specimen',
  'contained',
  'clinicalStatus',
  'verificationStatus',
  'performer',
  'device',
  'identifier',
]);

const TEXTS = new Set(['text', 'display', 'title', 'description', 'conclusion', 'contentString']);

function wordsOf(element: Json, name: string, resolve: (reference: string) => Json): string[] {
  if (typeof element === 'string')
    return name === 'valueString' ? [`: ${element}`] : TEXTS.has(name) ? [element] : [];
  if (Array.isArray(element)) return element.flatMap((one) => wordsOf(one, name, resolve));
  if (typeof element !== 'object' || element === null || UNREAD.has(name)) return [];
  if (name === 'valueQuantity' || name === 'doseQuantity')
    return [
      `: ${element.comparator ?? ''}${element.value?.rawJSON ?? element.value} ${element.unit ?? element.code ?? ''};`,
    ];
  if (name === 'valueSampledData')
    return [
      `: ${Number((element.origin.value + Number(element.data) * (element.factor ?? 1)).toFixed(6))} ${element.origin.code};`,
    ];
  if (name === 'medicationReference') return wordsOf(resolve(element.reference)?.code, 'code', resolve);
  if (/^text\/(plain|html)/.test(element.contentType ?? '')) {
    const data = element.data ?? resolve(element.url)?.data ?? '';
    return [element.title ?? '', Buffer.from(data, 'base64').toString()];
  }
  return Object.entries(element).flatMap(([key, value]) => wordsOf(value, key, resolve));
}

function stateOf(resource: Json): Row['state'] {
  const statuses = JSON.stringify([resource.status, resource.clinicalStatus, resource.verificationStatus]);
  const isDrug = resource.resourceType.startsWith('Medication');
  if (
    resource.doNotPerform ||
    /entered-in-error|refuted|superseded|not-taken/.test(statuses) ||
    (!isDrug && statuses.includes('cancelled'))
  )
    return 'void';
  // A summary quotes its alerts in a document.
  if (resource.description?.includes('Do not give')) return 'void';
  if (resource.focus || resource.resourceType === 'FamilyMemberHistory') return 'other';
  return /stopped|resolved|inactive/.test(statuses) || (isDrug && /completed|cancelled/.test(statuses))
    ? 'ended'
    : 'current';
}

const numberOf = (quantity: Json, absent: number): number =>
  Number(quantity?.value?.rawJSON ?? quantity?.value ?? absent);

const STATEMENTS =
  /^(Observation|DiagnosticReport|DocumentReference|Communication|AllergyIntolerance|Medication\w+|Condition|FamilyMemberHistory)$/;

/** @param all the resources that references may lead to, each with its `fullUrl` if it has one */
export function resourceRows(resources: readonly Json[], all: readonly Json[] = resources): Row[] {
  return resources
    .filter((resource) => STATEMENTS.test(resource?.resourceType ?? ''))
    .flatMap((resource) => {
      const contained: Json[] = resource.contained ?? [];
      const resolve = (reference = ''): Json =>
        contained.find(({ id }) => `#${id}` === reference) ??
        all.find(
          (one) => one && (one.fullUrl === reference || reference.endsWith(`${one.resourceType}/${one.id}`)),
        );
      // An impression takes its name from its report.
      const report =
        resource.code?.text === 'Impression' &&
        all.find((one) => one?.result?.some(({ reference }: Json) => resolve(reference) === resource));
      const state = stateOf(resource);
      const inner = resourceRows(contained).map((row) => (state === 'current' ? row : { ...row, state }));
      const [{ low, high } = {} as Json, other] = resource.referenceRange ?? [];
      const range =
        (low ?? high) && !other ? ([numberOf(low, -Infinity), numberOf(high, Infinity)] as const) : undefined;
      const date =
        resource.effectiveDateTime ??
        resource.effectiveInstant ??
        resource.effectivePeriod?.start ??
        resource.context?.period?.start ??
        resource.date ??
        resource.sent;
      return [
        {
          text: wordsOf([report?.code, resource], '', resolve).join(' '),
          state,
          date,
          range,
          remarks: JSON.stringify(resource),
        },
        ...inner,
      ];
    });
}
