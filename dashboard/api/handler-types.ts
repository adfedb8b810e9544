import { fromBase64Url, parseLink, type CID } from '#crypto';
import { ServiceError, type LedgerAccount } from '#node/services';
import type { ClientKind } from '../security/allowed-hosts.ts';
import type { Requester } from '../security/authorize.ts';
import type { SecurityEvent } from '../security/security-log.ts';
import type { ApiRoute, RequestOf, RouteKey } from './schemas.ts';

/** The request as a handler receives it: already decoded, validated and authorised. */
export interface HandlerRequest<Body> {
  actor: Requester;
  body: Body;
  parameters: Readonly<Record<string, string>>;
  /** The session token that the request came with. */
  token: string | undefined;
  /** The id of that session, if it is live. */
  session: string | undefined;
  /** The `User-Agent` header. */
  agent: string | undefined;
  accept: string | undefined;
  client: ClientKind;
  ip: string | undefined;
  /** The same, unless a proxy may have hidden it or passed on a claim. Only this one may admit anybody. */
  provenIp: () => string | undefined;
  /** The `Host` header, which is one of this node's allowed host names. */
  host: string;
  /** The account tag in the cookie of a browser that has signed in before (see `KnownBrowsers`). */
  browserTag: () => string | undefined;
  openIdCookie: () => string | undefined;
  /** Tells the log whose secret the request has proved, so that a refusal from here on is recorded for that account. */
  onProven: (account: Uint8Array) => void;
  signal: AbortSignal;
  /** Reports bytes that have moved between members for this request. Only for requests that may be repeated. */
  onProgress: (bytes: number) => void;
}

export type HandlerResponse =
  | { kind: 'json'; value: unknown; headers?: Readonly<Record<string, string>>; event?: SecurityEvent }
  | { kind: 'bytes'; bytes: Uint8Array }
  | { kind: 'none'; headers?: Readonly<Record<string, string>>; event?: SecurityEvent }
  | { kind: 'events' | 'latest-events' | 'in-progress' };

export type RouteHandlers = {
  [R in ApiRoute as RouteKey<R>]: (
    call: HandlerRequest<RequestOf<R>>,
  ) => HandlerResponse | Promise<HandlerResponse>;
};

/** The account of the request's session. @throws ServiceError `unauthorized` */
export function accountOf(actor: Requester): LedgerAccount {
  if (actor.kind !== 'account') throw new ServiceError('unauthorized');
  return actor.account;
}

/** Decodes a base64url field. The `malformed` error names the field but never includes its content. */
export function decodeBase64Field(text: string, field: string, length?: number): Uint8Array {
  let bytes: Uint8Array;
  try {
    bytes = fromBase64Url(text);
  } catch (error) {
    throw new ServiceError('malformed', { field }, { cause: error });
  }
  if (length !== undefined && bytes.length !== length)
    throw new ServiceError('malformed', { field, bytes: length });
  return bytes;
}

export function linkFrom(text: string): CID {
  if (text.length > 128) throw new ServiceError('malformed', { field: 'cid' });
  try {
    return parseLink(text);
  } catch (error) {
    throw new ServiceError('malformed', { field: 'cid' }, { cause: error });
  }
}

/** @param more response headers, and the event to log */
export function replyJson(
  value: unknown,
  more: { headers?: Readonly<Record<string, string>>; event?: SecurityEvent } = {},
): HandlerResponse {
  return { kind: 'json', value, ...more };
}

/** Success without a body. */
export function replyEmpty(
  name: SecurityEvent['name'],
  more: { headers?: Readonly<Record<string, string>> } & Omit<SecurityEvent, 'name'> = {},
): HandlerResponse {
  const { headers, ...about } = more;
  return { kind: 'none', event: { name, ...about }, ...(headers === undefined ? {} : { headers }) };
}
