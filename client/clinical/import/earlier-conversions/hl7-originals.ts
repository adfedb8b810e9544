import { utf8 } from '#crypto';
import { categoryOf } from '../../category.ts';
import { clinicalMonthOf } from '../../clinical-month.ts';
import { HL7_ORIGINAL_SYSTEM, isOriginal, originalText } from '../../codes/hl7-names.ts';
import { applyMessage, CONVERSION, originalKey } from '../../hl7/apply-message.ts';
import { DAMAGED_FILE_PROBLEM } from '../../hl7/attachments.ts';
import { ChartDraft, Hl7Conflict, keyOf } from '../../hl7/chart-draft.ts';
import { compact, derivedId } from '../../hl7/datatypes.ts';
import { Hl7Error } from '../../hl7/hl7-error.ts';
import { parseMessage, type Hl7Settings, type PatientMessage } from '../../hl7/message.ts';
import type { Order } from '../../hl7/orders.ts';
import type { StoredForm } from '../../identity/origin.ts';
import { at, objectsOf, type Resource } from '../../resource.ts';

/** An original as each release imports it. Release 0.3.0 did not mark it, and both 0.3.0 and 0.4.0 knew fewer vital signs. */
export function storedFormsOf(original: Resource, orders: readonly Order[]): StoredForm[] {
  const extension = objectsOf(original['extension']).filter(({ url }) => url !== CONVERSION.url);
  const categories = earlierCategoriesOf(original).map((code) => [
    { coding: [{ system: HL7_ORIGINAL_SYSTEM, code }] },
  ]);
  return [original, compact({ ...original, extension })]
    .flatMap((form): Resource[] => [form, ...categories.map((category) => ({ ...form, category }))])
    .flatMap((form) => [form, ...withoutFlaggedResults(form)])
    .flatMap((form) => [form, ...withOwnReports(form, orders)])
    .flatMap((form) => [form, ...withMergedSpecimens(form, orders)])
    .flatMap((form) => [form, ...withoutWithdrawal(form)])
    .flatMap((form) => descriptionsOf(form).map((description) => formOf({ ...form, description })));
}

/** The original that releases up to 0.10.0 made of a message with a time of 2400, or with a fraction that lacks its point. */
export function formsWithStrictTimes(
  { original: bytes, problems }: PatientMessage,
  settings: Hl7Settings,
  { subject, chart }: { subject: string; chart: ReadonlyMap<string, Resource> },
): StoredForm[] {
  if (!/\d{8}24|\d{15}|[T ]24:/.test(new TextDecoder().decode(bytes))) return [];
  try {
    const [message] = parseMessage(bytes, { ...settings, hasStrictTimes: true });
    if (message === undefined || message.problems.length === problems.length) return [];
    const draft = new ChartDraft(subject, chart);
    draft.isImport = true;
    applyMessage(draft, message);
    const original = draft.get(originalKey(draft, message));
    return original ? storedFormsOf(original, message.orders) : [];
  } catch (error) {
    // Those releases refused it too.
    if (error instanceof Hl7Error || error instanceof Hl7Conflict) return [];
    throw error;
  }
}

/**
 * The form of each report, by the keys of its results and originals. A report does not depend on the control id, or on
 * how a release read its values, so it shows that a resent message was erased.
 */
export function reportFormsOf(resources: readonly Resource[]): Map<string, StoredForm[]> {
  const keysIn = (list: unknown): string[] => objectsOf(list).map(({ reference }) => String(reference));
  const reports = new Map<string, StoredForm>();
  const forms = new Map<string, StoredForm[]>();
  for (const report of resources.filter(({ resourceType }) => resourceType === 'DiagnosticReport')) {
    const form = formOf(report);
    reports.set(keyOf(report), form);
    for (const key of keysIn(report['result'])) forms.set(key, [form]);
  }
  for (const original of resources.filter(isOriginal))
    forms.set(
      keyOf(original),
      keysIn(at(original, 'context', 'related')).flatMap((key) => reports.get(key) ?? []),
    );
  return forms;
}

const formOf = (resource: Resource): StoredForm => ({
  resource: utf8(JSON.stringify(resource)),
  category: categoryOf(resource),
  month: clinicalMonthOf(resource),
});

/** Releases up to 0.6.0 found no report by its container, and made a new one. */
function withOwnReports(original: Resource, orders: readonly Order[]): Resource[] {
  if (orders.every(({ container }) => container === undefined)) return [];
  const [context] = objectsOf(original['context']);
  const ids = orders.map(({ key, collected }) =>
    derivedId(at(original, 'subject', 'reference'), key, collected === undefined || Date.parse(collected)),
  );
  const related = [...new Set(ids)].map((id) => ({ reference: `DiagnosticReport/${id}` }));
  return [{ ...original, context: { ...context, related } }];
}

/** Releases up to 0.6.0 could merge neighbouring specimens of one order into a stored report. */
function withMergedSpecimens(original: Resource, orders: readonly Order[]): Resource[] {
  if (!orders.some((a) => orders.some((b) => a.key === b.key && a.collected !== b.collected))) return [];
  const [context] = objectsOf(original['context']);
  const related = objectsOf(context?.['related']);
  return [...related.keys()]
    .slice(-5)
    .flatMap((from) => related.slice(from).map((_, i) => related.toSpliced(from, i + 1)))
    .map((some) => ({ ...original, context: { ...context, related: some } }));
}

/** Releases up to 0.6.0 missed some withdrawals in ADT and MDM messages. */
const withoutWithdrawal = (original: Resource): Resource[] =>
  original['status'] === 'entered-in-error' && /^(?:ADT|MDM)/.test(String(original['description']))
    ? [{ ...original, status: 'current' }]
    : [];

/** Releases up to 0.6.0 knew only HH, LL and AA in an ADT or MDM message, so they may have lacked one report or all. */
function withoutFlaggedResults(original: Resource): Resource[] {
  const [start = '', ...problems] = String(original['description']).split('. Problems: ');
  const related = objectsOf(at(original, 'context', 'related'));
  const documents = related.filter(({ reference }) => String(reference).startsWith('DocumentReference/'));
  if (!/^(?:ADT|MDM)/.test(start) || documents.length === related.length) return [];
  const mayCorrect = start.startsWith('MDM') || start.endsWith(' OBX');
  if (!mayCorrect && !/^OBX(?:\|[^|\r\n]*){7}\|(?!(?:[NHLA]|HH|LL|AA)?\|)/m.test(originalText(original)))
    return [];
  const omitted = start.includes('. Not added') ? ', OBX' : '. Not added to the record: OBX';
  const coding = [{ system: HL7_ORIGINAL_SYSTEM, code: 'partly-converted' }];
  const partial = start.startsWith('ADT') &&
    !start.endsWith(' OBX') && {
      type: { coding, text: at(original, 'type', 'text') },
      description: [start + omitted, ...problems].join('. Problems: '),
    };
  const [context] = objectsOf(original['context']);
  return [documents, related, ...related.map((_, i) => related.toSpliced(i, 1)).slice(-8)].map((some) =>
    compact({ ...original, ...partial, context: { ...context, related: some } }),
  );
}

/** Releases up to 0.6.0 also misjudged some orders by a part of their name. */
function earlierCategoriesOf(original: Resource): string[] {
  const category = categoryOf(original);
  const orders =
    originalText(original)
      .match(/^OBR.*/gm)
      ?.join('\n') ?? '';
  if (category === 'vital-signs' || (category === 'imaging' && /\bNG\b/.test(orders))) return ['laboratory'];
  if (category !== 'laboratory') return [];
  if (/vitalit/i.test(orders)) return ['vital-signs'];
  return /\b(?:CT|MR[IT]?|US|C?XR|PET|NM)\b/.test(orders) ? ['imaging'] : [];
}

/** Releases up to 0.6.0 split some files wrongly, so they may have judged differently whether one is damaged. */
function descriptionsOf(original: Resource): string[] {
  const description = String(original['description']);
  if (!/^OBX\W\d*\WED\W|JVBERi0/m.test(originalText(original))) return [description];
  const [start = '', listed] = description.split('. Problems: ');
  const others = listed?.split('; ').filter((one) => one !== DAMAGED_FILE_PROBLEM) ?? [];
  const lists = [others, ...[...others, ''].map((_, i) => others.toSpliced(i, 0, DAMAGED_FILE_PROBLEM))];
  const earlier = lists.map((list) => (list.length === 0 ? start : `${start}. Problems: ${list.join('; ')}`));
  return [...new Set([description, ...earlier])];
}
