import { isObject, objectsOf, textOf, type JsonObject, type Resource } from '#client/clinical';
import { allowedCodes } from '../format/structure.ts';

/** What this server notes on resources, in `meta.tag`, so that it lies in the record and not here. */
const SYSTEM = 'urn:phr-mesh:fhir';
type Mark = 'chosen-id' | 'deleted';

const tagsOf = ({ meta }: Resource): JsonObject[] => (isObject(meta) ? objectsOf(meta['tag']) : []);

const isMarked = (resource: Resource, mark: Mark): boolean =>
  tagsOf(resource).some(({ system, code }) => system === SYSTEM && code === mark);

function marked(resource: Resource, mark: Mark): Resource {
  if (isMarked(resource, mark)) return resource;
  const { meta } = resource;
  const tag = [...tagsOf(resource), { system: SYSTEM, code: mark }];
  return { ...resource, meta: { ...(isObject(meta) ? meta : {}), tag } };
}

/**
 * The id that a program gave a resource when it wrote it here. Other ids come from many systems and are not unique, so those
 * resources have the id of their record.
 */
export const clientAssignedId = (resource: Resource): string | undefined =>
  isMarked(resource, 'chosen-id') ? textOf(resource['id']) : undefined;

export const withClientAssignedId = (resource: Resource, id: string): Resource =>
  marked({ ...resource, id }, 'chosen-id');

/** Whether somebody who may not erase it has deleted it. */
export const isMarkedDeleted = (resource: Resource): boolean => isMarked(resource, 'deleted');

const VERIFIED: Readonly<Record<string, string>> = {
  AllergyIntolerance: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-verification',
  Condition: 'http://terminology.hl7.org/CodeSystem/condition-ver-status',
};

/** As entered in error, which every reader of the record understands; undefined for a type that can not say so. */
export function markDeleted(resource: Resource): Resource | undefined {
  const code = 'entered-in-error';
  const system = VERIFIED[resource.resourceType];
  if (system !== undefined) {
    const { clinicalStatus: _, ...rest } = resource;
    return marked({ ...rest, verificationStatus: { coding: [{ system, code }] } } as Resource, 'deleted');
  }
  const isSaid = allowedCodes(resource.resourceType, 'status').includes(code);
  return isSaid ? marked({ ...resource, status: code }, 'deleted') : undefined;
}
