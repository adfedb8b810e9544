/**
 * Decides which resources with the same type and id are versions of each other. They always are within one
 * server, and never across servers. If a server is unknown, a resource is replaced only on evidence;
 * otherwise both are kept as a clash. A patient's or guardian's version never replaces a clinician's, but is
 * attached to it as a correction. An import that would undo a clinician's edit, or reword the patient's own wishes, is
 * kept beside that entry, as a clash.
 */
import { categoryOf } from '../category.ts';
import { changeOf } from './clinical-change.ts';
import { authorshipOf, isByClinician, NON_CLINICAL_CATEGORIES, yieldsTo } from './authorship.ts';
import { conceptCodes } from '../datatypes/codeable-concept.ts';
import { fhirDateStartMs } from '../datatypes/date.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { importedCorrections } from './imported-corrections.ts';
import { declaredHostOf, isSameFile, originOf, withOrigin, type Origin } from './origin.ts';
import { rewordsOwnWishes, speakerOf } from './own-statement.ts';
import {
  isAccountReference,
  isGloballyUnique,
  referenceKeyOf,
  resourceKeyOf,
  resourceSubject,
} from './reference.ts';
import { namesOtherDrug } from './drug-key.ts';
import { isReinstated } from './reinstated.ts';
import { contentDigest, differingElements, judgeArrival, type ClinicianEdit } from './source-version.ts';
import { isForeignTo } from './undone-merge.ts';

/**
 * Maximum number of later resources with the same id that a resource is compared with. It keeps the time
 * linear even if a whole file shares one id.
 */
const COMPARED_MAX = 64;
/** Fields that identify a resource's topic and time, which an update rarely changes. */
const TOPIC = /^(?:code|vaccineCode|medicationCodeableConcept|substance|type|title|birthDate)$/;
/** The topic of a relative's history, a device order or a goal. */
const OTHER_TOPIC = /^(?:relationship|codeCodeableConcept|description)$/;
const TIME = /^(?:effective|onset|performed|occurrence|authoredOn|recordedDate|date$)/;
const LIST_TYPE = /^(?:AllergyIntolerance|Condition|Medication(?:Request|Statement))$/;

export interface Versions {
  /** Resources that have a newer version in the record. */
  readonly superseded: ReadonlySet<unknown>;
  /** Resources that share their id with another resource that may or may not be a version of them. */
  readonly clashing: ReadonlySet<unknown>;
  /** The patient's and guardians' corrections, each with the clinician's entry that it is attached to. */
  readonly corrections: ReadonlyMap<unknown, Resource>;
  /** The newest version that supersedes each resource. @internal */
  readonly successors: ReadonlyMap<unknown, Resource>;
  /** Resources that are versions of another, whether or not one of the two is superseded. @internal */
  readonly related: ReadonlySet<unknown>;
}

export function findVersions(all: readonly Resource[]): Versions {
  const superseded = new Map<Resource, Resource>();
  const [clashing, related] = [new Set<Resource>(), new Set<Resource>()];
  const links = [...ledgerCorrections(all), ...importedCorrections(all)];
  const arrivals: Arrival[] = [];
  const supersede = (older: Resource, newer: Resource): void => {
    if (isForeignTo(newer, older)) return;
    if (speakerOf(newer) !== 'patient' && rewordsOwnWishes(older, newer)) return;
    related.add(older).add(newer);
    if (isReinstated(newer) && contentOf(newer) !== contentOf(older)) return;
    if (standsBeside(newer, older)) return void links.push([newer, older]);
    if (isLinked(older, newer)) return;
    const arrival =
      arrivalOf(newer, older) ?? (followsEdited(older, newer) ? arrivalOf(older, newer) : undefined);
    if (arrival) arrivals.push(arrival);
    else if (!(settles(newer, older) && isLocalEdit(older)) && !isEditBeside(older, newer))
      superseded.set(older, newer);
  };
  const groups = [...Map.groupBy(all, versionKeyOf)].flatMap(([key, namesakes]) =>
    key === undefined || namesakes.length === 1 ? [] : [[...new Set(namesakes)].toSorted(byVersion)],
  );
  for (const sorted of groups) {
    for (const [older, newer] of pairsOf(sorted)) if (replaces(newer, older)) supersede(older, newer);
    const standing = sorted.filter((one) => !superseded.has(one));
    for (const withdrawal of standing.filter(isBareWithdrawal)) {
      const [only, ...more] = standing.filter(
        (one) => one !== withdrawal && !areDistinct(one, withdrawal) && !differInDrug(one, withdrawal),
      );
      if (only !== undefined && more.length === 0 && byVersion(only, withdrawal) < 0)
        supersede(only, withdrawal);
    }
  }
  applyArrivals(arrivals, superseded);
  const current = links.filter(([, entry]) => !superseded.has(entry));
  for (const [correction, entry] of current)
    if (isAnswered(correction, entry) || contentOf(correction) === contentOf(entry))
      superseded.set(correction, entry);
  const corrections = new Map(current.filter(([correction]) => !superseded.has(correction)));
  for (const sorted of groups)
    for (const [a, b] of pairsOf(sorted.filter((one) => !superseded.has(one) && !corrections.has(one))))
      if (!areDistinct(a, b) && !settles(a, b) && !settles(b, a)) clashing.add(a).add(b);
  return { superseded: new Set(superseded.keys()), clashing, corrections, successors: superseded, related };
}

/** Returns the corrections that the ledger links to a clinician's entry, each paired with that entry. */
function ledgerCorrections(all: readonly Resource[]): [Resource, Resource][] {
  const corrections = all.filter((one) => authorshipOf(one)?.corrects !== undefined);
  if (corrections.length === 0) return [];
  const byRecord = new Map(all.map((one) => [authorshipOf(one)?.record, one]));
  return corrections.flatMap((one): [Resource, Resource][] => {
    const entry = byRecord.get(authorshipOf(one)?.corrects);
    return entry ? [[one, entry]] : [];
  });
}

function isLinked(correction: Resource, entry: Resource): boolean {
  const corrects = authorshipOf(correction)?.corrects;
  return corrects !== undefined && corrects === authorshipOf(entry)?.record;
}

const standsBeside = (newer: Resource, older: Resource): boolean =>
  yieldsTo(newer, older) &&
  older.resourceType !== 'Appointment' &&
  !NON_CLINICAL_CATEGORIES.includes(categoryOf(older));

/**
 * Whether a clinician revised the entry after the correction, which resolves it regardless of the dates in
 * the two resources.
 */
function isAnswered(correction: Resource, entry: Resource): boolean {
  const [hers, theirs] = [authorshipOf(correction), authorshipOf(entry)];
  return theirs?.previous !== undefined && hers !== undefined && theirs.timeMs > hers.timeMs;
}

/** A source's version that is newer than the one which somebody edited here. */
interface Arrival {
  readonly version: Resource;
  readonly edit: ClinicianEdit;
}

/** Undefined unless `version` comes from a source, and `current` has a change that the source must not undo. */
function arrivalOf(version: Resource, current: Resource): Arrival | undefined {
  const isSent = authorshipOf(version)?.isImported === true || editNoteOf(version)?.elements.length === 0;
  if (!isSent || !authorshipOf(version) || isForeignTo(version, current)) return undefined;
  if (yieldsTo(current, version) || yieldsTo(version, current)) return undefined;
  // An export of another chart carries that chart's edits, and its next export may replace them.
  if (!isLocalEdit(current) && !(hasChange(current) && !hasChange(version))) return undefined;
  const note = editNoteOf(current);
  return {
    version,
    edit: { current, elements: note?.elements, sent: note ? [note.digest] : [], earlier: [] },
  };
}

/** Only a source's last version can replace an edit, because the source may adopt a change and then drop it. */
function applyArrivals(arrivals: readonly Arrival[], superseded: Map<Resource, Resource>): void {
  const judged = arrivals.map((one) => ({ ...one, verdict: judgeArrival(one.version, one.edit) }));
  for (const [current, same] of Map.groupBy(judged, ({ edit }) => edit.current))
    if (same.every(({ verdict }) => verdict === 'repeats'))
      for (const { version } of same) superseded.set(version, current);
  for (const { version, edit, verdict } of judged)
    if (verdict === 'replaces' && !superseded.has(version)) superseded.set(edit.current, version);
}

const hasChange = (resource: Resource): boolean =>
  (editNoteOf(resource)?.elements.length ?? 0) > 0 || changeOf(resource) !== undefined;

/** Whether a list entry was changed in this chart. Earlier releases left no note, so any clinician's version counts. */
function isLocalEdit(resource: Resource): boolean {
  const author = authorshipOf(resource);
  if (author?.isImported !== false || !LIST_TYPE.test(resource.resourceType)) return false;
  if (hasChange(resource)) return true;
  const hasPredecessor = (author.previous ?? originOf(resource).server) !== undefined;
  return hasPredecessor && isByClinician(resource) && editNoteOf(resource) === undefined;
}

/** Whether a clinician marked one of two listed versions as entered in error, which leaves the other. */
const settles = (struck: Resource, other: Resource): boolean =>
  isEnteredInError(struck) &&
  !isEnteredInError(other) &&
  isLocalEdit(struck) &&
  (authorshipOf(struck)?.timeMs ?? 0) >= (authorshipOf(other)?.timeMs ?? 0);

/**
 * Whether an entry was edited while a namesake stood beside it. The edit may make the two look alike, which is no
 * evidence that the namesake replaces it.
 */
function isEditBeside(edited: Resource, namesake: Resource): boolean {
  const [edit, other] = [authorshipOf(edited), authorshipOf(namesake)];
  if (edit?.previous === undefined || edit.isImported || other === undefined) return false;
  if (isEnteredInError(edited) || isCopied(edited, namesake)) return false;
  return (
    other.timeMs < edit.timeMs && !isSameServer(edited, namesake) && !isGloballyUnique(sourceIdOf(edited))
  );
}

/** Whether a source's version is newer than the one that was edited. It may still be dated before the edit. */
export function followsEdited(version: Resource, edited: Resource): boolean {
  const note = editNoteOf(edited);
  if (note === undefined) return versionOf(edited) > 0 && versionOf(version) > versionOf(edited);
  const [timeMs, number] = [writtenMs(version), versionOf(version)];
  if (timeMs + number + note.timeMs + note.version > 0)
    return (timeMs - note.timeMs || number - note.version) > 0;
  // The source neither dates nor numbers its versions.
  return (authorshipOf(version)?.timeMs ?? Infinity) >= (authorshipOf(edited)?.timeMs ?? 0);
}

/** Parses `Origin.edit`. */
function editNoteOf(
  resource: Resource,
): { version: number; timeMs: number; digest: string; elements: string[] } | undefined {
  const [version, timeMs, digest, ...elements] = originOf(resource).edit?.split(' ') ?? [];
  return digest === undefined || !LIST_TYPE.test(resource.resourceType)
    ? undefined
    : { version: Number(version), timeMs: Number(timeMs), digest, elements };
}

/**
 * Adds `Origin.edit` to the origin of a new version of an imported list entry.
 * @param before.isEdited whether that version has a predecessor itself
 */
export function withEditNote(
  origin: Origin,
  before: { readonly resource: Resource; readonly isEdited: boolean },
  after: Resource,
): Origin {
  const { resource, isEdited } = before;
  const known = editNoteOf(resource);
  if (!LIST_TYPE.test(resource.resourceType) || (isEdited && known === undefined)) return origin;
  const { version, timeMs, digest, elements } = known ?? {
    version: versionOf(resource),
    timeMs: writtenMs(resource),
    digest: contentDigest(resource),
    elements: [],
  };
  const changed = digest === contentDigest(after) ? [] : [...elements, ...differingElements(resource, after)];
  return { ...origin, edit: [version, timeMs, digest, ...new Set(changed)].join(' ') };
}

/** Whether a source's retraction would remove a change that was made in this chart. */
export const isRetractionRefused = (stored: Resource, retraction: Resource): boolean =>
  isLocalEdit(stored) &&
  judgeArrival(retraction, { current: stored, elements: undefined, sent: [], earlier: [] }) === 'conflicts';

/** The content to compare. A copy that only adds a study label or undoes a withdrawal is not a correction. */
const contentOf = ({ meta: _meta, text: _text, ...content }: Resource): string => JSON.stringify(content);

/** The type and id that all versions of a resource share. */
export function versionKeyOf(resource: Resource): string | undefined {
  const { id } = correctedVersionOf(resource);
  return id === undefined ? resourceKeyOf(resource) : `${resource.resourceType}/${id}`;
}

/**
 * Builds the origin of a correction. If the correction lacks the id or version of the imported resource that
 * it replaces, they are stored in the origin. Otherwise an even older import would count as current again.
 */
export function correctionOrigin(before: Resource, correction: Resource | undefined): Origin | undefined {
  const { corrects: _, copy: _copy, ...origin } = originOf(before);
  const [id, version, timeMs] = [sourceIdOf(before), versionOf(before), writtenMs(before)];
  const isImported = Object.keys(origin).length > 0;
  const own = correction && withOrigin(correction, {});
  const isLost = own && (sourceIdOf(own) !== id || versionOf(own) < version || writtenMs(own) < timeMs);
  if (isLost && id !== '' && (isImported || version + timeMs > 0))
    return { ...origin, corrects: `${id} ${version} ${timeMs}` };
  return isImported ? origin : undefined;
}

function correctedVersionOf(resource: JsonObject): {
  id: string | undefined;
  version: number;
  timeMs: number;
} {
  const [, id, version = 0, timeMs = 0] = /^(.+) (\d+) (\d+)$/.exec(originOf(resource).corrects ?? '') ?? [];
  return { id, version: Number(version), timeMs: Number(timeMs) };
}

const sourceIdOf = (resource: JsonObject): string =>
  correctedVersionOf(resource).id ?? textOf(resource['id']) ?? '';

function* pairsOf(all: readonly Resource[]): Generator<[Resource, Resource]> {
  for (const [i, first] of all.entries())
    for (const second of all.slice(i + 1, i + 1 + COMPARED_MAX)) yield [first, second];
}

const differ = (a: unknown, b: unknown): boolean => a !== undefined && b !== undefined && a !== b;
const subjectOf = (resource: Resource): string | undefined =>
  referenceKeyOf(resourceSubject(resource))?.replace(/^urn:uuid:/, 'Patient/');

export const isSameServer = (a: Resource, b: Resource): boolean =>
  originOf(a).server !== undefined && originOf(a).server === originOf(b).server;

/** A correction in the chart may name the patient by her id here, in place of her id at the source. */
const mayRenameSubject = (pair: readonly Resource[]): boolean =>
  pair.some((one) => authorshipOf(one)?.previous !== undefined && isAccountReference(subjectOf(one))) &&
  pair.every((one) => originOf(one).about !== 'other');

/** Whether two resources with the same id are known to describe different things. */
export function areDistinct(a: Resource, b: Resource): boolean {
  if (isSameServer(a, b)) return false;
  const differInSubject = differ(subjectOf(a), subjectOf(b));
  if (isGloballyUnique(sourceIdOf(a))) return differInSubject && !mayRenameSubject([a, b]);
  // Only the subject tells two sources' short ids apart, so the event must be the same too.
  const isRenamed = mayRenameSubject([a, b]) && membersOf(a, TIME) === membersOf(b, TIME);
  return (
    (differInSubject && !isRenamed) ||
    differ(originOf(a).server, originOf(b).server) ||
    differ(declaredHostOf(a), declaredHostOf(b))
  );
}

function membersOf(resource: Resource, names: RegExp): string | undefined {
  const members = Object.keys(resource).filter((name) => names.test(name));
  return members.length === 0 ? undefined : JSON.stringify(members.toSorted().map((name) => resource[name]));
}

/** A resource's topic as comparable text; undefined if it has none. */
export const topicOf = (resource: Resource): string | undefined => membersOf(resource, TOPIC);

/** Whether two entries whose ids may collide refer to different drugs. A URN may be new in each export. */
export function differInDrug(a: Resource, b: Resource): boolean {
  if (isGloballyUnique(sourceIdOf(a))) return false;
  if (namesOtherDrug(originOf(a), originOf(b))) return true;
  const drugs = [a['medicationReference'], b['medicationReference']];
  const names = drugs.map((drug) => textOf(at(drug, 'display'))?.toLowerCase());
  const keys = drugs.map(referenceKeyOf).filter((key) => key?.startsWith('Medication/'));
  const [one, other] = names.includes(undefined) ? keys : names;
  return differ(one, other) || (names.includes(undefined) && differ(containedDrugOf(a), containedDrugOf(b)));
}

function containedDrugOf({ contained, medicationReference }: Resource): string | undefined {
  const drug = objectsOf(contained).find(
    ({ id }) => `#${textOf(id)}` === referenceKeyOf(medicationReference),
  );
  return textOf(at(drug, 'code', 'coding', 'code') ?? at(drug, 'code', 'text'))?.toLowerCase();
}

/** Whether a resource is a withdrawal with little more than an id, as some sources send. */
export const isBareWithdrawal = (resource: Resource): boolean =>
  isEnteredInError(resource) && topicOf(resource) === undefined;

/** Business identifiers as `system|value`. */
export const identifiersOf = (identifiers: unknown): string[] =>
  objectsOf(identifiers).flatMap(({ system, value }) =>
    typeof system === 'string' && typeof value === 'string' ? [`${system}|${value}`] : [],
  );

const otherTopicOf = (resource: Resource): string | undefined =>
  /^(?:FamilyMemberHistory|DeviceRequest|Goal)$/.test(resource.resourceType)
    ? membersOf(resource, OTHER_TOPIC)
    : undefined;

const isCopied = (...pair: Resource[]): boolean => pair.some((one) => authorshipOf(one)?.copiedBy);

function replaces(newer: Resource, older: Resource): boolean {
  if (isSameServer(newer, older)) return true;
  if (areDistinct(newer, older)) return false;
  if (isGloballyUnique(sourceIdOf(newer))) return true;
  if (namesOtherDrug(originOf(newer), originOf(older)) && contentOf(newer) === contentOf(older)) return false;
  // Equal prescriptions are stored twice only if their drugs differ. Releases up to 0.10.0 did not note the drug.
  if (JSON.stringify(newer) === JSON.stringify(older))
    return originOf(newer).drug === undefined || originOf(older).drug !== undefined || isCopied(newer, older);
  const identifiers = identifiersOf(older['identifier']);
  if (identifiersOf(newer['identifier']).some((one) => identifiers.includes(one))) return true;
  const topic = topicOf(newer);
  if (topic !== topicOf(older) || differInDrug(newer, older)) return false;
  if (differ(otherTopicOf(newer), otherTopicOf(older))) return false;
  const isCorrection = ['corrected', 'amended'].includes(textOf(newer['status']) ?? '');
  if (versionOf(newer) > versionOf(older) && versionOf(older) > 0) return true;
  if (topic === undefined) return false;
  if (isCorrection || isEnteredInError(newer) || changeOf(newer) !== undefined) return true;
  const time = membersOf(newer, TIME);
  const isSameEvent = time !== undefined && time === membersOf(older, TIME);
  return writtenMs(newer) > writtenMs(older) && (isSameEvent || isSameFile(originOf(newer), originOf(older)));
}

export const writtenMs = (resource: JsonObject): number =>
  Math.max(
    fhirDateStartMs(textOf(at(resource, 'meta', 'lastUpdated'))) ?? 0,
    correctedVersionOf(resource).timeMs,
  );
const versionOf = (resource: JsonObject): number =>
  Math.max(decimalOf(at(resource, 'meta', 'versionId')) ?? 0, correctedVersionOf(resource).version);

/** Sorts oldest first. On a tie, a withdrawn version counts as newer, and then the one later in the list. */
const byVersion = (a: Resource, b: Resource): number =>
  writtenMs(a) - writtenMs(b) ||
  versionOf(a) - versionOf(b) ||
  Number(isEnteredInError(a)) - Number(isEnteredInError(b)) ||
  byTimeOfOriginal(a, b);

/** The copy of a duplicate's record comes late in the list, but is as old as its original. */
function byTimeOfOriginal(a: Resource, b: Resource): number {
  const [one, other] = [authorshipOf(a), authorshipOf(b)];
  return one && other && (one.copiedBy ?? other.copiedBy) ? one.timeMs - other.timeMs : 0;
}

/** Whether a resource was entered in error, in whichever status member its type uses. */
export function isEnteredInError(resource: JsonObject): boolean {
  const members = ['status', 'verificationStatus', 'docStatus', 'lifecycleStatus'];
  return members.some((member) =>
    conceptCodes(resource[member]).some((code) => /^entered[- ]in[- ]error$/i.test(code)),
  );
}
