import {
  createRecordContext,
  isObject,
  isSamePerson,
  objectsOf,
  textOf,
  toR4,
  type JsonObject,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import type { Hit } from '#client/sdk';
import { mapReferences } from '../format/exact-json.ts';
import { clientAssignedId, isMarkedDeleted } from '../write/meta-tags.ts';

/** One version of a resource, as it was kept. */
export interface StoredResourceVersion {
  readonly resource: Resource;
  /** When it was anchored. */
  readonly timeMs: number;
  /** Hex id of the record that holds it; absent for what this server made up. */
  readonly recordId?: string;
  /** What a newer version replaces; absent for what is no record of its own. */
  readonly hit?: Hit;
}

/** A resource of a record with all its versions, the oldest first. */
export interface StoredResource {
  /** Id of its first record: stays when the resource changes. */
  readonly id: string;
  readonly versions: readonly StoredResourceVersion[];
}

/** A resource as callers see it: with the server's id, version and references. */
export interface ResourceView {
  /** `Type/id`. */
  readonly key: string;
  readonly resource: Resource;
  /** Hex id of the account whose record it is of. */
  readonly patient: string;
  readonly createdMs: number;
  readonly updatedMs: number;
  /** It is there no more, but its id and its past are. */
  readonly isDeleted: boolean;
  readonly kept: StoredResource;
}

type Refer = (reference: string, from: Resource) => string;

/**
 * A record as one server would have it. Its resources came from many systems with ids of their own: here each has one id,
 * and what refers to another by an old id, as `urn:uuid:` or by an identifier refers to the id that it has here.
 * Whose record it is says the account: `Patient/<account>` is the patient, whatever her numbers elsewhere.
 */
export function buildResourceViews(
  patient: string,
  all: readonly StoredResource[],
  nowMs: number,
): ResourceView[] {
  const newest = all.map((kept) => [kept, newestOf(kept).resource] as const);
  const context = createRecordContext(
    newest.map(([, resource]) => resource),
    { nowMs },
  );
  const standing = newest.filter(([, resource]) => !context.isSuperseded(resource));
  const self = `Patient/${patient}`;
  const keys = keysOf(standing, self, context);
  const refer = referencesIn(standing, keys, self, context);
  const views = standing.flatMap(([kept, resource]) => {
    const key = keys.get(kept) ?? '';
    // Several hospitals wrote down who she is: the newest word of it stands for all.
    return key === self && resource !== context.patient ? [] : [buildResourceView(patient, key, kept, refer)];
  });
  return views.some(({ key }) => key === self) ? views : [placeholderPatient(patient), ...views];
}

const newestOf = ({ versions }: StoredResource): StoredResourceVersion => {
  const newest = versions.at(-1);
  if (newest === undefined) throw new Error('a resource without a version');
  return newest;
};

type Standing = readonly (readonly [StoredResource, Resource])[];

function keysOf(standing: Standing, self: string, { patient }: RecordContext): Map<StoredResource, string> {
  const chosen = new Map<string, StoredResource>();
  for (const [kept, resource] of standing) {
    const key = `${resource.resourceType}/${clientAssignedId(resource) ?? kept.id}`;
    const other = chosen.get(key);
    // Two programs chose the same at the same time: it stays with the first.
    if (other === undefined || createdMs(kept) < createdMs(other)) chosen.set(key, kept);
  }
  const keys = new Map([...chosen].map(([key, kept]) => [kept, key]));
  return new Map(
    standing.map(([kept, resource]) => {
      const { resourceType: type } = resource;
      const isSelf = type === 'Patient' && patient !== null && isSamePerson(resource, patient);
      return [kept, isSelf ? self : (keys.get(kept) ?? `${type}/${kept.id}`)];
    }),
  );
}

const createdMs = ({ versions }: StoredResource): number => versions[0]?.timeMs ?? 0;

/** By whatever name the record calls its resources. */
function referencesIn(
  standing: Standing,
  keys: ReadonlyMap<StoredResource, string>,
  self: string,
  context: RecordContext,
): Refer {
  const names = new Map<string, string>();
  const keyOf = new Map<Resource | undefined, string>();
  for (const [kept, resource] of standing) {
    const key = keys.get(kept) ?? '';
    const { resourceType: type } = resource;
    names.set(`${type}/${kept.id}`, key);
    for (const { system, value } of objectsOf(resource['identifier']))
      names.set(`${type}?identifier=${textOf(system) ?? ''}|${textOf(value) ?? ''}`, key);
    keyOf.set(toR4(resource), key);
  }
  return (reference, from) => {
    const plain = reference.replace(/\/_history\/[^/]+$/, '');
    const known = keyOf.get(context.resolve(plain, from)) ?? names.get(plain);
    if (known !== undefined) return known;
    return plain.startsWith('Patient/') && !context.isSomebodyElse(plain, from) ? self : reference;
  };
}

/** A version as callers see it. */
export function buildVersionView(
  { key, kept, resource }: Pick<ResourceView, 'key' | 'kept' | 'resource'>,
  version: number,
): Resource | undefined {
  const one = kept.versions[version - 1];
  if (one === undefined) return undefined;
  if (version === kept.versions.length) return resource;
  return withServerMetadata(one, key, version, (reference) => reference);
}

function buildResourceView(patient: string, key: string, kept: StoredResource, refer: Refer): ResourceView {
  const newest = newestOf(kept);
  return {
    key,
    resource: withServerMetadata(newest, key, kept.versions.length, refer),
    patient,
    createdMs: createdMs(kept),
    updatedMs: newest.timeMs,
    isDeleted: isMarkedDeleted(newest.resource),
    kept,
  };
}

function withServerMetadata(
  { resource, timeMs }: StoredResourceVersion,
  key: string,
  version: number,
  refer: Refer,
): Resource {
  const { resourceType, id: _, meta, ...rest } = resource;
  const lastUpdated = new Date(timeMs).toISOString();
  return {
    resourceType,
    id: key.slice(resourceType.length + 1),
    meta: { ...(isObject(meta) ? meta : {}), versionId: String(version), lastUpdated },
    ...(mapReferences(rest, (reference) => refer(reference, resource)) as JsonObject),
  };
}

/** Whose record says nothing of who she is. */
function placeholderPatient(patient: string): ResourceView {
  const resource = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:phr-mesh:person', value: patient }],
  };
  const kept = { id: patient, versions: [{ resource, timeMs: 0 }] };
  return buildResourceView(patient, `Patient/${patient}`, kept, (reference) => reference);
}
