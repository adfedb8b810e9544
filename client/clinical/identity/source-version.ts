/**
 * Decides whether a source's version of an allergy, medicine or condition would undo a clinician's change. Imports, the
 * FHIR server, the HL7 feed and pulls all ask `judgeArrival`. They differ only in what they do with a conflict.
 */
import { conceptCodes } from '../datatypes/codeable-concept.ts';
import { at, isObject, textOf, type Resource } from '../resource.ts';
import { digest64, digestHex } from './digest-set.ts';

/** A clinician's change that is still part of an entry. */
export interface ClinicianEdit {
  readonly current: Resource;
  /** The elements that were changed. If they are unknown, every element counts. */
  readonly elements: readonly string[] | undefined;
  /** The `contentDigest` of each version that the source sent before the change. */
  readonly sent: readonly string[];
  /** The versions before the change, oldest first. A reader of a chart does not open them. */
  readonly earlier: readonly Resource[];
}

/**
 * - `replaces`: the version keeps the change, or stops a medicine.
 * - `repeats`: it was sent before the change, and says nothing new.
 * - `conflicts`: it must not replace the clinician's version.
 */
type Arrival = 'replaces' | 'repeats' | 'conflicts';

/** Elements that say nothing clinical, or that servers and readers set themselves. */
const DERIVED = ['id', 'meta', 'text', 'language', 'reportedBoolean'];
const TAKEN = /^(?:active|intended|draft|unknown|on-hold)$/;
const STOPPED = /^(?:stopped|completed|cancelled|not-taken|on-hold)$/;
const WITHDRAWN = /^(?:entered-in-error|refuted|resolved|inactive|remission)$/;

/** @param mayHaveRead whether the sender may have read the clinician's version, so that a new value is a decision about it */
export function judgeArrival(arriving: Resource, edit: ClinicianEdit, mayHaveRead = false): Arrival {
  const { current, elements, sent, earlier } = edit;
  const isChanged = (name: string): boolean => elements?.includes(name) ?? true;
  const undoes = (name: string): boolean =>
    !mayHaveRead ||
    earlier.length === 0 ||
    earlier.some((before) => putsBack(arriving[name], before[name], current[name]));
  const withdraws = !mayHaveRead && isWithdrawn(arriving) && !isWithdrawn(current);
  if (!withdraws && !differingElements(arriving, current).filter(isChanged).some(undoes)) return 'replaces';
  if (sent.includes(contentDigest(arriving))) return 'repeats';
  // A stop must never wait, unless it is the one that the clinician overruled.
  const [from = '', to = ''] = [current, arriving].map(({ status }) => textOf(status));
  const isRestarted = from !== 'on-hold' && isChanged('status');
  return TAKEN.test(from) && STOPPED.test(to) && from !== to && !isRestarted ? 'replaces' : 'conflicts';
}

/**
 * Finds the clinicians' changes that a chain of versions still has. A source that has read a change and gone back on it
 * is free to write again.
 * @param versions oldest first; `isSent` is false for a version that somebody other than the source wrote
 */
export function findEdit(
  versions: readonly { readonly resource: Resource; readonly isSent: boolean }[],
): ClinicianEdit | undefined {
  const current = versions.at(-1)?.resource;
  const elements = new Set<string>();
  let before = versions[0]?.resource;
  if (current === undefined || before === undefined) return undefined;
  for (const [i, { resource, isSent }] of versions.entries()) {
    // Consecutive edits count as one.
    if (!isSent && versions[i + 1]?.isSent === false) continue;
    for (const name of isSent ? [] : differingElements(before, resource))
      if (remains(before[name], resource[name], current[name])) elements.add(name);
    before = resource;
  }
  if (elements.size === 0) return undefined;
  const earlier = versions.slice(
    0,
    versions.findLastIndex(({ isSent }) => !isSent),
  );
  return {
    current,
    elements: [...elements],
    sent: earlier.flatMap(({ resource, isSent }) => (isSent ? contentDigest(resource) : [])),
    earlier: earlier.map(({ resource }) => resource),
  };
}

export const differingElements = (a: Resource, b: Resource): string[] =>
  Object.keys({ ...a, ...b }).filter(
    (name) => !DERIVED.includes(name) && canonical(a[name]) !== canonical(b[name]),
  );

/** Identifies what a version says. A new security label counts, because it must not be dropped as a repeat. */
export function contentDigest(resource: Resource): string {
  const content = Object.entries(resource).filter(([name]) => !DERIVED.includes(name));
  return digestHex(digest64(canonical([Object.fromEntries(content), at(resource, 'meta', 'security')])));
}

const isWithdrawn = (resource: Resource): boolean =>
  ['status', 'clinicalStatus', 'verificationStatus'].some((name) =>
    conceptCodes(resource[name]).some((code) => WITHDRAWN.test(code)),
  );

/** Whether an element has a value again that the clinician removed, or has lost one that the clinician added. */
function putsBack(arriving: unknown, before: unknown, current: unknown): boolean {
  const [sent, old, now] = [valuesOf(arriving), valuesOf(before), valuesOf(current)];
  const removed = old.filter((value) => !now.includes(value));
  if (sent.length === 0 || removed.some((value) => sent.includes(value))) return true;
  if (canonical(arriving) === canonical(before)) return true;
  const isOnlyAdded = old.length > 0 && removed.length === 0;
  return isOnlyAdded && now.some((value) => !old.includes(value) && !sent.includes(value));
}

/** Whether something of a change from `before` to `after` is left in `current`. */
function remains(before: unknown, after: unknown, current: unknown): boolean {
  const [old, now] = [valuesOf(before), valuesOf(current)];
  const added = valuesOf(after).filter((value) => !old.includes(value));
  return added.length > 0
    ? added.some((value) => now.includes(value))
    : canonical(before) !== canonical(current);
}

/** The primitive values of an element, each with its path. Positions in lists are left out. */
function valuesOf(element: unknown): string[] {
  const visit = (value: unknown, path: string): string[] =>
    Array.isArray(value)
      ? value.flatMap((item) => visit(item, path))
      : isObject(value)
        ? Object.entries(value).flatMap(([name, child]) => visit(child, `${path}.${name}`))
        : [`${path}=${JSON.stringify(value)}`];
  return element === undefined ? [] : visit(JSON.parse(canonical(element)), '');
}

/** JSON with sorted members and plain numbers. Our parsers keep the trailing zeros of a decimal as text or raw JSON. */
const canonical = (element: unknown): string =>
  JSON.stringify(element ?? null, (_, value: unknown) => {
    if (typeof value === 'string') return /^-?\d+\.\d*0$/.test(value) ? Number(value) : value;
    if (!isObject(value)) return value;
    if ('rawJSON' in value) return Number(value['rawJSON']);
    return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  });
