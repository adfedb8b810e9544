import { objectsOf, type JsonObject } from '../resource.ts';

/** The FHIR elements that hold attachments. */
const ATTACHMENTS: readonly (readonly [member: string, inner?: string])[] = [
  ['content', 'attachment'],
  ['content'],
  ['presentedForm'],
  ['photo'],
  ['image'],
  ['sourceAttachment'],
  ['payload', 'contentAttachment'],
  ['valueAttachment'],
];

/** The attachments that an entry's page shows. Each has its data or a URL. */
export const attachmentsIn = (resource: JsonObject): JsonObject[] =>
  ATTACHMENTS.flatMap(([member, inner]) =>
    objectsOf(resource[member]).flatMap((one) => objectsOf(inner === undefined ? one : one[inner])),
  ).filter((one) => one['data'] !== undefined || one['url'] !== undefined);
