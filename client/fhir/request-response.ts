import { at, textOf, type Resource } from '#client/clinical';
import type { CallOptions } from '#client/sdk';
import type { AccessScopes } from './auth/access.ts';

/** Who asks, and how long she waits. */
export type FhirCaller = CallOptions & { readonly access: AccessScopes };

/** One call as the router takes it, whatever brought it. */
export interface FhirRequest {
  readonly method: string;
  /** Behind the base, without its slash: `Observation/12`. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: Uint8Array;
  /** Where this caller reaches the server, for the links in its answer. It can contain the caller's token. */
  readonly base: string;
  /** The same address without a token, for everything that is stored or reaches somebody else. */
  readonly publicBase: string;
  readonly signal: AbortSignal;
  /** What the caller may do. */
  readonly access: AccessScopes;
  readonly header: (name: string) => string | undefined;
}

export interface FhirResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly resource?: Resource;
  /** In place of a resource. */
  readonly text?: { readonly mediaType: string; readonly content: string | Uint8Array };
}

export const versionIdOf = (resource: Resource): string => textOf(at(resource, 'meta', 'versionId')) ?? '';

export const etagOf = (resource: Resource): string => `W/"${versionIdOf(resource)}"`;

/** Whether the caller wants unknown parameters ignored instead of refused. */
export const prefersLenient = (request: FhirRequest): boolean =>
  /handling\s*=\s*lenient/.test(request.header('prefer') ?? '');

export const prefersStrict = (request: FhirRequest): boolean =>
  /handling\s*=\s*strict/.test(request.header('prefer') ?? '');

/** Whether a writer gets back what is there now; who may not read it does not. */
export const shouldReturnResource = (request: FhirRequest, type: string): boolean =>
  request.access.allows(type, 'r') && !/return\s*=\s*minimal/.test(request.header('prefer') ?? '');

/** A resource with what caches and careful writers need. */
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
