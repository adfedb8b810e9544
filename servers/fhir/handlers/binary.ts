import { textOf, type JsonObject, type Resource } from '#client/clinical';
import { tryParseStoredResource } from '../account/chart-cache.ts';
import { parseObjectBody } from '../write/resource-draft.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';

/** Parses the body as a resource, or for a Binary as raw bytes: http://hl7.org/fhir/R4/binary.html#rest */
export function parseResourceBody({ body, header, path }: FhirRequest, type: string): JsonObject {
  const contentType = header('content-type');
  if (type !== 'Binary' || contentType === undefined) return parseObjectBody(body);
  const context = header('x-security-context');
  const isResource =
    /fhir\+json/i.test(contentType) ||
    (/json/i.test(contentType) && tryParseStoredResource(body)?.resourceType === type);
  const [, id] = path.split('/');
  const binary = isResource
    ? parseObjectBody(body)
    : {
        resourceType: type,
        ...(id !== undefined && { id }),
        contentType,
        data: Buffer.from(body).toString('base64'),
      };
  return { ...(context !== undefined && { securityContext: { reference: context } }), ...binary };
}

/** Whether the caller wants a Binary's content rather than the resource. */
export const wantsRawBinary = ({ header, query }: FhirRequest, type: string): boolean =>
  type === 'Binary' &&
  !/json|xml/i.test(query.get('_format') ?? '') &&
  !/json|fhir/i.test(header('accept') ?? 'json');

/** Prevent script execution and content sniffing. */
export const DOWNLOAD_HEADERS = {
  'content-disposition': 'attachment',
  'content-security-policy': "default-src 'none'; sandbox",
  'x-content-type-options': 'nosniff',
};

export const rawBinaryResponse = (resource: Resource): FhirResponse => ({
  status: 200,
  headers: DOWNLOAD_HEADERS,
  text: {
    mediaType: textOf(resource['contentType']) ?? 'application/octet-stream',
    content: Buffer.from(textOf(resource['data']) ?? '', 'base64'),
  },
});
