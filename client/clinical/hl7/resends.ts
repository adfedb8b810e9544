/** Keeps a message that repeats what its sender said before from undoing a correction or an erasure. */
import { isOriginal, originalBytes } from '../codes/hl7-names.ts';
import { contentDigest, differingElements, type ClinicianEdit } from '../identity/source-version.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { isEqual, type ChartDraft } from './chart-draft.ts';
import { contentOf } from './message-content.ts';
import type { PatientMessage } from './message.ts';
import { rankOfUnit } from './observation-value.ts';
import { isWithdrawn, revisionOf } from './revision.ts';

/**
 * Takes back those of a message's changes that would undo somebody's decision.
 * @param reports the keys of the message's reports and documents
 * @returns whether the message is a resend that adds nothing, so that its original need not be stored again
 */
export function keepDecisions(
  draft: ChartDraft,
  message: PatientMessage,
  reports: readonly string[],
): boolean {
  // Allergies have their own rule, in `applyAllergy`.
  const changes = [...draft.changes].filter(([, { resourceType }]) => resourceType !== 'AllergyIntolerance');
  const edits = new Map(changes.map(([key]) => [key, draft.editOf(key)]));
  const isSameRevision = reports.length > 0 && reports.every((key) => keepsRevision(draft, key));
  const repetition =
    isSameRevision || [...edits.values()].some(Boolean) ? repetitionOf(draft, message, reports) : undefined;
  const isResend = repetition === 'resend';
  const listed = new Set(reports.flatMap((key) => referencesOf(draft.before(key)?.['result'])));
  const erased = changes.filter(([key]) => listed.has(key) && draft.before(key) === undefined);
  for (const [key, next] of changes) {
    const [stored, edit] = [draft.before(key), edits.get(key)];
    // A repair may split a result in two.
    const isErased = stored === undefined && erased.some(([, { code }]) => isEqual(code, next['code']));
    // The same ADT message can be news again, as when a patient returns to her bed.
    if (isResend && message.type === 'ADT' && stored && edit?.elements)
      draft.put({ ...next, ...pick(stored, edit.elements) });
    else if (isResend && (edit || isErased || (draft.isImport && key !== draft.subject)))
      draft.changes.delete(key);
    else if (stored && edit && next.resourceType === 'Observation')
      draft.put(withEdit(next, stored, edit, repetition === 'earlier'));
  }
  if (!isResend || message.type === 'ADT') return false;
  const isRepaired = [...draft.changes].some(
    ([key, next]) =>
      key !== draft.subject && !(reports.includes(key) && hasSameFiles(next, draft.before(key))),
  );
  if (!isRepaired) for (const key of reports) draft.changes.delete(key);
  return !isRepaired;
}

const pick = (resource: Resource, names: readonly string[]): JsonObject =>
  Object.fromEntries(names.map((name) => [name, resource[name]]));

const referencesOf = (list: unknown): string[] =>
  objectsOf(list).flatMap(({ reference }) => textOf(reference) ?? []);

const hasSameFiles = (a: Resource, b: Resource | undefined): boolean =>
  b !== undefined && ['presentedForm', 'content'].every((name) => isEqual(a[name], b[name]));

/** A cheap sign of a resend, which saves opening the originals for an ordinary update. */
function keepsRevision(draft: ChartDraft, key: string): boolean {
  const [before, after] = [revisionOf(draft.before(key)), revisionOf(draft.get(key))];
  // A document's time of issue may be that of its message.
  const isSameIssue = key.startsWith('DocumentReference/') || before?.issued === after?.issued;
  return before !== undefined && before.status === after?.status && isSameIssue;
}

/**
 * Whether this message has come before. It is only `earlier` if it would replace a later one, because a sender may go back
 * to an earlier value.
 */
function repetitionOf(
  draft: ChartDraft,
  message: PatientMessage,
  reports: readonly string[],
): 'resend' | 'earlier' | undefined {
  const originals = draft.stored('DocumentReference').filter(isOriginal);
  const content = contentOf(message.original);
  const about = (key: string): Resource[] =>
    originals.filter((one) => referencesOf(at(one, 'context', 'related')).includes(key));
  const twins = (reports[0] === undefined ? originals : about(reports[0])).filter(
    (one) => contentOf(originalBytes(one)) === content,
  );
  if (twins.length === 0) return undefined;
  const timeOf = ({ date }: Resource): number => Date.parse(textOf(date) ?? '') || 0;
  const lastMs = Math.max(...twins.map(timeOf));
  const isLast = (key: string): boolean =>
    about(key).every((one) => twins.includes(one) || timeOf(one) < lastMs);
  const isOutdated = (key: string): boolean =>
    (revisionOf(draft.get(key))?.sent ?? message.sent) !== message.sent;
  return reports.every((key) => isLast(key) || isOutdated(key)) ? 'resend' : 'earlier';
}

/**
 * While the sender's value stays the same, a result keeps the clinician's version of each element that the sender has
 * not changed. A new value or a withdrawal replaces it.
 * @param isReplayed whether the message has come before, so that even a superseded value is nothing new
 */
function withEdit(next: Resource, stored: Resource, edit: ClinicianEdit, isReplayed: boolean): Resource {
  const { earlier } = edit;
  const isSent = (one: Resource): boolean => one === earlier[0] || edit.sent.includes(contentDigest(one));
  const lastChange = earlier.findLastIndex(
    (one, i) => isSent(one) && !repeatsValue(one, earlier[i - 1] ?? one),
  );
  const sent = earlier.findLast(
    (one, i) => (isReplayed || i >= lastChange) && isSent(one) && repeatsValue(next, one),
  );
  if (sent === undefined || isWithdrawn(next['status'])) return next;
  const changed = differingElements(next, sent);
  const isKept = (name: string): boolean => name.startsWith('value') || !changed.includes(name);
  const merged = { ...next, ...pick(stored, (edit.elements ?? []).filter(isKept)) };
  const isUnfinished = stored['status'] === 'registered' || stored['status'] === 'preliminary';
  const status = isUnfinished ? next['status'] : stored['status'];
  return isEqual({ ...merged, status, issued: stored['issued'] }, stored) ? stored : { ...merged, status };
}

/** Earlier releases did not read every unit. */
function repeatsValue(next: Resource, sent: Resource): boolean {
  const [unit, sentUnit] = [next, sent].map((one) => textOf(at(one, 'valueQuantity', 'unit')));
  const wasUnread = sentUnit === undefined || rankOfUnit(sentUnit) < rankOfUnit(unit ?? sentUnit);
  const parts = ['value', 'comparator', ...(wasUnread ? [] : ['unit'])];
  return (
    parts.every((name) => isEqual(at(next, 'valueQuantity', name), at(sent, 'valueQuantity', name))) &&
    ['valueString', 'valueCodeableConcept'].every((name) => isEqual(next[name], sent[name]))
  );
}
