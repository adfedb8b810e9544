import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import { expect } from 'vitest';
import { createDashboard, type DashboardLimits, type DashboardOptions } from '#dashboard';
import { concatBytes, DOMAIN, fromBase64Url, signTagged, toBase64Url, toHex, utf8 } from '#crypto';
import { credentialChangeDigest, type CredentialChange } from '#node/api';
import type { Clock, Logger } from '#node/services';
import { DIST } from '../../../dashboard/assets.ts';
import { ensureBuilt } from '../../../dashboard/build.ts';
import { backend, FakeServices, type Person } from './fake-services.ts';

/** Polls until an assertion holds, which may take a while on a busy machine. */
export function eventually<T>(read: () => T) {
  return expect.poll(read, { interval: 2 });
}

/** A clock that tests advance manually. */
export class ManualClock implements Clock {
  #nowMs = Date.UTC(2026, 10, 22, 12, 0, 0);
  #timers = new Set<{ atMs: number; run: () => void }>();

  now(): number {
    return this.#nowMs;
  }

  setTimeout(run: () => void, ms: number): () => void {
    const timer = { atMs: this.#nowMs + ms, run };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  }

  /** Advances the clock, and runs the timers that fall due in order. */
  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    for (;;) {
      const next = [...this.#timers]
        .filter(({ atMs }) => atMs <= endMs)
        .toSorted((a, b) => a.atMs - b.atMs)[0];
      if (next === undefined) break;
      this.#timers.delete(next);
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.run();
    }
    this.#nowMs = endMs;
  }

  get timers(): number {
    return this.#timers.size;
  }
}

/** Sets a clock's date back, without affecting its timers or its monotonic time. */
export function setBack(clock: ManualClock, ms: number): void {
  const monotonicMs = clock.now.bind(clock);
  Object.assign(clock, { monotonicMs, now: () => monotonicMs() - ms });
}

export interface LogLine {
  level: string;
  facts: Record<string, unknown>;
  event: string;
}

export function recordingLogger(): Logger & { lines: LogLine[] } {
  const lines: LogLine[] = [];
  const at = (level: string) => (facts: Record<string, unknown>, event: string) =>
    void lines.push({ level, facts, event });
  return { lines, debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

export interface TestResponse {
  status: number;
  headers: IncomingHttpHeaders;
  bytes: Buffer;
  json: <T>() => T;
}

export interface TestRequest {
  method?: string;
  path: string;
  headers?: Record<string, string | string[]>;
  json?: unknown;
  body?: Uint8Array | string;
  token?: string | undefined;
}

export interface TestDashboard {
  services: FakeServices;
  clock: ManualClock;
  logger: ReturnType<typeof recordingLogger>;
  dashboard: ReturnType<typeof createDashboard>;
  port: number;
  host: string;
  origin: string;
  /** Sends a request as a program would. Every header can be overridden, including Host. */
  ask: (ask: TestRequest) => Promise<TestResponse>;
  /** Signs in and returns the token; the account must exist. */
  signIn: (person: Person) => Promise<string>;
  /** Adds the person's signature to the body of a request that adds or removes a credential. */
  signed: (person: Person, change: object) => Promise<object>;
}

/** What a test's dashboard serves unless it asks for `builtPages`, so that tests of the API need no build. */
export const BLANK_PAGES = new URL('../../fixtures/blank-pages/', import.meta.url);

/** The real pages, built from the current sources. */
export async function builtPages(): Promise<URL> {
  await ensureBuilt();
  return DIST;
}

/** A dashboard on a free loopback port, with a manual clock and a fake node. */
export async function startTestDashboard(
  init: {
    limits?: Partial<DashboardLimits>;
    options?: Partial<DashboardOptions>;
    services?: FakeServices;
  } = {},
): Promise<TestDashboard> {
  const services = init.services ?? new FakeServices();
  const clock = new ManualClock();
  const logger = recordingLogger();
  const dashboard = createDashboard({
    assets: BLANK_PAGES,
    services,
    backend,
    port: 0,
    name: 'north',
    clock,
    logger,
    ...(init.limits === undefined ? {} : { limits: init.limits }),
    ...init.options,
  });
  const { port } = await dashboard.start();
  const host = `127.0.0.1:${port}`;
  const ask = (each: TestRequest): Promise<TestResponse> => sendTestRequest(port, each);
  const signIn = async (person: Person): Promise<string> => {
    const reply = await trySignIn(ask, services, person);
    if (reply.status !== 200) throw new Error(`sign-in answered ${reply.status}`);
    return reply.json<{ token: string }>().token;
  };
  const signed = async ({ id, secretKey }: Person, change: object): Promise<object> => {
    const asked = await ask({
      method: 'POST',
      path: '/api/v1/session/challenge',
      json: { person: toHex(id) },
    });
    const { challenge } = asked.json<{ challenge: string }>();
    const signer = { chainId: services.chainId, nodeId: services.nodeId, person: id };
    const digest = credentialChangeDigest(signer, fromBase64Url(challenge), change as CredentialChange);
    const signature = toBase64Url(signTagged(backend, DOMAIN.credential, digest, secretKey));
    return { ...change, proof: { challenge, signature } };
  };
  return { services, clock, logger, dashboard, port, host, origin: `http://${host}`, ask, signIn, signed };
}

/** Gets and signs a challenge, and returns the response of POST /session. */
export async function trySignIn(
  ask: TestDashboard['ask'],
  services: FakeServices,
  person: Person,
  headers: Record<string, string> = {},
  more: object = {},
): Promise<TestResponse> {
  const id = Buffer.from(person.id).toString('hex');
  const asked = await ask({
    method: 'POST',
    path: '/api/v1/session/challenge',
    json: { person: id },
    headers,
  });
  if (asked.status !== 200) return asked;
  const { challenge } = asked.json<{ challenge: string }>();
  return ask({
    method: 'POST',
    path: '/api/v1/session',
    json: { person: id, challenge, signature: signatureOver(services, person, challenge), ...more },
    headers,
  });
}

export function signatureOver(services: FakeServices, person: Person, challenge: string): string {
  const message = concatBytes(services.chainId, services.nodeId, person.id, fromBase64Url(challenge));
  return toBase64Url(signTagged(backend, DOMAIN.session, message, person.secretKey));
}

/** A transaction of the fake node: its kind and the name of its sender. */
export function transactionOf(kind: string, sender: string): { transaction: string } {
  return { transaction: toBase64Url(utf8(`${kind}|${sender}`)) };
}

export function sendTestRequest(port: number, ask: TestRequest): Promise<TestResponse> {
  const { promise, resolve, reject } = Promise.withResolvers<TestResponse>();
  const payload = ask.json === undefined ? ask.body : JSON.stringify(ask.json);
  const sent = httpRequest(
    {
      host: '127.0.0.1',
      port,
      path: ask.path,
      method: ask.method ?? 'GET',
      agent: false,
      headers: {
        ...(ask.json === undefined ? {} : { 'content-type': 'application/json' }),
        ...(payload === undefined ? {} : { 'content-length': String(Buffer.byteLength(payload)) }),
        ...(ask.token === undefined ? {} : { authorization: `Bearer ${ask.token}` }),
        ...ask.headers,
      },
    },
    (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () => {
        const bytes = Buffer.concat(chunks);
        resolve({
          status: response.statusCode ?? 0,
          headers: response.headers,
          bytes,
          json: <T>() => JSON.parse(bytes.toString()) as T,
        });
      });
    },
  );
  sent.on('error', reject);
  sent.end(payload);
  return promise;
}
