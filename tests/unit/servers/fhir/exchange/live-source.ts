import { RemoteServer } from '#servers/fhir';
import type { SentResource } from '../ward.ts';
import { ndjson } from './mock-source.ts';

type Manifest = Record<string, unknown>;

/** A Bulk Data server that honours `_since`, and lists no deletions, as most do not. */
export class LiveSource {
  readonly base: string;
  readonly rows = new Map<string, SentResource>();
  readonly jobs: { since: string | null; started: string; files: Map<string, SentResource[]> }[] = [];
  /** The numbers of the exports that the pull has ended. */
  readonly released: number[] = [];
  /** Runs while the next export is made, after its resources have been read. */
  during: (() => void) | undefined;
  editManifest: ((manifest: Manifest, url: URL) => Manifest) | undefined;
  /** May answer any request. */
  intercept: ((url: URL) => Response | false) | undefined;
  /** How far its clock is behind ours. */
  behindMs = 0;

  constructor(base: string) {
    this.base = base;
  }

  now(): string {
    return new Date(Date.now() - this.behindMs).toISOString();
  }

  put(...resources: SentResource[]): void {
    for (const one of resources)
      this.rows.set(`${one.resourceType}/${one.id}`, { ...one, meta: { lastUpdated: this.now() } });
  }

  connect(init: { signal: AbortSignal; sleep: (ms: number) => Promise<void> }): RemoteServer {
    const request: RemoteServer['request'] = async (address, options) =>
      this.#answer(new URL(address, `${this.base}/`), options?.method);
    return Object.assign(new RemoteServer({ base: this.base, ...init }), { request });
  }

  #answer(url: URL, method = 'GET'): Response {
    const [, kind, index = '', type = ''] = url.pathname.split('/');
    if (method === 'DELETE') return new Response(String(this.released.push(Number(index))));
    const intercepted = this.intercept?.(url);
    if (intercepted) return intercepted;
    if (index === '$export') return this.#start(url.searchParams.get('_since'));
    const job = this.jobs[Number(index)];
    if (job && kind === 'file') return new Response(ndjson(job.files.get(type) ?? []));
    if (!job || kind !== 'job') return new Response(null, { status: 404 });
    const output = [...job.files.keys()].map((one) => ({ type: one, url: `/file/${index}/${one}` }));
    const manifest = { transactionTime: job.started, requiresAccessToken: false, output };
    return Response.json(this.editManifest?.(manifest, url) ?? manifest);
  }

  #start(since: string | null): Response {
    const started = this.now();
    const changed = [...this.rows.values()].filter(
      ({ meta }) => Date.parse((meta as { lastUpdated: string }).lastUpdated) >= Date.parse(since ?? '1970'),
    );
    const number =
      this.jobs.push({ since, started, files: Map.groupBy(changed, (one) => one.resourceType) }) - 1;
    this.during?.();
    this.during = undefined;
    const headers = {
      'content-location': `${this.base}/job/${number}`,
      date: new Date(this.now()).toUTCString(),
    };
    return new Response(null, { status: 202, headers });
  }
}
