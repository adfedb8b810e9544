import * as z from 'zod/mini';
import * as api from '#node/api';
import type { BodyKind } from './body-reader.ts';

export const STORE_BLOCKS_MAX = 256;

/** The decoded body of `POST /store`. The size of all blocks is bounded by the request itself. */
export const storeRequestSchema = z.strictObject({
  blocks: z
    .array(z.strictObject({ codec: z.enum(['raw', 'dag-cbor']), bytes: z.instanceof(Uint8Array) }))
    .check(z.minLength(1), z.maxLength(STORE_BLOCKS_MAX)),
});

export type ApiRoute = (typeof api.ROUTES)[number];
export type RouteKey<R extends ApiRoute = ApiRoute> = R extends ApiRoute
  ? `${R['method']} ${R['path']}`
  : never;

/** ROUTES refers to a JSON body by the name under which `#node/api` exports its schema. */
type SchemaName = Extract<keyof typeof api, `${string}Schema`>;
const SCHEMAS: Readonly<Record<SchemaName, z.ZodMiniType>> = api;

export type RequestOf<R extends ApiRoute> = R extends { request: infer Name }
  ? Name extends SchemaName
    ? z.infer<(typeof api)[Name]>
    : z.infer<typeof storeRequestSchema>
  : undefined;

export function routeKey(route: ApiRoute): RouteKey {
  return `${route.method} ${route.path}` as RouteKey;
}

export function bodyKindOf(route: ApiRoute): BodyKind {
  if (!('request' in route)) return 'none';
  return route.request === 'dag-cbor' ? 'dag-cbor' : 'json';
}

/** The schema of a route's decoded body; undefined for a route without a body. */
export function requestSchemaOf(route: ApiRoute): z.ZodMiniType | undefined {
  if (!('request' in route)) return undefined;
  return route.request === 'dag-cbor' ? storeRequestSchema : SCHEMAS[route.request];
}

/**
 * The schema of a JSON response. The server parses every response with it, so unlisted fields are never sent.
 */
export function responseSchemaOf(route: ApiRoute): z.ZodMiniType | undefined {
  return isSchemaName(route.response) ? SCHEMAS[route.response] : undefined;
}

const PATTERNS = api.ROUTES.map((route) => {
  const path = `${api.API_PREFIX}${route.path}`.replaceAll('.', String.raw`\.`);
  return { method: route.method, pattern: new RegExp(`^${path.replace(/:[a-z]+/, '[^/]+')}$`) };
});

/** The HTTP methods that a path supports, for 405 responses. */
export function allowedMethods(path: string): string[] {
  return PATTERNS.filter(({ pattern }) => pattern.test(path)).map(({ method }) => method);
}

function isSchemaName(name: string): name is SchemaName {
  return name.endsWith('Schema');
}
