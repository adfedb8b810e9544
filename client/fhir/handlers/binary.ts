import { textOf, type JsonObject, type Resource } from '#client/clinical';
import { parseObjectBody } from '../write/resource-draft.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';

const isJson = (type: string | undefined): boolean => type === undefined || /json/i.test(type);

/** A resource, or for a Binary the bytes themselves: http://hl7.org/fhir/R4/binary.html#rest */
export function parseResourceBody({ body, header }: FhirRequest, type: string): JsonObject {
  const contentType = header('content-type');
  if (type !== 'Binary' || contentType === undefined || isJson(contentType)) return parseObjectBody(body);
  const context = header('x-security-context');
  return {
    resourceType: 'Binary',
    contentType: contentType.split(';')[0],
    data: Buffer.from(body).toString('base64'),
    ...(context === undefined ? {} : { securityContext: { reference: context } }),
  };
}

/** Whether the caller wants what is in a Binary, and not the resource around it. */
export const wantsRawBinary = ({ header }: FhirRequest, type: string): boolean =>
  type === 'Binary' && !/json|fhir/i.test(header('accept') ?? 'json');

/** Whatever it is, it runs no script here and is taken for nothing else. */
export const rawBinaryResponse = (resource: Resource): FhirResponse => ({
  status: 200,
  headers: {
    'content-disposition': 'attachment',
    'content-security-policy': "default-src 'none'; sandbox",
    'x-content-type-options': 'nosniff',
  },
  text: {
    mediaType: textOf(resource['contentType']) ?? 'application/octet-stream',
    content: Buffer.from(textOf(resource['data']) ?? '', 'base64'),
  },
});
