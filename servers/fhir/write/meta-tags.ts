import {
  at,
  hasCorrectionTag,
  isAddedLabel,
  isObject,
  isStaffEntry,
  metaList,
  objectsOf,
  originOf,
  readDescription,
  RESTRICTED_LABEL,
  restricts,
  SERVER_TAG_SYSTEM,
  textOf,
  unmarkCorrection,
  withMetaLists,
  withoutDescription,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { allowedCodes } from '../format/structure.ts';

/**
 * The tags that this server adds to `meta.tag`, so that its state is stored in the record rather than
 * locally.
 */
const SYSTEM = SERVER_TAG_SYSTEM;
const ALIAS_SYSTEM = 'urn:phr-mesh:fhir:alias';
type Mark = 'chosen-id' | 'deleted' | 'relayed' | 'resolved' | `reported-${boolean}`;

export const SUBSETTED = {
  system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationValue',
  code: 'SUBSETTED',
};

const tagsOf = ({ meta }: Resource): JsonObject[] => (isObject(meta) ? objectsOf(meta['tag']) : []);

const isMarked = (resource: Resource, mark: Mark): boolean =>
  tagsOf(resource).some(({ system, code }) => system === SYSTEM && code === mark);

function withTags({ meta, ...rest }: Resource, tag: readonly JsonObject[]): Resource {
  const { tag: _, ...others } = isObject(meta) ? meta : {};
  const next = tag.length === 0 ? others : { ...others, tag };
  return Object.keys(next).length === 0 ? rest : { ...rest, meta: next };
}

export const marked = (resource: Resource, mark: Mark): Resource =>
  isMarked(resource, mark)
    ? resource
    : withTags(resource, [...tagsOf(resource), { system: SYSTEM, code: mark }]);

/** Removes the server's own tags, which callers may neither read nor set, and the description that it serves. */
export const withoutServerTags = (resource: Resource): Resource =>
  withTags(
    withoutDescription(resource),
    tagsOf(resource).filter(({ system }) => system !== SYSTEM && system !== ALIAS_SYSTEM),
  );

/** The served entry that a write replaces. */
interface Served {
  readonly resource: Resource;
  readonly hasMark?: boolean;
  readonly corrects?: string | undefined;
}

const isPlainLabel = (label: JsonObject): boolean =>
  label['system'] === RESTRICTED_LABEL.system &&
  label['code'] === RESTRICTED_LABEL.code &&
  !isAddedLabel(label);

/**
 * Removes what a client echoes of a read, because a stored label would outlive the patient's restriction. A label that
 * was added for another entry or by another server becomes the sender's own, so that a copy is withheld too.
 */
export function withoutEchoes(sent: Resource, served?: Served): Resource {
  const labels = metaList(sent, 'security');
  const current = served ? metaList(served.resource, 'security') : [];
  const isOwnTag =
    served === undefined || (served.corrects === undefined && hasCorrectionTag(served.resource));
  const resource = withoutDescription(isOwnTag ? sent : unmarkCorrection(sent));
  const withLabels = (security: readonly JsonObject[]): Resource => withMetaLists(resource, { security });
  const own = metaList(resource, 'security');
  const isOurs = served?.hasMark === true && !current.some(isPlainLabel);
  if (labels.some(isAddedLabel))
    return isOurs || own.some(isPlainLabel) ? resource : withLabels([...own, RESTRICTED_LABEL]);
  // Some clients keep only a label's system and code. The rest of `meta` then shows where they got it.
  const description = readDescription(sent['meta']);
  const isEcho = description
    ? restricts(description.restriction)
    : current.some(isAddedLabel) &&
      at(sent, 'meta', 'lastUpdated') === at(served?.resource, 'meta', 'lastUpdated');
  return isOurs && isEcho ? withLabels(own.filter((label) => !isPlainLabel(label))) : resource;
}

export const isSubsetted = (resource: Resource): boolean =>
  tagsOf(resource).some(({ system, code }) => system === SUBSETTED.system && code === SUBSETTED.code);

/**
 * Whether this server resolved the references. An imported export has the tag too, but may come from another
 * record.
 */
export const isWrittenHere = (resource: Resource): boolean =>
  isMarked(resource, 'resolved') && !hasSource(resource);

/** Like `isWrittenHere`, but also true for an update of an imported resource. */
export const wasSentHere = (resource: Resource): boolean => isMarked(resource, 'resolved');

/** Whether a resource is a version of an import. Any result can have an origin for its local codes. */
export const hasSource = (resource: Resource): boolean =>
  Object.keys(originOf(resource)).some((name) => name !== 'local');

export const aliasesOf = (resource: Resource): string[] =>
  isMarked(resource, 'resolved')
    ? tagsOf(resource).flatMap(({ system, code }) => (system === ALIAS_SYSTEM ? (textOf(code) ?? []) : []))
    : [];

export const withAliases = (resource: Resource, aliases: readonly string[]): Resource =>
  withTags(resource, [...tagsOf(resource), ...aliases.map((code) => ({ system: ALIAS_SYSTEM, code }))]);

/**
 * The id that a client assigned when it wrote the resource to this server. Other ids come from many systems
 * and are not unique, so those resources use their record id instead.
 */
export const clientAssignedId = (resource: Resource): string | undefined =>
  isMarked(resource, 'chosen-id') ? textOf(resource['id']) : undefined;

export const withClientAssignedId = (resource: Resource, id: string): Resource =>
  marked({ ...resource, id }, 'chosen-id');

/**
 * Marks a message so that it answers only what it names, because the server cannot tell a reply from a copy. The update of
 * a reply that an earlier release stored keeps its answers.
 */
export const withRelayNoted = (resource: Resource, before: Resource | undefined): Resource =>
  resource.resourceType === 'Communication' && (before === undefined || isMarked(before, 'relayed'))
    ? marked(resource, 'relayed')
    : resource;

/** Notes the sender's `reportedBoolean`, which the SDK overwrites when it opens an order that a staff account wrote. */
export function withReportedNoted(resource: Resource): Resource {
  const { reportedBoolean } = resource;
  return typeof reportedBoolean === 'boolean' ? marked(resource, `reported-${reportedBoolean}`) : resource;
}

/**
 * Restores the sender's `reportedBoolean` on a prescription that this server's account wrote. The staff tag
 * is kept.
 */
export function withReportedAsSent(resource: Resource): Resource {
  if (!isStaffEntry(resource) || !isWrittenHere(resource)) return resource;
  const { reportedBoolean: _, ...rest } = resource;
  const reportedBoolean = [true, false].find((value) => isMarked(resource, `reported-${value}`));
  return reportedBoolean === undefined ? rest : { ...rest, reportedBoolean };
}

/** Whether the resource was deleted by a caller who may not erase it. */
export const isMarkedDeleted = (resource: Resource): boolean => isMarked(resource, 'deleted');

const VERIFIED: Readonly<Record<string, string>> = {
  AllergyIntolerance: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-verification',
  Condition: 'http://terminology.hl7.org/CodeSystem/condition-ver-status',
};

/**
 * Marks a resource as entered in error, which all readers understand; undefined for a type that has no such
 * status.
 */
export function markDeleted(resource: Resource): Resource | undefined {
  const code = 'entered-in-error';
  const system = VERIFIED[resource.resourceType];
  if (system !== undefined) {
    const { clinicalStatus: _, ...rest } = resource;
    return marked({ ...rest, verificationStatus: { coding: [{ system, code }] } } as Resource, 'deleted');
  }
  const member = ['status', 'lifecycleStatus'].find((name) =>
    allowedCodes(resource.resourceType, name).includes(code),
  );
  return member === undefined ? undefined : marked({ ...resource, [member]: code }, 'deleted');
}
