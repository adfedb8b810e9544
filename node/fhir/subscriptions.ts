import { randomUUID } from 'node:crypto';
import { isObject } from '#node/records';
import type { Resource } from '#node/records';
import { z } from 'zod';
import { Access } from './access.ts';
import type { Account } from './account.ts';
import { parseBody } from './draft.ts';
import { answerWith } from './exchange.ts';
import type { FhirAnswer, FhirRequest } from './exchange.ts';
import { FhirError } from './fhir-error.ts';
import { notificationOf, statusOf } from './notification.ts';
import type { Notified } from './notification.ts';
import type { Reading } from './reading.ts';
import { searchIn } from './search.ts';
import type { Shown } from './shown.ts';
import { planOf } from './subscription.ts';
import type { SubscriptionPlan } from './subscription.ts';

const SUBSCRIPTIONS_MAX = 100;
const POLL_MS = 10_000;
const ANSWER_MS_MAX = 10_000;
const ANSWER_MS_MAX_AT_END = 2_000;
/** Of one notification. */
const EVENTS_MAX = 100;

/** Where subscriptions outlive the process; what they hold is no record, but may be a receiver's password. */
export interface SubscriptionStore {
  read(): unknown;
  write(value: unknown): void;
}

export interface SubscriptionsInit {
  readonly account: Account;
  readonly reading: Reading;
  /** To which notifications may go, besides this machine. */
  readonly origins?: readonly string[] | undefined;
  readonly store?: SubscriptionStore | undefined;
  readonly pollMs?: number | undefined;
  onFailure(error: unknown): void;
}

/** As it is kept. */
const keptSchema = z.object({
  id: z.string(),
  resource: z.looseObject({ resourceType: z.literal('Subscription') }),
  base: z.string(),
  /** Of who subscribed: she is told of nothing that she could not read. */
  scopes: z.string(),
  patient: z.string().optional(),
  sinceMs: z.number(),
  /** Block time up to which she was told of a patient. */
  told: z.record(z.string(), z.number()),
  count: z.number(),
  status: z.enum(['requested', 'active', 'error']),
});
type Kept = z.infer<typeof keptSchema>;

/** Tells other programs what is new in the records, each thing until it is taken. */
export class Subscriptions {
  readonly #init: SubscriptionsInit;
  readonly #all = new Map<string, Kept>();
  readonly #stopped = new AbortController();
  readonly #cut = new AbortController();
  #timer: NodeJS.Timeout | undefined;
  /** Block time at which there was nothing more to tell. */
  #seenMs = 0;
  #turn: Promise<void> = Promise.resolve();

  constructor(init: SubscriptionsInit) {
    this.#init = init;
    for (const kept of z.array(keptSchema).parse(init.store?.read() ?? [])) this.#all.set(kept.id, kept);
    this.#wait();
  }

  /** http://hl7.org/fhir/R4/subscription.html: created, read, listed and deleted. @throws FhirError */
  async answer(request: FhirRequest): Promise<FhirAnswer> {
    const { method, access, path } = request;
    const [, id, what, ...rest] = path.split('/');
    if (method === 'POST' && id === undefined) return await this.#create(request);
    if (id === undefined) {
      access.require('Subscription', 's');
      const entry = [...this.#all.values()]
        .filter((kept) => isHers(kept, request))
        .map((kept) => ({ fullUrl: addressOf(kept), resource: shown(kept), search: { mode: 'match' } }));
      return {
        status: 200,
        resource: { resourceType: 'Bundle', type: 'searchset', total: entry.length, entry },
      };
    }
    access.require('Subscription', method === 'DELETE' ? 'd' : 'r');
    const kept = this.#all.get(id);
    if (kept === undefined || !isHers(kept, request) || rest.length > 0)
      throw new FhirError(404, { code: 'not-found', diagnostics: 'there is no such subscription' });
    if (method === 'DELETE' && what === undefined) {
      this.#all.delete(id);
      this.#keep();
      return { status: 204 };
    }
    if (method !== 'GET' || (what !== undefined && what !== '$status'))
      throw new FhirError(405, {
        code: 'not-supported',
        diagnostics: 'a subscription is created, read and deleted',
      });
    if (what === undefined) return answerWith(shown(kept));
    const resource = statusOf(notifiedOf(kept), 'query-status');
    const entry = [{ fullUrl: `urn:uuid:${String(resource['id'])}`, resource, search: { mode: 'match' } }];
    return { status: 200, resource: { resourceType: 'Bundle', type: 'searchset', total: 1, entry } };
  }

  async #create(request: FhirRequest): Promise<FhirAnswer> {
    request.access.require('Subscription', 'c', 'r');
    const resource = { ...parseBody(request.body), resourceType: 'Subscription' as const };
    const plan = planOf(resource, this.#init.origins ?? []);
    if (this.#all.size >= SUBSCRIPTIONS_MAX)
      throw new FhirError(429, {
        code: 'throttled',
        diagnostics: `at most ${SUBSCRIPTIONS_MAX} subscriptions`,
      });
    const kept: Kept = {
      id: randomUUID(),
      resource,
      base: request.base,
      scopes: request.access.scopes,
      ...(request.access.patient === undefined ? {} : { patient: request.access.patient }),
      sinceMs: await this.#init.account.ledgerTimeMs(request),
      told: {},
      count: 0,
      status: 'requested',
    };
    // Who does not answer now is asked again with what comes.
    kept.status = (await this.#send(kept, plan, [])) ? 'active' : 'error';
    this.#all.set(kept.id, kept);
    this.#keep();
    return answerWith(shown(kept), 201, { location: addressOf(kept) });
  }

  /** Ends with the process; what was not taken is sent when the next one starts. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    clearTimeout(this.#timer);
    // Who is being told may still say that she has it; else she would hear it twice.
    const cut = setTimeout(() => this.#cut.abort(), ANSWER_MS_MAX_AT_END);
    await this.#turn;
    clearTimeout(cut);
  }

  #wait(): void {
    if (this.#stopped.signal.aborted) return;
    this.#timer = setTimeout(() => {
      this.#turn = this.#tellAll()
        .catch((error: unknown) => {
          this.#seenMs = 0;
          if (!this.#stopped.signal.aborted) this.#init.onFailure(error);
        })
        .finally(() => this.#wait());
    }, this.#init.pollMs ?? POLL_MS);
    this.#timer.unref();
  }

  async #tellAll(): Promise<void> {
    const all = [...this.#all.values()];
    if (all.length === 0) return;
    const headMs = await this.#init.account.ledgerTimeMs({ signal: this.#stopped.signal });
    if (headMs === this.#seenMs && all.every(({ status }) => status === 'active')) return;
    this.#seenMs = headMs;
    for (const kept of all) {
      if (this.#stopped.signal.aborted) return;
      await this.#tell(kept);
    }
  }

  async #tell(kept: Kept): Promise<void> {
    const { account, reading, origins = [] } = this.#init;
    const plan = planOf(kept.resource, origins);
    if (Date.now() >= plan.endMs) {
      this.#all.delete(kept.id);
      return this.#keep();
    }
    const asker = { access: new Access(kept.scopes, kept.patient), signal: this.#stopped.signal };
    for (const patient of await account.patients(asker)) {
      const view = await reading.recordOf(asker, patient).catch(unlessRefused);
      // What may be missing now would be older than what was told by then.
      if (view?.isComplete !== true) continue;
      const sinceMs = kept.told[patient] ?? kept.sinceMs;
      const fits =
        plan.filters.length === 0
          ? view.all
          : plan.filters.flatMap(
              (query) => searchIn(new Map([[patient, view]]), { ...query, count: view.all.length }).matches,
            );
      const changed = [...new Set(fits)]
        .filter(({ updatedMs }) => updatedMs > sinceMs)
        .toSorted((a, b) => a.updatedMs - b.updatedMs);
      for (const some of blocksOf(changed)) {
        if (this.#stopped.signal.aborted) return;
        const isReported = await reading.report(some, asker).then(() => true, unlessRefused);
        if (isReported !== true) break;
        kept.count += some.length;
        const isTaken = await this.#send(kept, plan, some);
        if (isTaken) kept.told[patient] = some.at(-1)?.updatedMs ?? sinceMs;
        else kept.count -= some.length;
        kept.status = isTaken ? 'active' : 'error';
        this.#keep();
        if (!isTaken) return;
      }
    }
  }

  async #send(kept: Kept, plan: SubscriptionPlan, changed: readonly Shown[]): Promise<boolean> {
    const kind = changed.length === 0 ? 'handshake' : 'event-notification';
    const body = notificationOf(kept.base, notifiedOf(kept), kind, { content: plan.content, changed });
    try {
      const answer = await fetch(plan.endpoint, {
        method: 'POST',
        headers: { ...plan.headers, 'content-type': 'application/fhir+json' },
        body: JSON.stringify(body),
        redirect: 'error',
        signal: AbortSignal.any([this.#cut.signal, AbortSignal.timeout(ANSWER_MS_MAX)]),
      });
      await answer.body?.cancel();
      return answer.ok;
    } catch {
      return false;
    }
  }

  #keep(): void {
    this.#init.store?.write([...this.#all.values()]);
  }
}

/** A patient whose record is not served just now must not hold up the notifications about others. */
function unlessRefused(error: unknown): undefined {
  if (error instanceof FhirError) return undefined;
  throw error;
}

/** What came in one block has one time, so it is told together. */
function blocksOf(changed: readonly Shown[]): Shown[][] {
  const parts: Shown[][] = [];
  for (const shown of changed) {
    const part = parts.at(-1);
    const isFull =
      part !== undefined && part.length >= EVENTS_MAX && part.at(-1)?.updatedMs !== shown.updatedMs;
    if (part === undefined || isFull) parts.push([shown]);
    else part.push(shown);
  }
  return parts;
}

const addressOf = ({ base, id }: Kept): string => `${base}/Subscription/${id}`;
const notifiedOf = (kept: Kept): Notified => ({
  subscription: addressOf(kept),
  status: kept.status,
  count: kept.count,
});
const isHers = (kept: Kept, { access }: FhirRequest): boolean =>
  access.patient === undefined || access.patient === kept.patient;

/** Without the headers: a receiver's password is not for whoever lists subscriptions. */
function shown({ id, resource, status, sinceMs }: Kept): Resource {
  const { header: _, ...channel } = isObject(resource['channel']) ? resource['channel'] : {};
  const meta = { versionId: '1', lastUpdated: new Date(sinceMs).toISOString() };
  return { ...resource, id, meta, status, channel };
}
