/** The HTTP routes that phone apps use. None of them returns anything that was sent before. */
import type { IncomingMessage } from 'node:http';
import { readAppUpload, type AppUpload } from '#client/clinical';
import type { AppKind } from '#client/sdk';
import { GatewayError } from '../gateway-error.ts';
import { LargeBodies, parseAppBody, receiveAppBody } from './app-body.ts';
import { parseMessageJson } from './device-reading.ts';
import type { AppAcknowledgement } from './intake.ts';
import type { AppEndpoint, IntakeRouter } from './router.ts';
import { hashedSecret } from './source-index.ts';

const WEBHOOK = /^\/apps\/([\w-]+)\/?$/;
const NIGHTSCOUT = /^\/api\/v1\/(experiments\/test|[a-z]+)/;
/** xDrip+ and Loop report a failed upload if these collections are missing. Their contents are discarded. */
const UNSTORED = new Set(['activity', 'devicestatus', 'profile', 'treatments']);

/** The address that a person enters in an app. xDrip+ takes the secret from the place of the user name. */
export const appAddress = (origin: string, app: AppKind, secret: string): string =>
  app === 'nightscout' ? `${origin.replace('://', `://${secret}@`)}/api/v1/` : `${origin}/apps/${secret}`;

export class AppRoutes {
  readonly #router: IntakeRouter;
  readonly #large = new LargeBodies();

  constructor(router: IntakeRouter) {
    this.#router = router;
  }

  /**
   * @param onSource receives the address of the source that the secret belongs to
   * @returns the answer, or undefined if the request is not for these routes
   * @throws GatewayError
   */
  async serve(request: IncomingMessage, onSource: (address: string) => void): Promise<unknown> {
    const route = (hashed: string): AppEndpoint => {
      const endpoint = this.#router.routeApp(hashed);
      onSource(endpoint.name);
      return endpoint;
    };
    const { method, headers, url = '' } = request;
    const [path = ''] = url.split('?');
    const secret = WEBHOOK.exec(path)?.[1];
    // A phone's camera opens a scanned address in the browser.
    if (secret !== undefined && method === 'GET') return 'Copy the address of this page into your app.';
    if (secret !== undefined && method === 'POST')
      return (await this.#upload(request, route(hashedSecret(secret)))).answer;
    const collection = NIGHTSCOUT.exec(path)?.[1];
    if (collection === undefined) return undefined;
    const endpoint = route(String(headers['api-secret'] ?? ''));
    return await this.#serveNightscout(request, endpoint, collection);
  }

  async #serveNightscout(
    request: IncomingMessage,
    endpoint: AppEndpoint,
    collection: string,
  ): Promise<unknown> {
    const { method } = request;
    if (collection === 'status') return { status: 'ok', name: 'PHR Mesh', apiEnabled: true };
    // Loop and xDrip4iOS check their secret here.
    if (collection === 'experiments/test') return { status: 'ok' };
    // The LibreLinkUp uploader asks for the newest entry. Without one it sends all it has, and repeats are stored once.
    if (collection === 'entries' && method === 'GET') return [];
    if (collection === 'entries' && method === 'POST') {
      const { answer, entries } = await this.#upload(request, endpoint);
      return receipts(entries).fill(answer, 0, 1);
    }
    if (!UNSTORED.has(collection)) return undefined;
    if (method !== 'POST') return [];
    return await this.#large.within(endpoint.name, request, async () => {
      const body = await endpoint.receive(() => receiveAppBody(request));
      const json = body.length === 0 ? [] : parseAppBody(body);
      return receipts(Array.isArray(json) ? json.length : 1);
    });
  }

  async #upload(
    request: IncomingMessage,
    endpoint: AppEndpoint,
  ): Promise<{ answer: AppAcknowledgement; entries: number }> {
    let entries = 0;
    const answer = await this.#large.within(endpoint.name, request, () =>
      endpoint.upload(
        () => receiveAppBody(request),
        (body, nowMs) => {
          const upload = decodeAppUpload(request, body, nowMs);
          entries = upload.lists.reduce((sum, list) => sum + list.entries.length, 0);
          return upload;
        },
      ),
    );
    return { answer, entries };
  }
}

/** Nightscout answers with one object for each that it was sent, and Loop repeats an upload that gets fewer. */
const receipts = (length: number): object[] => Array.from<object>({ length }).fill({});

/** Whether a message that is not in the gateway's own format comes from an app. @throws GatewayError `message-malformed` */
export const isAppUpload = (body: Uint8Array): boolean =>
  readAppUpload(parseMessageJson(body), Date.now()) !== undefined;

/** @throws GatewayError `message-too-large`, `message-malformed`, `readings-averaged` */
export function decodeAppUpload(
  { headers }: Pick<IncomingMessage, 'headers'>,
  body: Uint8Array,
  nowMs: number,
): AppUpload {
  const json = parseAppBody(body);
  const upload: AppUpload | undefined =
    Array.isArray(json) && json.length === 0 ? { lists: [] } : readAppUpload(json, nowMs);
  if (upload === undefined) throw new GatewayError('message-malformed', { field: 'app' });
  // Health Auto Export names its time grouping in this header. An average hides an urgent value.
  const averaging = upload.hasOnlyBodyMeasures ? /^(?:week|month|year)/i : /^(?:hour|day|week|month|year)/i;
  if (averaging.test(String(headers['automation-aggregation']))) {
    if (upload.grid === undefined) return upload;
    const skipped = upload.lists.reduce((sum, { entries }) => sum + entries.length, 0);
    throw new GatewayError('readings-averaged', { skipped });
  }
  // People do measure on the hour, so only the header can show that such readings are averages.
  const lists = upload.lists.map((list) =>
    list.averagedBy === 'hour' ? { ...list, averagedBy: undefined } : list,
  );
  return { ...upload, lists };
}
