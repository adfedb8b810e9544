import * as z from 'zod/mini';
import {
  API_PREFIX,
  blockEventSchema,
  errorSchema,
  IN_PROGRESS_STATUS,
  PROGRESS_MEDIA_TYPE,
  ROUTES,
  SESSION_COOKIE,
  STORE_CONTENT_TYPE,
} from '#node/api';
import { ERROR_TEXTS } from '#node/services';
import { ROUTE_SUMMARIES } from './route-summaries.ts';
import { requestSchemaOf, responseSchemaOf, routeKey, type ApiRoute } from './schemas.ts';

const ACCESS_TEXTS: Record<ApiRoute['access'], string> = {
  public: 'Anybody.',
  'register-or-session':
    'A person.register transaction without a session; any other from the session of its sender. A suspended account can only object.',
  'any-session': 'A session of a pending, active or suspended account.',
  session: 'A session of a pending or active account.',
  active: 'A session of an active account.',
};

/** The routes that may wait for a transfer between members. */
const TRANSFER_PATHS: ReadonlySet<string> = new Set([
  '/transactions',
  '/store/:cid',
  '/store/read',
  '/receipts',
  '/backups/blocks',
]);
const IN_PROGRESS = {
  description: `Only if Accept lists ${PROGRESS_MEDIA_TYPE}: a transfer between members is slow, but advances. Repeat the request at once.`,
};

/**
 * Generates the OpenAPI 3.1 document from ROUTES and the request and response schemas.
 * @param version version of the node
 */
export function openApiDocument(version: string): object {
  const schemas = new Map<string, z.ZodMiniType>(Object.entries({ errorSchema, blockEventSchema }));
  const paths: Record<string, Record<string, object>> = {};
  for (const route of ROUTES) {
    const path = route.path.replace(/:([a-z]+)/, '{$1}');
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operation(route) };
    const [request, answer] = [requestSchemaOf(route), responseSchemaOf(route)];
    if (request && 'request' in route && route.request !== 'dag-cbor') schemas.set(route.request, request);
    if (answer) schemas.set(route.response, answer);
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'PHR Mesh node',
      version,
      description:
        'A node stores encrypted records and a ledger, and never holds a person’s keys. Data that a client must trust comes with a proof for the client to verify.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: API_PREFIX }],
    paths,
    components: {
      schemas: Object.fromEntries(Array.from(schemas, ([name, schema]) => [name, toJsonSchema(schema)])),
      responses: {
        error: {
          description: errorList(),
          content: { 'application/json': { schema: reference('errorSchema') } },
        },
      },
      securitySchemes: {
        bearer: { type: 'http', scheme: 'bearer', description: 'The token of POST /session, for programs.' },
        cookie: {
          type: 'apiKey',
          in: 'cookie',
          name: SESSION_COOKIE,
          description: 'The session cookie of the node’s own pages.',
        },
      },
    },
  };
}

/** OpenAPI 3.1 implies the dialect, so the schemas do not name it. */
function toJsonSchema(schema: z.ZodMiniType): object {
  const { $schema: _, ...converted } = z.toJSONSchema(schema);
  return converted;
}

function operation(route: ApiRoute): object {
  const parameter = /:([a-z]+)/.exec(route.path)?.[1];
  return {
    operationId: `${route.method.toLowerCase()}${route.path.replaceAll(/[^a-z]+([a-z])/g, (_, letter: string) => letter.toUpperCase())}`,
    summary: ROUTE_SUMMARIES[routeKey(route)],
    description: ACCESS_TEXTS[route.access],
    'x-access': route.access,
    security: securityOf(route.access),
    ...(parameter === undefined ? {} : { parameters: [pathParameter(parameter)] }),
    ...('request' in route
      ? { requestBody: { required: true, content: requestContent(route.request) } }
      : {}),
    responses: {
      [route.response === 'none' ? '204' : '200']: response(route),
      ...(TRANSFER_PATHS.has(route.path) && { [IN_PROGRESS_STATUS]: IN_PROGRESS }),
      default: { $ref: '#/components/responses/error' },
    },
  };
}

function securityOf(access: ApiRoute['access']): object[] {
  const session = [{ bearer: [] }, { cookie: [] }];
  if (access === 'public') return [];
  return access === 'register-or-session' ? [{}, ...session] : session;
}

function requestContent(name: Extract<ApiRoute, { request: string }>['request']): object {
  if (name !== 'dag-cbor') return { 'application/json': { schema: reference(name) } };
  return {
    [STORE_CONTENT_TYPE]: {
      schema: {
        type: 'string',
        format: 'binary',
        description: "{ blocks: [{ codec: 'raw'|'dag-cbor', bytes }] }",
      },
    },
  };
}

function response({ path, response: name }: ApiRoute): object {
  switch (name) {
    case 'none':
      return { description: 'Done; no content.' };
    case 'event-stream':
      return {
        description:
          'Server-sent events `block`, `status`, `peer` and `session`, a `status` at least every 5 seconds.',
        content: { 'text/event-stream': { schema: { type: 'string' } } },
      };
    case 'octet-stream':
      return {
        description:
          path === '/store/:cid'
            ? 'The bytes of the block; the client checks them against the identifier.'
            : 'The results, encoded as DAG-CBOR.',
        content: { 'application/octet-stream': { schema: { type: 'string', format: 'binary' } } },
      };
    case 'openapi':
      return {
        description: 'This document.',
        content: { 'application/json': { schema: { type: 'object' } } },
      };
    default:
      return { description: 'Done.', content: { 'application/json': { schema: reference(name) } } };
  }
}

function pathParameter(name: string): object {
  return { name, in: 'path', required: true, schema: PARAMETERS[name] ?? { type: 'string' } };
}

const PARAMETERS: Readonly<Record<string, object>> = {
  height: { type: 'integer', minimum: 1 },
  cid: { type: 'string', pattern: '^b[a-z2-7]{20,120}$' },
  lookup: { type: 'string', pattern: '^[0-9a-f]{64}$' },
  session: { type: 'string', pattern: '^[0-9a-f]{32}$' },
};

function errorList(): string {
  const lines = Object.entries(ERROR_TEXTS).map(
    ([code, text]) => `- ${text.status} \`${code}\`: ${text.message}`,
  );
  return `Refused or failed. The codes are explained in docs/ERRORS.md.\n\n${lines.join('\n')}`;
}

function reference(name: string): { $ref: string } {
  return { $ref: `#/components/schemas/${name}` };
}
