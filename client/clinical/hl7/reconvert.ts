/**
 * Finds what earlier releases converted wrongly, by converting the stored originals again. They lost a specimen such as
 * `U^Urine`, took a local code such as `MMOL` for the unit, linked susceptibilities to a colony count or a guessed organism,
 * removed the findings that a later message merely left out, and missed corrections in ADT and MDM messages.
 */
import { HL7_REPLACED_URL, isFromMessage, isOriginal, originalBytes } from '../codes/hl7-names.ts';
import { parseTimeZone } from '../datatypes/time-zone.ts';
import { withExactDecimals } from '../fhir/exact-decimals.ts';
import { reportsGrowth } from '../laboratory/microbiology.ts';
import { createRecordContext } from '../meaning/record-context.ts';
import { identifyTest } from '../meaning/test-identity.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { applyMessage } from './apply-message.ts';
import { findCorrections } from './apply-order.ts';
import { ChartDraft, Hl7Conflict, isEqual, keyOf } from './chart-draft.ts';
import { compact, withNotes } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { parseMessage, type PatientMessage } from './message.ts';
import { rankOfUnit } from './observation-value.ts';
import { mayRestrict } from './restrictions.ts';
import { compareRevisions, isWithdrawn, revisionOf } from './revision.ts';
import { isUtf8, peekHeader } from './segments.ts';

/** Today's reading of a chart's HL7 results, where it differs from the stored one. */
export interface Reconversion {
  /** The members to change in each misconverted result. A result whose value has changed since is left alone. */
  readonly changes: ReadonlyMap<Resource, JsonObject>;
  /** The next version of each result that was wrongly removed or missed a correction, and of its report if that changes too. */
  readonly restored: ReadonlyMap<Resource, Resource>;
}

/**
 * @param resources a chart's originals, and the current versions of its results and reports
 * @param earlier their other versions, oldest first
 */
export function reconvert(resources: readonly Resource[], earlier: readonly Resource[]): Reconversion {
  const originals = resources.filter(isOriginal);
  const converted = convertAgain(originals);
  const stored = byKey(resources);
  const history = Map.groupBy(earlier, keyOf);
  const only = (keep: (original: Resource) => boolean): ByKey =>
    originals.every(keep) ? converted : convertAgain(originals.filter(keep));
  const chart = {
    stored,
    history,
    converted,
    trusted: only(isTrusted),
    uncorrected: only((one) => !isIncidental(one)),
  };
  const reports = resources.filter(
    ({ resourceType, status }) => resourceType === 'DiagnosticReport' && !isWithdrawn(status),
  );
  return {
    changes: findMisconverted(stored, converted),
    restored: new Map(reports.flatMap((report) => restoreReport(report, chart))),
  };
}

/** It quotes nothing of the message, because a share may open the result and not the message. */
const MISSED_CORRECTION =
  'This result may be outdated: a correction was sent, but not applied. Ask the laboratory for the current result.';

/**
 * The next version of each result that an ADT or MDM message corrects, but that `reconvert` has left alone. It keeps its
 * value and gains a note, so that a clinician decides.
 * @param resources as for `reconvert`, with the versions that it has restored
 */
export function noteMissedCorrections(
  resources: readonly Resource[],
  earlier: readonly Resource[],
): Map<Resource, Resource> {
  const draft = new ChartDraft('', byKey(resources));
  const history = Map.groupBy(earlier, keyOf);
  const noted = new Map<Resource, Resource>();
  const messages = resources
    .filter((one) => isOriginal(one) && isIncidental(one) && !isWithdrawn(one['status']))
    .flatMap(parseAgain);
  for (const { updates, sent } of messages)
    for (const { order, report, reference } of findCorrections(draft, updates)) {
      const result = draft.get(reference);
      const [update] = order.results;
      if (result === undefined || update === undefined || isWithdrawn(result['status'])) continue;
      const { status, elements } = update;
      const revision = { status, sent, issued: order.issued };
      const isOvertaken = compareRevisions(revision, revisionOf(entryIn(report, reference))) === 'older';
      const wasSeen = [...(history.get(reference) ?? []), result].some(
        (one) =>
          saysTheSame(one, { ...elements, resourceType: 'Observation', status }) ||
          objectsOf(one['note']).some(({ text }) => text === MISSED_CORRECTION),
      );
      if (isOvertaken || wasSeen) continue;
      const note = withNotes(result['note'], [{ text: MISSED_CORRECTION }]);
      noted.set(result, compact({ ...result, note, meta: nextMeta(result) }));
    }
  return noted;
}

type ByKey = ReadonlyMap<string, Resource>;

/** A chart as it is stored, and as today's code converts its originals. */
interface Readings {
  readonly stored: ByKey;
  /** The earlier versions, oldest first. */
  readonly history: ReadonlyMap<string, readonly Resource[]>;
  readonly converted: ByKey;
  /** Converted from the originals that pass `isTrusted`. */
  readonly trusted: ByKey;
  /** Converted without the ADT and MDM messages. */
  readonly uncorrected: ByKey;
}

const byKey = (resources: readonly Resource[]): ByKey => new Map(resources.map((one) => [keyOf(one), one]));

const isIncidental = ({ description }: Resource): boolean => /^(?:ADT|MDM) /.test(String(description));

/** A withdrawn message may be another patient's. A restricted one has not restricted the results that it failed to correct. */
const isTrusted = (original: Resource): boolean =>
  !isWithdrawn(original['status']) && !(isIncidental(original) && mayRestrict(original));

const resultKeys = ({ result }: Resource): string[] =>
  objectsOf(result).map(({ reference }) => String(reference));

const entryIn = (report: Resource | undefined, key: string): JsonObject | undefined =>
  objectsOf(report?.['result']).find(({ reference }) => reference === key);

const filesIn = (report: Resource | undefined, key: string): JsonObject[] =>
  objectsOf(report?.['presentedForm']).filter(({ id }) => `Observation/${textOf(id)}`.startsWith(key));

const isSameRevision = (a: JsonObject | undefined, b: JsonObject | undefined): boolean =>
  isEqual(revisionOf(a), revisionOf(b));

/** The next versions of a report and of its results. A corrected result's revision keeps a resent report from undoing it. */
function restoreReport(report: Resource, chart: Readings): [Resource, Resource][] {
  const today = chart.converted.get(keyOf(report));
  const isSure = (key: string): boolean => isEqual(chart.trusted.get(key), chart.converted.get(key));
  const removed = findRemoved(report, chart).filter(isSure);
  const corrected = resultKeys(report).filter((key) => isUncorrected(report, key, chart) && isSure(key));
  const results = [...removed, ...corrected].flatMap((key): [Resource, Resource][] => {
    const result = chart.stored.get(key);
    const next = chart.converted.get(key);
    if (!result || !next) return [];
    // The writer's settings may have decided the category and the time.
    const { category, effectiveDateTime } = result;
    return [[result, compact({ ...next, category, effectiveDateTime, meta: nextMeta(result) })]];
  });
  const files = removed.flatMap((key) => filesIn(today, key));
  if (files.length === 0 && corrected.length === 0) return results;
  const result = resultKeys(report).map((key) => entryIn(corrected.includes(key) ? today : report, key));
  const presentedForm = [...files, ...objectsOf(report['presentedForm'])];
  return [[report, compact({ ...report, result, presentedForm })], ...results];
}

/** Finds nothing unless the originals explain the rest of the report, because a missing one may have corrected it. */
function findRemoved(report: Resource, chart: Readings): string[] {
  const { stored, converted, history } = chart;
  if (!isSameRevision(report, converted.get(keyOf(report)))) return [];
  const removed: string[] = [];
  for (const key of resultKeys(report)) {
    const result = stored.get(key);
    const today = converted.get(key);
    if (result === undefined || today === undefined) return [];
    if (saysTheSame(result, today)) continue;
    const earlier = history.get(key) ?? [];
    if (!wasLeftOut(result, earlier)) return [];
    const versions = earlier.filter((one) => !isMarkedReplaced(one));
    if (!wasEdited(versions, today) && !wasFileDeleted(report, key, chart)) removed.push(key);
  }
  return removed;
}

/** Whether a version of the report had this revision of a result without its files. */
function wasFileDeleted(report: Resource, key: string, { converted, history }: Readings): boolean {
  const today = converted.get(keyOf(report));
  return (history.get(keyOf(report)) ?? []).some(
    (one) =>
      isSameRevision(entryIn(one, key), entryIn(today, key)) &&
      filesIn(one, key).length < filesIn(today, key).length,
  );
}

/** Whether a result is still as it was before an ADT or MDM message corrected it. */
function isUncorrected(
  report: Resource,
  key: string,
  { stored, history, converted, uncorrected }: Readings,
): boolean {
  const result = stored.get(key);
  const first = uncorrected.get(key);
  const today = converted.get(key);
  if (!result || !first || !today || isWithdrawn(result['status'])) return false;
  const versions = [...(history.get(key) ?? []), result];
  return (
    // Another revision comes from a message whose original is missing.
    isSameRevision(entryIn(report, key), entryIn(uncorrected.get(keyOf(report)), key)) &&
    !wasEdited(versions, first) &&
    !versions.some((one) => saysTheSame(one, today))
  );
}

/** Whether the last version differs from what was sent in its value, or in a member that an earlier version had as sent. */
function wasEdited(versions: readonly Resource[], sent: Resource): boolean {
  const last = versions.at(-1);
  if (last === undefined) return false;
  const isAsSent = (one: Resource, name: string): boolean =>
    isEqual((withExactDecimals(one) as Resource)[name], sent[name]);
  return (
    !saysTheSame(last, sent) ||
    Object.keys({ ...last, ...sent }).some(
      (name) => name !== 'meta' && !isAsSent(last, name) && versions.some((one) => isAsSent(one, name)),
    )
  );
}

const isMarkedReplaced = ({ extension }: Resource): boolean => at(extension, 'url') === HL7_REPLACED_URL;

/** Whether a later message removed a result. An import also withdraws the stored record, under the same version number. */
function wasLeftOut(result: Resource, earlier: readonly Resource[]): boolean {
  const version = at(result, 'meta', 'versionId');
  const isSameVersion = (one: Resource): boolean =>
    version !== undefined && at(one, 'meta', 'versionId') === version;
  return isWithdrawn(result['status']) && [result, ...earlier.filter(isSameVersion)].some(isMarkedReplaced);
}

/** An import numbers its versions, and readers take the highest for the current one. */
function nextMeta({ meta }: Resource): JsonObject | undefined {
  const [own] = objectsOf(meta);
  const version = Number(own?.['versionId']);
  return Number.isSafeInteger(version) ? { ...own, versionId: String(version + 1) } : own;
}

const saysTheSame = (a: Resource, b: Resource): boolean =>
  isWithdrawn(a['status']) ? isWithdrawn(b['status']) : !isWithdrawn(b['status']) && hasSameValue(a, b);

function findMisconverted(stored: ByKey, converted: ByKey): Map<Resource, JsonObject> {
  const results = [...stored.values()].filter(
    (one) => one.resourceType === 'Observation' && isFromMessage(one),
  );
  const linked = (result: Resource): Resource | undefined =>
    stored.get(String(at(result, 'derivedFrom', 'reference')));
  return new Map(
    results.flatMap((result): [Resource, JsonObject][] => {
      const today = converted.get(keyOf(result));
      if (today === undefined || isWithdrawn(result['status']) || !hasSameValue(result, today)) return [];
      const [count, organism] = [linked(result), linked(today)];
      const wasGuessed = count !== undefined && organism === undefined && converted.has(keyOf(count));
      const changes = {
        ...(wasGuessed && { derivedFrom: today['derivedFrom'] }),
        ...(rankOf(today) > rankOf(result) && {
          valueQuantity: today['valueQuantity'],
          referenceRange: today['referenceRange'],
        }),
        ...(isOtherSpecimen(today) && !isOtherSpecimen(result) && { specimen: today['specimen'] }),
        ...(count !== undefined &&
          organism !== undefined &&
          !reportsGrowth(count) &&
          reportsGrowth(organism) &&
          !isWithdrawn(organism['status']) && { derivedFrom: today['derivedFrom'] }),
      };
      return Object.keys(changes).length === 0 ? [] : [[result, changes]];
    }),
  );
}

/** Converts these messages again, as if the chart were empty. Ids derive from the messages, so they are the stored ones. */
function convertAgain(originals: readonly Resource[]): Map<string, Resource> {
  const chart = new Map<string, Resource>();
  const dateOf = ({ date }: Resource): number => Date.parse(textOf(date) ?? '') || 0;
  for (const original of originals.toSorted((a, b) => dateOf(a) - dateOf(b))) {
    const draft = new ChartDraft(String(at(original, 'subject', 'reference')), chart);
    // Staff confirmed a stored result's conflicts, but nobody was asked about a correction that the feed missed.
    const overruled = !isIncidental(original) || ['death-contradicted'];
    try {
      for (const message of parseAgain(original)) applyMessage(draft, message, overruled);
    } catch (error) {
      if (error instanceof Hl7Error || error instanceof Hl7Conflict) continue;
      throw error;
    }
    for (const [key, resource] of draft.changes) chart.set(key, resource);
  }
  return chart;
}

function parseAgain(original: Resource): PatientMessage[] {
  const bytes = originalBytes(original);
  // The writer's settings are not stored, but the time of collection or of the message shows its zone.
  const time = textOf(at(original, 'context', 'period', 'start') ?? original['date']) ?? '';
  try {
    return parseMessage(bytes, {
      zone: parseTimeZone(/T.*([+-]\d\d:\d\d)$/.exec(time)?.[1] ?? 'Z'),
      processingId: peekHeader(bytes)?.at(11),
      charset: isUtf8(bytes) ? 'utf-8' : undefined,
    });
  } catch (error) {
    if (error instanceof Hl7Error) return [];
    throw error;
  }
}

/** A stored decimal such as 4.0 is read as a text, and a converted one is raw JSON. */
const answerOf = ({ valueQuantity, valueString, valueCodeableConcept }: Resource): unknown[] => [
  Number(at(valueQuantity, 'value', 'rawJSON') ?? at(valueQuantity, 'value') ?? 0),
  textOf(valueString)?.replaceAll(/\s/g, ''),
  at(valueCodeableConcept, 'coding', 'code'),
];

const hasSameValue = (a: Resource, b: Resource): boolean => isEqual(answerOf(a), answerOf(b));

/** How well a result's unit can be read. A missing one is left alone. */
const rankOf = ({ valueQuantity }: Resource): number => {
  const unit = textOf(at(valueQuantity, 'unit'));
  return unit === undefined ? Number.NaN : rankOfUnit(unit);
};

const isOtherSpecimen = (result: Resource): boolean =>
  identifyTest(result, result, createRecordContext([], { nowMs: 0 })).specimen === 'other';
