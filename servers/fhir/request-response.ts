import { at, textOf, type Resource } from '#client/clinical';
import type { CallOptions, StoredFile } from '#client/sdk';
import type { AccessScopes } from './auth/access.ts';
import type { ChartNeed } from './account/chart-cache.ts';

/** The caller's access and call options. */
export interface FhirCaller extends CallOptions, Pick<FhirRequest, 'access'> {
  /** If given, an account may open only a part of each record. */
  readonly need?: ChartNeed | undefined;
}

/** A request as the router receives it, independent of the transport. */
export interface FhirRequest {
  readonly method: string;
  /** The path after the base, without a leading slash, e.g. `Observation/12`. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: Uint8Array;
  /**
   * The server's base URL for this caller, used for links in the response. It can contain the caller's token.
   */
  readonly base: string;
  /** The base URL without a token, for anything that is stored or sent to another party. */
  readonly publicBase: string;
  readonly signal: AbortSignal;
  /** The caller's permissions. */
  readonly access: AccessScopes;
  readonly header: (name: string) => string | undefined;
}

export interface FhirResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly resource?: Resource;
  /** A response body that is not a resource. */
  readonly text?: { readonly mediaType: string; readonly content: string | Uint8Array };
  /** A response body that is fetched while it is sent. */
  readonly file?: StoredFile;
}

export const versionIdOf = (resource: Resource): string => textOf(at(resource, 'meta', 'versionId')) ?? '';

export const etagOf = (resource: Resource): string => `W/"${versionIdOf(resource)}"`;

/** Whether the caller wants unknown parameters ignored instead of refused. */
export const prefersLenient = (request: FhirRequest): boolean =>
  /handling\s*=\s*lenient/.test(request.header('prefer') ?? '');

export const prefersStrict = (request: FhirRequest): boolean =>
  /handling\s*=\s*strict/.test(request.header('prefer') ?? '');

/** Whether to return the resource after a write. It is never returned to a caller without read access. */
export const shouldReturnResource = (request: FhirRequest, type: string): boolean =>
  request.access.allows(type, 'r') && !/return\s*=\s*minimal/.test(request.header('prefer') ?? '');

/** A resource with the headers needed for caching and version-aware updates. */
export const resourceResponse = (
  resource: Resource,
  status = 200,
  headers: Readonly<Record<string, string>> = {},
): FhirResponse => ({
  status,
  headers: {
    etag: etagOf(resource),
    'last-modified': new Date(textOf(at(resource, 'meta', 'lastUpdated')) ?? '').toUTCString(),
    ...headers,
  },
  resource,
});
