/** The entries of a batch or transaction, and of its response. */
import { unescape } from 'node:querystring';
import {
  isObject,
  isRestrictedBundle,
  objectsOf,
  readDescription,
  RESTRICTED_LABEL,
  restricts,
  takesBundleLabel,
  withholdingOf,
  textOf,
} from '#client/clinical';
import type { RecordSet } from '../account/record-set.ts';
import { ClientError } from '#client/sdk';
import { FhirError, fhirError, operationOutcome, toFhirError } from '../fhir-error.ts';
import {
  etagOf,
  prefersLenient,
  shouldReturnResource,
  type FhirRequest,
  type FhirResponse,
} from '../request-response.ts';
import { isSupportedType } from '../search/parameters.ts';
import { splitUrl } from '../search/query-parser.ts';
import { parseJsonBody, parseObjectBody } from '../write/resource-draft.ts';
import type { WriteResult } from '../write/resource-writer.ts';
import { locationHeader, parseWriteRequest, type WriteRequest } from './write-handlers.ts';

const ENTRIES_MAX = 1_000;

export interface BundleEntry {
  /** The entry as a standalone request, without a body. */
  readonly call: FhirRequest;
  readonly place: string;
  readonly value: unknown;
  readonly fullUrls: readonly string[];
}

/** The context needed to run a Bundle. */
export interface BundleContext {
  readonly records: RecordSet;
  readonly request: FhirRequest;
  /** Answers an entry that writes no record. */
  readonly route: (call: FhirRequest) => Promise<FhirResponse>;
}

const BUNDLE_TYPES = ['batch', 'transaction', 'message'] as const;

export function parseRequestBundle({ body }: FhirRequest): {
  type: (typeof BUNDLE_TYPES)[number];
  sent: readonly unknown[];
} {
  const bundle = parseObjectBody(body);
  const { resourceType, type: asked, entry = [] } = bundle;
  const type = BUNDLE_TYPES.find((one) => one === asked);
  if (resourceType !== 'Bundle' || type === undefined || !Array.isArray(entry))
    throw fhirError(
      400,
      'invalid',
      'the body must be a Bundle of type transaction, batch or message',
      'Bundle.type',
    );
  if (entry.length > ENTRIES_MAX)
    throw fhirError(413, 'too-costly', `a Bundle can have at most ${ENTRIES_MAX} entries`);
  const isRestricted = isRestrictedBundle(bundle);
  const sent = entry.map((one: unknown) =>
    isRestricted || restricts(readDescription(one)?.restriction) ? withBundleLabel(one) : one,
  );
  return { type, sent };
}

/** The Bundle is not stored, so its resources take its label, or that of an exported entry. */
function withBundleLabel(entry: unknown): unknown {
  if (!isObject(entry) || !isObject(entry['resource'])) return entry;
  const { resource } = entry;
  const { meta = {} } = resource;
  if (!isObject(meta) || !takesBundleLabel(resource) || withholdingOf(resource) !== undefined) return entry;
  const security = [...objectsOf(meta['security']), RESTRICTED_LABEL];
  return { ...entry, resource: { ...resource, meta: { ...meta, security } } };
}

export function parseEntries({ records, request }: BundleContext, sent: readonly unknown[]): BundleEntry[] {
  return sent.map((one, i): BundleEntry => {
    const { request: asked, resource: value, fullUrl } = isObject(one) ? one : {};
    const { method, url, ifMatch, ifNoneMatch, ifNoneExist } = isObject(asked) ? asked : {};
    const place = `Bundle.entry[${i}]`;
    if (typeof method !== 'string' || typeof url !== 'string')
      throw fhirError(400, 'required', `${place}.request needs method and url`, `${place}.request`);
    const [path, query] = splitUrl(records.relative(url).replace(/^\//, ''));
    const headers: Record<string, unknown> = {
      'if-match': ifMatch,
      'if-none-match': ifNoneMatch,
      'if-none-exist': ifNoneExist,
      prefer: prefersLenient(request) ? 'handling=lenient' : undefined,
    };
    const header = (name: string): string | undefined => textOf(headers[name]);
    const call = {
      ...request,
      method,
      path: unescape(path.replace(/\/$/, '')),
      query: new URLSearchParams(query),
      body: new Uint8Array(),
      header,
    };
    return {
      call,
      place: `${place}.resource`,
      value,
      fullUrls: typeof fullUrl === 'string' ? [fullUrl] : [],
    };
  });
}

export const isReadEntry = ({ call }: BundleEntry): boolean =>
  call.method === 'GET' || call.method === 'HEAD';

export const entryType = ({ call }: BundleEntry): string => call.path.split('/')[0] ?? '';

export function parseWriteEntry(entry: BundleEntry): WriteRequest {
  const { call, place, value, fullUrls } = entry;
  if (!isSupportedType(entryType(entry)))
    throw fhirError(
      400,
      'not-supported',
      `${place}: writing ${entryType(entry).slice(0, 64)} resources in a Bundle is not supported`,
      place,
    );
  return parseWriteRequest(call, {
    place,
    fullUrls,
    value: call.method === 'PATCH' ? patchIn(value, place) : value,
  });
}

/** Undefined for a read, and for an entry that will be refused when it runs. */
export function tryParseWriteEntry(entry: BundleEntry): WriteRequest | undefined {
  try {
    return parseWriteEntry(entry);
  } catch (error) {
    if (error instanceof FhirError) return undefined;
    throw error;
  }
}

/** A patch comes in a Bundle as a Binary: http://hl7.org/fhir/R4/http.html#patch */
function patchIn(value: unknown, place: string): unknown {
  const data = isObject(value) && value['resourceType'] === 'Binary' ? textOf(value['data']) : undefined;
  if (data !== undefined) return parseJsonBody(Buffer.from(data, 'base64'));
  throw fhirError(400, 'required', `${place} must be a Binary with a JSON Patch in it`, place);
}

export function writtenEntry(request: FhirRequest, result: WriteResult): object {
  if (result.status === 204)
    return { response: { status: '204', ...(result.outcome && { outcome: result.outcome }) } };
  const { view, status } = result;
  return {
    fullUrl: `${request.base}/${view.key}`,
    ...(shouldReturnResource(request, view.resource.resourceType) ? { resource: view.resource } : {}),
    response: {
      status: status === 201 ? '201 Created' : '200 OK',
      location: locationHeader(request.base, view),
      etag: etagOf(view.resource),
      lastModified: new Date(view.updatedMs).toISOString(),
    },
  };
}

export const answeredEntry = ({ status, resource }: FhirResponse): object => ({
  ...(resource && { resource }),
  response: { status: String(status) },
});

/** @throws the original error if it is an internal server error */
export function refusedEntry(error: unknown): object {
  if (!(error instanceof FhirError || error instanceof ClientError)) throw error;
  const { status, issues } = toFhirError(error);
  return { response: { status: String(status), outcome: operationOutcome(issues) } };
}
