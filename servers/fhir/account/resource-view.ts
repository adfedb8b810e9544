import {
  authorshipOf,
  categoryOf,
  compareDetails,
  createRecordContext,
  deathOf,
  describeEntry,
  detailsAgree,
  elementsOf,
  hasSeveralSubjects,
  isNeverPersonal,
  isObject,
  isSamePerson,
  isShared,
  isStated,
  lastSavedPatient,
  mapSubjects,
  markCorrection,
  mayCollide,
  objectsOf,
  originOf,
  parseReference,
  PERSON_SYSTEM,
  referencesIn,
  subjectPathOf,
  subjectReferences,
  textOf,
  toR4,
  withDeathOf,
  withDescription,
  withoutFalseClaim,
  type EntryDescription,
  type JsonObject,
  type LedgerFacts,
  type Phrase,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { DESK_SYSTEM, deskSystemOf, type Hit } from '#client/sdk';
import { mapReferences, splitVersion } from '../format/exact-json.ts';
import {
  aliasesOf,
  clientAssignedId,
  hasSource,
  isMarkedDeleted,
  isWrittenHere,
  wasSentHere,
  withoutServerTags,
} from '../write/meta-tags.ts';

/** One stored version of a resource. */
export interface StoredResourceVersion {
  readonly resource: Resource;
  /** When it was anchored. */
  readonly timeMs: number;
  /** Hex id of the record that holds it; absent for a resource that this server generated. */
  readonly recordId?: string;
  /** The record that a newer version must replace; absent if the resource is not a record of its own. */
  readonly hit?: Hit;
}

/** A resource with all its versions, oldest first. */
export interface StoredResource {
  /** The id of its first record, which stays the same when the resource changes. */
  readonly id: string;
  readonly versions: readonly StoredResourceVersion[];
  /** The number of earlier versions that are missing from `versions` for now. */
  readonly unavailableVersions?: number;
}

/** A resource as callers see it: with the server's id, version and references. */
export interface ResourceView {
  /** `Type/id`. */
  readonly key: string;
  readonly resource: Resource;
  /** Hex id of the account whose record holds it, or `NO_PATIENT`. */
  readonly patient: string;
  readonly createdMs: number;
  readonly updatedMs: number;
  /** A deleted resource keeps its id and its history. */
  readonly isDeleted: boolean;
  /** For a patient's correction: the hex id of the clinician's record. */
  readonly corrects?: string | undefined;
  readonly kept: StoredResource;
  /** Rewrites the references in a stored version to use this server's public ids. */
  readonly link: (stored: Resource) => Resource;
  /** Describes a stored version. The description is served in `meta`, and is never stored. */
  readonly describe?: ((stored: Resource) => EntryDescription) | undefined;
  /** Whether the entry is or was withheld. */
  readonly hasMark?: boolean;
  /** For an imported Patient: the account's own, whose desk numbers it is served with. */
  readonly deskRecord?: StoredResource;
  /** For the owner: names the sources that disagree about her death, whose Patients are not served. */
  readonly deathDispute?: Phrase;
}

/** Stands for the server of an imported file that names none. */
const UNKNOWN_SERVER = 'https://unknown-source.invalid';

/** The value of `patient` for a resource in the `SharedStore`. */
export const NO_PATIENT = '';

/**
 * Presents a record as if it came from one server. Its resources came from many systems with their own ids.
 * Here each gets one id, and references by old id, `urn:uuid:` or identifier are rewritten to it.
 * `Patient/<account>` is the patient.
 * @param facts without them, the resources are not described
 */
export function buildResourceViews(
  patient: string,
  all: readonly StoredResource[],
  nowMs: number,
  facts?: LedgerFacts,
): ResourceView[] {
  const context = createRecordContext(all.map(newestResource), { nowMs });
  // A resource that clients maintain through this server stays visible even if an import reuses its id. This
  // covers Patients, and other resources that did not come from an import.
  const isMaintained = (kept: StoredResource): boolean =>
    wasWrittenHere(kept) &&
    newestVersion(kept).hit?.corrects === undefined &&
    (newestResource(kept).resourceType === 'Patient' || !hasSource(newestResource(kept))) &&
    (kept.versions.length > 1 || clientAssignedId(newestResource(kept)) !== undefined);
  const standing = all.filter((kept) => isMaintained(kept) || !context.isSuperseded(newestResource(kept)));
  const self = `Patient/${patient}`;
  const [person, ...duplicates] = ownPatients(standing, context);
  const keys = keysOf(standing);
  for (const kept of person === undefined ? [] : [person, ...duplicates]) keys.set(kept, self);
  const link = createLinker(keys, self, context);
  const describerOf = (kept: StoredResource, corrects: string | undefined): ResourceView['describe'] => {
    const newest = newestResource(kept);
    // The copy of a shared resource stands for those in other records too.
    if (facts === undefined || isShared(newest)) return undefined;
    const category = newestVersion(kept).hit?.compartment.category;
    return (stored) => {
      const isCorrected = context.correctionsOf(stored).length > 0;
      const { author, ...rest } = describeEntry(stored, facts, { category, corrects, isCorrected });
      // Lists of patients come from the index, which has no authors. A sender learns nothing from its own account's role.
      const isSaid =
        newest.resourceType !== 'Patient' && (author?.name !== undefined || !isWrittenHere(stored));
      return author && isSaid ? { ...rest, author } : rest;
    };
  };
  // Senders find the patient by her numbers. Typed details must not hide an import's, nor an import the desk's.
  const isCompleted = person !== undefined && !wasWrittenHere(person);
  const deskRecord =
    isCompleted && !isStated(newestResource(person)) ? findDeskRecord(person, duplicates) : undefined;
  const { details, deathDispute } = context;
  const complete = (version: Resource): Resource => {
    // The owner has the death that her banner shows, whichever source has reported it.
    const lacksDeath =
      person && version === newestResource(person) && details && deathOf(details) && !deathOf(version);
    return lacksDeath ? withDeathOf(withDetails(version), details) : withDetails(version);
  };
  const withDetails = (stored: Resource): Resource => {
    if (!isCompleted || toR4(stored) !== context.patient) return link(stored);
    return link(isStated(stored) ? (context.details ?? stored) : withDeskNumbers(stored, deskRecord));
  };
  const views = [...keys]
    .filter(([kept]) => !duplicates.includes(kept))
    .map(([kept, key]) => {
      const corrected = context.correctedEntry(newestResource(kept));
      const served = corrected ? (stored: Resource) => markCorrection(link(stored)) : complete;
      const corrects = authorshipOf(corrected)?.record;
      const view = {
        ...buildResourceView({ patient, key, kept, link: served, describe: describerOf(kept, corrects) }),
        hasMark: facts?.restrictions.has(authorshipOf(newestResource(kept))?.record ?? '') ?? false,
        ...(kept === person && deskRecord && hasSource(newestResource(kept)) && { deskRecord }),
        ...(kept === person && deathDispute && { deathDispute }),
      };
      // A guardian's deletion is stored as a correction, so it stays visible to readers.
      return corrected ? { ...view, isDeleted: false, corrects } : view;
    });
  return person === undefined ? [placeholderPatient(patient), ...views] : views;
}

export function buildResourceView(
  init: Pick<ResourceView, 'patient' | 'key' | 'kept'> & Partial<Pick<ResourceView, 'link' | 'describe'>>,
): ResourceView {
  const { patient, key, kept, link = (stored) => stored, describe } = init;
  const { resource: stored, timeMs } = newestVersion(kept);
  const { resourceType, id: _, meta, ...rest } = withoutServerTags(link(withoutFalseClaim(stored)));
  const version = {
    versionId: String(kept.versions.length + (kept.unavailableVersions ?? 0)),
    lastUpdated: new Date(timeMs).toISOString(),
  };
  const resource = {
    resourceType,
    id: key.slice(resourceType.length + 1),
    meta: { ...(isObject(meta) && meta), ...version },
    ...rest,
  };
  return {
    key,
    resource: describe ? withDescription(resource, describe(stored)) : resource,
    patient,
    createdMs: createdMs(kept),
    updatedMs: timeMs,
    isDeleted: isMarkedDeleted(stored),
    kept,
    link,
    describe,
  };
}

/** Each version as it was served while it was current, oldest first. */
export const versionViews = (view: ResourceView): ResourceView[] =>
  view.kept.versions.map((_, i, all) =>
    i === all.length - 1
      ? view
      : buildResourceView({ ...view, kept: { ...view.kept, versions: all.slice(0, i + 1) } }),
  );

export function newestVersion({ versions }: StoredResource): StoredResourceVersion {
  const newest = versions.at(-1);
  if (newest === undefined) throw new Error('a resource without a version');
  return newest;
}

export const newestResource = (kept: StoredResource): Resource => newestVersion(kept).resource;

/** Whether the server generated this Patient, because the record has none that it can read. */
export const isPlaceholder = (view: ResourceView): boolean => view.createdMs === 0;

/** Whether an unopened record may be a newer version of a resource, such as a later import. */
export function mayReplace(
  { compartment, timeMs }: Hit,
  { kept, resource, updatedMs }: ResourceView,
): boolean {
  const category = newestVersion(kept).hit?.compartment.category ?? categoryOf(resource);
  return compartment.category === category && timeMs >= updatedMs;
}

/** A record can also hold the Patient of a relative. */
export const isRecordOwner = ({ key, patient }: ResourceView): boolean => key === `Patient/${patient}`;

/** Whether the current version was written through a server, which stores it with its references resolved. */
export const isMaintainedHere = ({ kept }: ResourceView): boolean => isWrittenHere(newestResource(kept));

/** The ids under which clients have sent this Patient. Those that came with an import belong to another server. */
export function patientAliases({ kept }: ResourceView): string[] {
  const versions = kept.versions.map(({ resource }) => resource);
  const imported = versions.slice(0, 1).flatMap(aliasesOf);
  const own = versions.flatMap((one) =>
    aliasesOf(one).filter((id) => isWrittenHere(one) || !imported.includes(id)),
  );
  return [...new Set(own)];
}

/**
 * Removes duplicate copies of shared resources. The copy with the longest history is kept, because it is the
 * original.
 */
export function withoutCopies(views: readonly ResourceView[]): ResourceView[] {
  const originals = new Map<string, ResourceView>();
  for (const view of views.filter(({ resource }) => isShared(resource)).toSorted(originalFirst))
    if (!originals.has(view.key)) originals.set(view.key, view);
  return views.filter((view) => !isShared(view.resource) || originals.get(view.key) === view);
}

const originalFirst = (a: ResourceView, b: ResourceView): number =>
  Number(b.patient === NO_PATIENT) - Number(a.patient === NO_PATIENT) ||
  b.kept.versions.length - a.kept.versions.length ||
  a.createdMs - b.createdMs;

const createdMs = ({ versions }: StoredResource): number => versions[0]?.timeMs ?? 0;

const wasWrittenHere = ({ versions }: StoredResource): boolean =>
  versions.some(({ resource }) => isWrittenHere(resource));

/**
 * The Patient resources that describe the record's owner. The first is served as the owner; it is the one
 * that clients maintain through this server, if there is one.
 */
function ownPatients(standing: readonly StoredResource[], { patient }: RecordContext): StoredResource[] {
  const people = standing.filter((kept) => newestResource(kept).resourceType === 'Patient');
  const [maintained] = people.filter(wasWrittenHere).toSorted((a, b) => createdMs(a) - createdMs(b));
  const first = maintained ?? people.find((kept) => toR4(newestResource(kept)) === patient);
  if (first === undefined) return [];
  // Earlier versions count, so that correcting a date of birth does not detach the patient's imports.
  const isOwner = (kept: StoredResource): boolean =>
    first.versions.some(({ resource }) => isSamePerson(toR4(newestResource(kept)), toR4(resource)));
  return [first, ...people.filter((kept) => kept !== first && isOwner(kept))];
}

/**
 * The account's own Patient, if its desk numbers may be served with `served`. Messages are checked against the details of
 * `served`, so those must identify the person whom the desk enrolled, or have done so before an update renamed her.
 */
function findDeskRecord(
  served: StoredResource,
  duplicates: readonly StoredResource[],
): StoredResource | undefined {
  const own = lastSavedPatient(duplicates.map(newestResource));
  if (own === undefined) return undefined;
  const versions = served.versions.map(({ resource }) => resource);
  const imported = versions.findLastIndex((one) => !wasSentHere(one));
  const isCertain = versions.slice(Math.max(imported, 0)).some((version) => {
    const details = compareDetails(own, toR4(version));
    return (
      detailsAgree(details) && details.born === 'same' && ![details.given, details.family].includes('unknown')
    );
  });
  return isCertain ? duplicates.find((kept) => newestResource(kept) === own) : undefined;
}

function withDeskNumbers(served: Resource, deskRecord: StoredResource | undefined): Resource {
  const numbers = objectsOf(deskRecord && newestResource(deskRecord)['identifier']).filter(({ system }) =>
    String(system).startsWith(DESK_SYSTEM),
  );
  if (numbers.length === 0) return served;
  // An imported export may have the same numbers, whose issuer is then unknown.
  const isCopy = ({ system, value }: JsonObject): boolean =>
    numbers.some(
      (one) => one['value'] === value && [one['system'], deskSystemOf(undefined)].includes(system),
    );
  return {
    ...served,
    identifier: [...objectsOf(served['identifier']).filter((one) => !isCopy(one)), ...numbers],
  };
}

/**
 * Removes the numbers that `withDeskNumbers` added to an imported Patient. Stored there, they would make it pass for the
 * account's own, and would outlast a correction.
 */
export function withoutAddedNumbers(resource: Resource, current: ResourceView): Resource {
  const stored = newestResource(current.kept);
  if (!isRecordOwner(current) || !hasSource(stored) || isStated(stored)) return resource;
  const has = ({ identifier }: Resource, { system, value }: JsonObject): boolean =>
    objectsOf(identifier).some((one) => one['system'] === system && one['value'] === value);
  const { identifier: sent, ...rest } = resource;
  const identifier = objectsOf(sent).filter((one) => has(stored, one) || !has(current.resource, one));
  return identifier.length === 0 ? rest : { ...resource, identifier };
}

function keysOf(standing: readonly StoredResource[]): Map<StoredResource, string> {
  const keys = new Map<StoredResource, string>();
  const taken = new Set<string>();
  // If two clients assigned the same id concurrently, the resource that was created first keeps it.
  for (const kept of standing.toSorted((a, b) => createdMs(a) - createdMs(b) || (a.id < b.id ? -1 : 1))) {
    const resource = newestResource(kept);
    const type = resource.resourceType;
    const wanted = `${type}/${clientAssignedId(resource) ?? kept.id}`;
    keys.set(kept, taken.has(wanted) || type === 'Patient' ? `${type}/${kept.id}` : wanted);
    taken.add(wanted);
  }
  return keys;
}

function createLinker(
  keys: ReadonlyMap<StoredResource, string>,
  self: string,
  context: RecordContext,
): ResourceView['link'] {
  /** A name that is shared by several resources maps to undefined. */
  const byName = new Map<string, string | undefined>();
  const byResource = new Map<Resource | undefined, string>();
  const subjects = new Set<unknown>();
  const served = new Set(keys.values());
  for (const [kept, key] of keys) {
    const resource = newestResource(kept);
    const type = resource.resourceType;
    const conditions = objectsOf(resource['identifier']).map((one) => conditionFor(type, one));
    for (const name of [`${type}/${kept.id}`, ...conditions])
      byName.set(name, byName.has(name) && byName.get(name) !== key ? undefined : key);
    const uuid = `urn:uuid:${textOf(resource['id']) ?? kept.id}`;
    if (!byName.has(uuid)) byName.set(uuid, key);
    byResource.set(toR4(resource), key);
    for (const { reference } of subjectReferences(resource)) subjects.add(reference);
  }

  /**
   * References stored by this server need no rewriting, except those that name a resource in the same record
   * by UUID.
   */
  const linkResolved = (reference: string): string => {
    const [plain, version] = splitVersion(reference);
    return plain.startsWith('urn:uuid:') ? (byName.get(plain) ?? plain) + version : reference;
  };
  const linkForeign = (reference: string, from: Resource): string => {
    const [plain] = splitVersion(reference);
    const { server, file, fileId } = originOf(from);
    const isSourceId = (server ?? file ?? fileId) !== undefined && !plain.includes('?') && mayCollide(plain);
    const known =
      byResource.get(context.resolve(plain, from)) ?? (isSourceId ? undefined : byName.get(plain));
    // Drop the version, because another server's version numbers do not apply here.
    if (known !== undefined) return known === plain ? reference : known;
    const isOwner =
      parseReference(plain).type === 'Patient' &&
      subjects.has(reference) &&
      !context.isSomebodyElse(plain, from);
    if (isOwner) return self;
    // Left as it is, the reference would lead to a resource to which a client has given the same id.
    // That resource may also be in the shared store or in another patient's record.
    const mayMislead = served.has(plain) || isClinicalContent(plain);
    return isSourceId && mayMislead ? atSource(reference, from) : reference;
  };
  /**
   * Whether a subject refers to the record's owner. Used for subjects that do not reference a resource on a
   * server.
   */
  const meansOwner = (subject: JsonObject, from: Resource): boolean => {
    const { reference, identifier, type = 'Patient' } = subject;
    if (type !== 'Patient' || !/^(?:$|#|urn:|Patient\?)/.test(textOf(reference) ?? '')) return false;
    if (isObject(identifier) && byName.get(conditionFor('Patient', identifier)) === self) return true;
    // In an imported file, a subject with another number in the owner's identifier system may be a different
    // person. This does not apply to local writers, who chose this record deliberately.
    const isOtherNumber =
      isObject(identifier) &&
      originOf(from).file !== undefined &&
      objectsOf(context.details?.['identifier']).some(({ system }) => system === identifier['system']);
    return !hasSeveralSubjects(from.resourceType) && !isOtherNumber && !context.isSomebodyElse(subject, from);
  };

  return (stored) => {
    const refer = isWrittenHere(stored)
      ? linkResolved
      : (reference: string) => linkForeign(reference, stored);
    const linked = withDefaultSubject(mapReferences(stored, refer) as Resource, self);
    return mapSubjects(linked, (subject) =>
      meansOwner(subject, stored) ? { ...subject, reference: self } : subject,
    );
  };
}

/** Whether a relative reference names anything but staff and places, which the source may also send to the shared store. */
function isClinicalContent(reference: string): boolean {
  const { key, type } = parseReference(reference);
  if (type === undefined || key !== reference) return false;
  return type === 'Medication' || type === 'Substance' || !isNeverPersonal(type);
}

const atSource = (reference: string, from: Resource): string =>
  `${originOf(from).server ?? UNKNOWN_SERVER}/${reference}`;

/** The relative references of an import that are served with its source's address, because their targets are missing. */
export function missingTargets({ resource, kept }: ResourceView): string[] {
  const stored = newestResource(kept);
  if (!hasSource(stored)) return [];
  const served = new Set(referencesIn(resource));
  return referencesIn(stored)
    .map((reference) => atSource(reference, stored))
    .filter((reference) => served.has(reference));
}

export const conditionFor = (type: string, { system, value }: JsonObject): string =>
  `${type}?identifier=${textOf(system) ?? ''}|${textOf(value) ?? ''}`;

/** A resource without a subject is about the owner of its record, and a search by patient must find it. */
function withDefaultSubject(resource: Resource, reference: string): Resource {
  const path = subjectPathOf(resource.resourceType);
  const isImplied = (path === 'subject' || path === 'patient' || path === 'for') && !isShared(resource);
  const isMissing = isImplied && (resource[path] ?? resource['patient']) === undefined;
  if (!isMissing) return resource;
  const isList = elementsOf(resource.resourceType)?.get(path)?.isList;
  return { ...resource, [path]: isList ? [{ reference }] : { reference } };
}

function placeholderPatient(patient: string): ResourceView {
  const resource = { resourceType: 'Patient', identifier: [{ system: PERSON_SYSTEM, value: patient }] };
  const kept = { id: patient, versions: [{ resource, timeMs: 0 }] };
  return buildResourceView({ patient, key: `Patient/${patient}`, kept });
}
