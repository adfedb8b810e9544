import {
  adviceNotesSchema,
  adviceReadRequestSchema,
  adviceRequestSchema,
  adviceThreadsSchema,
  API_PREFIX,
  backupsSchema,
  basicStatusSchema,
  certifiedHeadSchema,
  challengeRequestSchema,
  challengeSchema,
  conversionsRequestSchema,
  conversionsSchema,
  directoryRequestSchema,
  directorySchema,
  genesisSchema,
  hardeningRequestSchema,
  hardeningSchema,
  identitiesRequestSchema,
  identitiesSchema,
  identityKeySchema,
  institutionsSchema,
  keptViewSchema,
  ledgerBlockSchema,
  ledgerBlocksSchema,
  logRequestSchema,
  mailAskedSchema,
  mailCodeSchema,
  mailRequestSchema,
  mailSchema,
  provenStateSchema,
  receiptsRequestSchema,
  receiptsSchema,
  recoveredRequestSchema,
  recoveredSchema,
  refusalsSchema,
  releasesRequestSchema,
  ROUTES,
  sessionRequestSchema,
  sessionSchema,
  sessionsSchema,
  setChangesSchema,
  stateRequestSchema,
  statusSchema,
  storedSchema,
  storeReadRequestSchema,
  submitRequestSchema,
  submittedSchema,
  tagsFoundSchema,
  tagsRequestSchema,
  unlockedSchema,
  unlockRequestSchema,
  viewRequestSchema,
  watchedSchema,
  wire,
  wrappingKeySchema,
  wrapRemovalRequestSchema,
  wrapRequestSchema,
  wrapsSchema,
} from '#node/api';
import type { BodyKind } from './body-reader.ts';

export const STORE_BLOCKS_MAX = 256;

/** The decoded body of `POST /store`. The size of all blocks is bounded by the request itself. */
export const storeRequestSchema = wire.object({
  blocks: wire.list(wire.object({ codec: wire.choice(['raw', 'dag-cbor']), bytes: wire.bytes() }), {
    min: 1,
    max: STORE_BLOCKS_MAX,
  }),
});

/** The schemas of JSON bodies that ROUTES names, for requests. */
export const REQUEST_SCHEMAS = {
  challengeRequestSchema,
  sessionRequestSchema,
  submitRequestSchema,
  stateRequestSchema,
  logRequestSchema,
  tagsRequestSchema,
  directoryRequestSchema,
  receiptsRequestSchema,
  storeReadRequestSchema,
  conversionsRequestSchema,
  identitiesRequestSchema,
  releasesRequestSchema,
  wrapRequestSchema,
  wrapRemovalRequestSchema,
  unlockRequestSchema,
  hardeningRequestSchema,
  viewRequestSchema,
  mailRequestSchema,
  mailCodeSchema,
  adviceRequestSchema,
  adviceReadRequestSchema,
  recoveredRequestSchema,
} as const;

/** The same for answers. */
export const RESPONSE_SCHEMAS = {
  basicStatusSchema,
  statusSchema,
  genesisSchema,
  certifiedHeadSchema,
  setChangesSchema,
  challengeSchema,
  sessionSchema,
  submittedSchema,
  provenStateSchema,
  tagsFoundSchema,
  watchedSchema,
  directorySchema,
  institutionsSchema,
  keptViewSchema,
  ledgerBlockSchema,
  ledgerBlocksSchema,
  storedSchema,
  receiptsSchema,
  conversionsSchema,
  backupsSchema,
  refusalsSchema,
  identityKeySchema,
  identitiesSchema,
  sessionsSchema,
  wrappingKeySchema,
  wrapsSchema,
  unlockedSchema,
  hardeningSchema,
  mailSchema,
  mailAskedSchema,
  adviceThreadsSchema,
  adviceNotesSchema,
  recoveredSchema,
} as const;

export type ApiRoute = (typeof ROUTES)[number];
export type RouteKey<R extends ApiRoute = ApiRoute> = R extends ApiRoute
  ? `${R['method']} ${R['path']}`
  : never;

export type RequestOf<R extends ApiRoute> = R extends { request: infer Name }
  ? Name extends keyof typeof REQUEST_SCHEMAS
    ? wire.ShapeOf<(typeof REQUEST_SCHEMAS)[Name]>
    : wire.ShapeOf<typeof storeRequestSchema>
  : undefined;

export function routeKey(route: ApiRoute): RouteKey {
  return `${route.method} ${route.path}` as RouteKey;
}

export function bodyKindOf(route: ApiRoute): BodyKind {
  if (!('request' in route)) return 'none';
  return route.request === 'dag-cbor' ? 'dag-cbor' : 'json';
}

/** What the decoded body of a route is checked with; undefined for a route without a body. */
export function requestSchemaOf(route: ApiRoute): wire.Shape<unknown> | undefined {
  if (!('request' in route)) return undefined;
  return route.request === 'dag-cbor' ? storeRequestSchema : REQUEST_SCHEMAS[route.request];
}

/** What a JSON answer is checked with before it leaves, so that nothing goes out that the wire does not name. */
export function responseSchemaOf(route: ApiRoute): wire.Shape<unknown> | undefined {
  return isResponseSchema(route.response) ? RESPONSE_SCHEMAS[route.response] : undefined;
}

const PATTERNS = ROUTES.map((route) => {
  const path = `${API_PREFIX}${route.path}`.replaceAll('.', String.raw`\.`);
  return { method: route.method, pattern: new RegExp(`^${path.replace(/:[a-z]+/, '[^/]+')}$`) };
});

/** Methods of every path of the API, for 405 answers. */
export function allowedMethods(path: string): string[] {
  return PATTERNS.filter(({ pattern }) => pattern.test(path)).map(({ method }) => method);
}

function isResponseSchema(name: string): name is keyof typeof RESPONSE_SCHEMAS {
  return Object.hasOwn(RESPONSE_SCHEMAS, name);
}
