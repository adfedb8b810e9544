/**
 * Repairs, once, the results that earlier releases kept off the worklist or converted wrongly. Each gets a new version that
 * waits in the inbox. It never raises an urgent alert: the value may be months old, and may have been dealt with.
 * Loaded on demand.
 */
import { equalBytes, toHex, utf8 } from '#crypto';
import {
  ALERT_KEYWORD,
  CATEGORIES,
  createRecordContext,
  isFromMessage,
  JUDGED_KEYWORD,
  KEY_INFORMATION_KEYWORDS,
  keyInformationSectionFor,
  keywordsOf,
  loadHl7,
  needsLateReview,
  objectsOf,
  REVIEW_KEYWORD,
  withExactDecimals,
  type JsonObject,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { ClientError } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Restatement } from '../../records/store/records.ts';
import { entryIdOf, originalOf } from '../../records/store/refiled.ts';
import { resourceRecord } from '../../records/store/resource-record.ts';
import {
  correctionChains,
  currentRecords,
  isReplaced,
  oldestFirst,
  parseRecordResource,
} from '../../records/store/versions.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

export interface MigrationQuery {
  /** Covers the results that were stored since this time. */
  readonly sinceMs: number;
  /** Default: every patient of the caller and of her teams whose full record she can open. */
  readonly patient?: Uint8Array | undefined;
}

export interface MigrationOptions extends Pick<CallOptions, 'signal'> {
  /** Called after each chart. */
  readonly onChart?: (done: number, total: number) => void;
}

/** The result of `worklist.migrateResults`. */
export interface Migration {
  /** The number of charts. */
  readonly patients: number;
  /** The number of results and reports that were added to the inbox. */
  readonly listed: number;
  /** How many of those got another specimen, organism or value, were restored, or got a note about a missed correction. */
  readonly corrected: number;
  /** The charts that could not be checked in full, each with the code of its error. Repeat the call for them. */
  readonly unchecked: readonly { readonly patient: Uint8Array; readonly code: string }[];
}

const RESULT_CATEGORIES = CATEGORIES.filter((category) => category !== 'vital-signs');
const RESULT_TYPES = ['type:observation', 'type:diagnosticreport'];
/** Releases up to 0.9.0 did not screen a vital sign that had only a local code beside this one. */
const VITAL_SIGNS_PANEL = 'loinc:8716-3';
const UNIT_MEMBERS = ['valueQuantity', 'referenceRange'];

export async function migrateResults(
  client: TeamworkClient,
  { sinceMs, patient: only }: MigrationQuery,
  { onChart, ...options }: MigrationOptions,
): Promise<Migration> {
  if (!(sinceMs >= 0)) throw new ClientError('input-invalid', { what: 'sinceMs must be a time' });
  const patients = only ? [only] : await patientsOf(client, options);
  const unchecked: { patient: Uint8Array; code: string }[] = [];
  let listed = 0;
  let corrected = 0;
  for (const [i, patient] of patients.entries()) {
    try {
      const { repairs, isComplete } = await planChart(client, patient, sinceMs, options);
      const written = await client.records.restate(repairs, options);
      const added = written.filter(({ change }) => change.isListed);
      listed += added.length;
      corrected += added.filter(({ change }) => change.resource !== undefined).length;
      if (!isComplete) unchecked.push({ patient, code: 'incomplete' });
    } catch (error) {
      throwIfAborted(options);
      unchecked.push({ patient, code: error instanceof ClientError ? error.code : 'internal' });
    }
    onChart?.(i + 1, patients.length);
  }
  return { patients: patients.length, listed, corrected, unchecked };
}

/** The patients of the caller and of her teams whose full record she can open. */
export async function patientsOf(
  { care, carePeriods, keys, teams }: TeamworkClient,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const assigned = (await care.patients(keys.id, options)).filter(({ hasKeys }) => hasKeys);
  const joined = (await teams.mine(options)).filter(({ job }) => job !== 'receptionist');
  const periods = await Promise.all(joined.map(({ id }) => carePeriods.patients(id, options)));
  const patients = [...assigned, ...periods.flat().filter(({ scope }) => scope === 'full')];
  return uniqueIds(patients.map(({ patient }) => patient));
}

/** The versions of one result or report, oldest first. */
interface Entry {
  readonly versions: readonly OpenedRecord[];
  readonly current: OpenedRecord;
  readonly resource: Resource;
  /** Whether today's code wrote the current version, so that only a missed correction can concern it. */
  readonly isJudged: boolean;
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);

async function planChart(
  client: TeamworkClient,
  patient: Uint8Array,
  sinceMs: number,
  options: CallOptions,
): Promise<{ repairs: Restatement[]; isComplete: boolean }> {
  const { entries, opened, isComplete } = await openEarlierResults(client, patient, sinceMs, options);
  if (entries.length === 0) return { repairs: [], isComplete };
  const [{ birthDate }, { isShown, isWaiting }, reconverted] = await Promise.all([
    client.alerts.writerLimits(patient, options),
    findShown(
      client,
      patient,
      entries.filter(({ isJudged }) => !isJudged),
      options,
    ),
    entries.some(({ resource }) => isFromMessage(resource)) ? reconvertMessages(opened) : undefined,
  ]);
  const resources = resourcesOf(opened.filter(({ hit }) => !isReplaced(hit)));
  // Today's limits for this patient say nothing about an earlier value.
  const context: RecordContext = { ...createRecordContext(resources, { nowMs: 0 }), birthDate, limits: {} };
  const seen = new Set<unknown>(
    entries.filter((one) => !one.isJudged && isShown(one)).map(({ resource }) => resource),
  );
  const repairs = entries.flatMap((entry): Restatement[] => {
    const { resource } = entry;
    const next = reconverted?.restored.get(resource) ?? reconverted?.noted.get(resource);
    const changes = reconverted?.changes.get(resource);
    if (entry.isJudged) return next ? [repair(entry, next)] : [];
    // Whoever has been shown a report's result has seen the report.
    const results = objectsOf(resource['result']).map((one) => context.resolve(one, resource));
    const nowMs = originalOf((sameVersions(entry)[0] ?? entry.current).hit).timeMs;
    const isSeen = [resource, ...results].some((one) => seen.has(one));
    const isMissed = (version: Resource): boolean =>
      !isSeen && needsLateReview(version, { ...context, nowMs });
    if (changes && !wasEdited(entry, changes)) {
      const changed = { ...(next ?? resource), ...changes };
      const isOnlyUnit = !next && Object.keys(changes).every((name) => UNIT_MEMBERS.includes(name));
      // A sender that has its own codes for units uses them for every result, most of which are normal.
      const isListed = !isOnlyUnit || isWaiting(entry) || isMissed(changed);
      if (isListed) return [repair(entry, changed)];
      return hasAlert(entry) ? [] : [repairQuietly(entry, changed)];
    }
    if (next) return [repair(entry, next)];
    return isUnfoundBloodGroup(entry) || isMissed(resource) ? [repair(entry)] : [];
  });
  return { repairs, isComplete };
}

const resourcesOf = (records: readonly OpenedRecord[]): Resource[] =>
  records.flatMap((one) => parseRecordResource(one) ?? []);

async function reconvertMessages(opened: readonly OpenedRecord[]) {
  const { noteMissedCorrections, reconvert } = await loadHl7().catch(throwUnreachable);
  const current = new Set(currentRecords(opened));
  const earlier = opened.filter((one) => !current.has(one)).toSorted((a, b) => oldestFirst(a.hit, b.hit));
  // An original must not bring back an erased version, and one that cannot be opened may have been a correction.
  const ids = new Set(opened.flatMap(({ hit }) => [idOf(hit), entryIdOf(hit)]));
  const broken = new Set(
    correctionChains(opened.map(({ hit }) => hit))
      .filter((chain) => chain.some(({ previous }) => previous !== null && !ids.has(toHex(previous))))
      .flat(),
  );
  const history = resourcesOf(earlier);
  const { changes, restored } = reconvert(
    resourcesOf([...current].filter(({ hit }) => !broken.has(hit))),
    history,
  );
  const repaired = resourcesOf([...current]).map((one) => restored.get(one) ?? one);
  return { changes, restored, noted: noteMissedCorrections(repaired, history) };
}

/** Whether the first screen misses a blood group or an antibody, because its writer did not know its name. */
const isUnfoundBloodGroup = ({ current, resource }: Entry): boolean =>
  keyInformationSectionFor(resource) === 'blood-group' &&
  !current.keywords.some(({ keyword }) => KEY_INFORMATION_KEYWORDS.includes(keyword));

/** Opens the results of the period with their specimens and original messages, unless today's code wrote them all. */
async function openEarlierResults(
  { records }: TeamworkClient,
  patient: Uint8Array,
  sinceMs: number,
  options: CallOptions,
): Promise<{ entries: Entry[]; opened: OpenedRecord[]; isComplete: boolean }> {
  let isComplete = true;
  const find = async (
    anyOf: string[],
    categories: readonly string[] = RESULT_CATEGORIES,
  ): Promise<readonly Hit[]> => {
    const found = await records.search({ patient, categories, keywords: '*', anyOf }, options);
    isComplete &&= found.complete;
    return found.hits;
  };
  const open = async (hits: readonly Hit[]): Promise<OpenedRecord[]> => {
    const opened = await records.openAvailable(hits, options);
    isComplete &&= opened.unavailable.length === 0;
    return opened.records;
  };
  const results = [...(await find(RESULT_TYPES)), ...(await find([VITAL_SIGNS_PANEL], ['vital-signs']))];
  const judged = new Set((await find([JUDGED_KEYWORD], CATEGORIES)).map(idOf));
  const isRecent = ({ timeMs }: Hit): boolean => timeMs >= sinceMs;
  const chains = correctionChains(results).filter((chain) => chain.some(isRecent));
  const isEarlier = (hit: Hit): boolean => !isReplaced(hit) && !judged.has(idOf(hit));
  if (!chains.flat().some(isEarlier)) return { entries: [], opened: [], isComplete };

  const others = (await find(['type:specimen', 'hl7'])).filter(isRecent);
  const wanted = new Map([...chains.flat(), ...others].map((hit) => [idOf(hit), hit]));
  const opened = new Map((await open([...wanted.values()])).map((one) => [idOf(one.hit), one]));
  const entries = chains.flatMap((chain): Entry[] => {
    const versions = chain.flatMap((hit) => opened.get(idOf(hit)) ?? []);
    const current =
      versions.find(({ hit }) => isEarlier(hit)) ?? versions.find(({ hit }) => !isReplaced(hit));
    const resource = current && parseRecordResource(current);
    return current && resource ? [{ versions, current, resource, isJudged: !isEarlier(current.hit) }] : [];
  });
  return { entries, opened: [...opened.values()], isComplete };
}

/** The current version, and those that it only repeats, as one with a study's label does. */
const sameVersions = ({ versions, current }: Entry): OpenedRecord[] =>
  versions.filter(({ resource }) => equalBytes(resource, current.resource));

/** Returns tests of whether an entry waits in the inbox, and of whether it is on the worklist or has been. */
async function findShown(
  { alerts }: TeamworkClient,
  patient: Uint8Array,
  entries: readonly Entry[],
  options: CallOptions,
): Promise<Record<'isShown' | 'isWaiting', (entry: Entry) => boolean>> {
  const hits = entries.flatMap(sameVersions).map(({ hit }) => hit);
  const [waiting, acknowledgements] = await Promise.all([
    alerts.toReview({ patient }, options),
    alerts.acknowledgements(
      hits.map(({ recordId }) => recordId),
      options,
    ),
  ]);
  const among = (some: readonly Hit[]) => {
    const ids = new Set(some.map(idOf));
    return (entry: Entry): boolean => sameVersions(entry).some(({ hit }) => ids.has(idOf(hit)));
  };
  const isWaiting = among(waiting.hits);
  const isAcknowledged = among(hits.filter((_, i) => acknowledgements[i]));
  return { isWaiting, isShown: (entry) => hasAlert(entry) || isWaiting(entry) || isAcknowledged(entry) };
}

const hasAlert = (entry: Entry): boolean =>
  sameVersions(entry).some(({ keywords }) => keywords.some(({ keyword }) => keyword === ALERT_KEYWORD));

/** Whether somebody has changed one of these members since the result was first stored. */
const wasEdited = ({ versions }: Entry, changes: JsonObject): boolean =>
  Object.keys(changes).some(
    (name) => new Set(versions.map((one) => JSON.stringify(memberOf(one, name)))).size > 1,
  );

/** A quantity's number is left out, because the stored one is known to be the sender's last. */
function memberOf(record: OpenedRecord, name: string): unknown {
  const member = parseRecordResource(record)?.[name];
  return name === 'valueQuantity' ? { ...objectsOf(member)[0], value: undefined } : member;
}

/** A version with today's keywords, which is marked in the inbox. */
function repair({ current, resource }: Entry, next?: Resource): Restatement {
  const changed = next && utf8(JSON.stringify(withExactDecimals(next)));
  const { category, period: month } = current.hit.compartment;
  const outdated = new Set(next && keywordsOf(resource, { category, month }));
  const stored = current.keywords
    .map(({ keyword }) => keyword)
    .filter((one) => !/^(?:flag|alert):/.test(one) && !outdated.has(one));
  const bytes = changed ?? current.resource;
  const { keywords } = resourceRecord(next ?? resource, { bytes, category, month, keywords: stored });
  return {
    record: current,
    change: {
      ...(changed && { resource: changed }),
      keywords: [REVIEW_KEYWORD, ...keywords],
      isListed: true,
    },
  };
}

/** A version with today's keywords, which stays out of the inbox. */
function repairQuietly(entry: Entry, next: Resource): Restatement {
  const { record, change } = repair(entry, next);
  const { resource = record.resource, keywords = [] } = change;
  return { record, change: { resource, keywords: keywords.filter((one) => one !== REVIEW_KEYWORD) } };
}
