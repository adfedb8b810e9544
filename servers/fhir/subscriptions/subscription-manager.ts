import { hash, randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { DAY_MS } from '#base';
import { isObject, type JsonObject, type Resource } from '#client/clinical';
import { AccessScopes } from '../auth/access.ts';
import type { ChartView, ChartViews } from '../account/chart-cache.ts';
import { disclose } from '../account/disclosure.ts';
import { RecordSet, type FhirRepository } from '../account/record-set.ts';
import { parseObjectBody } from '../write/resource-draft.ts';
import { resourceResponse, type FhirRequest, type FhirResponse } from '../request-response.ts';
import { fhirError, FhirError, isOutage } from '../fhir-error.ts';
import type { Monitored } from '../metrics-server.ts';
import { searchset } from '../handlers/response-bundles.ts';
import { notificationBundle, subscriptionStatus, type SubscriptionState } from './notification-bundle.ts';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import { queryPredicate } from '../search/search.ts';
import { versionViews, type ResourceView } from '../account/resource-view.ts';
import { describeGap, findGaps, rewind, settle } from './subscription-gaps.ts';
import { parseSubscription, requestedEndMs, type SubscriptionSettings } from './subscription-parser.ts';
import { searchSubscriptions } from './subscription-search.ts';
import { readSubscriptions, type StoredSubscription, type SubscriptionStore } from './subscription-store.ts';

const SUBSCRIPTIONS_MAX = 100;
const LIFETIME_MS_MAX = 365 * DAY_MS;
const POLL_MS = 10_000;
/**
 * Delay before checking again without a new block. On a server without an index, an erasure can take a minute
 * to reach a cached record.
 */
const RECHECK_MS = 90_000;
const ANSWER_MS_MAX = 10_000;
const ANSWER_MS_MAX_AT_END = 2_000;
/** Maximum events in one notification. */
const EVENTS_MAX = 100;

/** Decides which principals still have access. */
export interface SubscriptionAuthorizer {
  readonly owner: AccessScopes;
  /**
   * The part of previously granted access that is still valid; undefined if its principal no longer exists.
   */
  remaining(granted: AccessScopes): AccessScopes | undefined;
}

/** Why a subscription gets no more notifications. */
type OffReason = 'ended' | 'subscriber-removed' | 'endpoint-not-allowed';

export interface SubscriptionManagerInit {
  readonly repository: FhirRepository;
  /** The origins to which notifications may be sent, in addition to this machine. */
  readonly origins?: readonly string[] | undefined;
  readonly store?: SubscriptionStore | undefined;
  readonly pollMs?: number | undefined;
  /** Called once for each subscription that stops without being deleted by a caller. */
  readonly onOff?: ((id: string, reason: OffReason) => void) | undefined;
  /** Called when access to this many patients has ended before their changes were delivered. */
  readonly onGap?: ((id: string, patients: number) => void) | undefined;
  onFailure(error: unknown): void;
}

/** Notifies subscribers of changes to records, retrying each notification until it is accepted. */
export class SubscriptionManager implements Monitored {
  readonly #init: SubscriptionManagerInit;
  readonly #all = new Map<string, StoredSubscription>();
  readonly #stopped = new AbortController();
  readonly #cut = new AbortController();
  /** Subscriptions for which `onOff` was called. */
  readonly #reported = new WeakSet<StoredSubscription>();
  #authority: SubscriptionAuthorizer | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** The block time up to which everything has been delivered. */
  #seenMs = 0;
  /** When to check again even if there is no new block. */
  #recheckMs = Number.POSITIVE_INFINITY;
  #turn: Promise<void> = Promise.resolve();

  constructor(init: SubscriptionManagerInit) {
    this.#init = init;
  }

  /** Loads what was stored and starts delivering. */
  start(authority: SubscriptionAuthorizer): void {
    const { store } = this.#init;
    this.#authority = authority;
    const stored = store && readSubscriptions(store, authority.owner.principal, Date.now() + LIFETIME_MS_MAX);
    for (const kept of stored ?? []) this.#all.set(kept.id, kept);
    clearTimeout(this.#timer);
    this.#wait();
  }

  metrics(): ReturnType<Monitored['metrics']> {
    return [
      [
        'phr_fhir_subscriptions_with_gap',
        'subscriptions that may have missed changes, until that is acknowledged',
        () => this.#counts().withGap,
      ],
      [
        'phr_fhir_subscriptions_failing',
        'subscriptions whose notifications are not being delivered',
        () => this.#counts().failing,
      ],
    ];
  }

  problems(): ReturnType<Monitored['problems']> {
    const { withGap, failing } = this.#counts();
    const texts = [
      withGap > 0 && `Subscriptions may have missed changes (${withGap}). Read Subscription?status=error.`,
      failing > 0 && `Subscriptions are not being delivered (${failing}). Check their receivers.`,
    ];
    return texts.flatMap((text) => (text === false ? [] : { state: 'warning', text }));
  }

  #counts(): { withGap: number; failing: number } {
    const all = [...this.#all.values()];
    return {
      withGap: all.filter(({ gap }) => gap !== undefined).length,
      failing: all.filter((kept) => kept.status === 'error' && this.#statusOf(kept) !== 'off').length,
    };
  }

  /**
   * Creates, reads, lists, acknowledges and deletes subscriptions: http://hl7.org/fhir/R4/subscription.html
   *
   * @throws FhirError
   */
  async answer(request: FhirRequest): Promise<FhirResponse> {
    const { method, access, path, base } = request;
    const [, id, what, ...rest] = path.split('/');
    if (method === 'POST' && id === undefined) return await this.#create(request);
    if (id === undefined && (method === 'GET' || method === 'HEAD')) {
      access.require('Subscription', 's');
      const own = [...this.#all.values()].filter((kept) => access.owns(kept.principal));
      return searchSubscriptions(
        own.map((kept) => ({ fullUrl: addressOf(base, kept), resource: this.#toResource(kept) })),
        request.query,
      );
    }
    if (id === undefined)
      throw fhirError(405, 'not-supported', 'this method requires a subscription id in the URL');
    access.require('Subscription', method === 'DELETE' ? 'd' : method === 'PUT' ? 'u' : 'r');
    const kept = this.#all.get(id);
    if (kept === undefined || !access.owns(kept.principal) || rest.length > 0)
      throw fhirError(404, 'not-found', 'there is no such subscription');
    if (method === 'DELETE' && what === undefined) {
      this.#all.delete(id);
      this.#keep();
      return { status: 204 };
    }
    if (method === 'PUT' && what === undefined) return this.#acknowledge(kept, request);
    const isRead = method === 'GET' || method === 'HEAD' || (method === 'POST' && what === '$status');
    if (!isRead || (what !== undefined && what !== '$status'))
      throw fhirError(
        405,
        'not-supported',
        'Subscription supports only create, read, search, update, delete and $status',
      );
    if (what === undefined) return resourceResponse(this.#toResource(kept));
    const resource = subscriptionStatus(
      { ...notifiedOf(kept), status: this.#statusOf(kept) },
      'query-status',
    );
    return searchset([{ fullUrl: `urn:uuid:${String(resource['id'])}`, resource }]);
  }

  /** Clears a gap. Nothing else can be updated, and the headers stay as they are. */
  #acknowledge(kept: StoredSubscription, request: FhirRequest): FhirResponse {
    request.access.require('Subscription', 'r');
    const [sent, current] = [parseObjectBody(request.body), this.#toResource(kept)];
    const isRestart = sent['status'] === 'requested' || sent['status'] === 'active';
    if (!isRestart || !isDeepStrictEqual(settingsOf(sent), settingsOf(current)))
      throw fhirError(
        422,
        'not-supported',
        'an update can only set the status to "requested": send the subscription as you read it, or create another',
      );
    if (sent['error'] !== undefined && sent['error'] !== (current['error'] ?? sent['error']))
      throw fhirError(409, 'conflict', 'the gap has grown: read the subscription again');
    delete kept.gap;
    this.#keep();
    return resourceResponse(this.#toResource(kept));
  }

  async #create(request: FhirRequest): Promise<FhirResponse> {
    request.access.require('Subscription', 'c', 'r');
    const resource = { ...parseObjectBody(request.body), resourceType: 'Subscription' as const };
    const plan = parseSubscription(resource, this.#init.origins ?? []);
    // The guide joins such filters with AND. Stored subscriptions keep their OR, because they could fall silent.
    if (new Set(plan.filters.map(({ type }) => type)).size < plan.filters.length)
      throw fhirError(
        422,
        'not-supported',
        'send one filter for each type: join conditions with "&", and alternatives with a comma',
        'Subscription.criteria',
      );
    // Require access to each filter's type, because the subscription could otherwise never send a
    // notification.
    for (const filter of plan.filters) {
      request.access.require(filter.type, 'r', 's');
      queryPredicate({ charts: new Map(), access: request.access }, filter);
    }
    const { principal } = request.access;
    const endMs = Math.min(requestedEndMs(resource), principal.endMs ?? Date.now() + LIFETIME_MS_MAX);
    if (this.#all.size >= SUBSCRIPTIONS_MAX)
      throw fhirError(429, 'throttled', `the server allows at most ${SUBSCRIPTIONS_MAX} subscriptions`);
    const kept: StoredSubscription = {
      id: randomUUID(),
      resource,
      base: request.publicBase,
      principal,
      scopes: request.access.scopes,
      ...(request.access.patient === undefined ? {} : { patient: request.access.patient }),
      sinceMs: await this.#init.repository.account.ledgerTimeMs(request),
      endMs,
      told: {},
      toldErased: [],
      count: 0,
      status: 'requested',
    };
    // An endpoint that does not answer now is tried again with the next notification.
    kept.status = (await this.#send(kept, plan, [])) ? 'active' : 'error';
    this.#all.set(kept.id, kept);
    this.#keep();
    return resourceResponse(this.#toResource(kept), 201, { location: addressOf(request.base, kept) });
  }

  /** Stops delivery. Unacknowledged notifications are sent after the next start. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    clearTimeout(this.#timer);
    // Give a delivery in progress time to be acknowledged, or the subscriber would receive it twice.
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
    const all = [...this.#all.values()].filter((kept) => this.#review(kept));
    if (all.length === 0) return;
    const headMs = await this.#init.repository.account.ledgerTimeMs({ signal: this.#stopped.signal });
    const isQuiet = headMs === this.#seenMs;
    const isDue = Date.now() >= this.#recheckMs;
    if (isQuiet && !isDue && all.every(({ status }) => status === 'active')) return;
    if (!isQuiet || isDue) this.#recheckMs = isQuiet ? Number.POSITIVE_INFINITY : Date.now() + RECHECK_MS;
    this.#seenMs = headMs;
    for (const kept of all) {
      if (this.#stopped.signal.aborted) break;
      await this.#tell(kept, headMs).catch((error: unknown) => {
        // One subscriber's filter must not hold up the others.
        if (!(error instanceof FhirError)) throw error;
        kept.status = 'error';
      });
    }
    if (!isQuiet) this.#keep();
  }

  /**
   * The access and settings for delivering to a subscription now, or the reason why delivery is not allowed.
   */
  #allowed(kept: StoredSubscription): { plan: SubscriptionSettings; access: AccessScopes } | OffReason {
    if (Date.now() >= kept.endMs) return 'ended';
    const access = this.#authority?.remaining(new AccessScopes(kept.scopes, kept.patient, kept.principal));
    if (!access?.allows('Subscription', 'c')) return 'subscriber-removed';
    try {
      return { plan: parseSubscription(kept.resource, this.#init.origins ?? []), access };
    } catch (error) {
      if (error instanceof FhirError) return 'endpoint-not-allowed';
      throw error;
    }
  }

  /** Whether a subscription is still active. If not, reports it, and deletes it if it can never resume. */
  #review(kept: StoredSubscription): boolean {
    const allowed = this.#allowed(kept);
    if (typeof allowed !== 'string') return true;
    if (!this.#reported.has(kept)) this.#init.onOff?.(kept.id, allowed);
    this.#reported.add(kept);
    if (allowed === 'ended' || kept.principal.kind === 'app') {
      this.#all.delete(kept.id);
      this.#keep();
    }
    return false;
  }

  #statusOf(kept: StoredSubscription): SubscriptionState['status'] {
    return typeof this.#allowed(kept) === 'string' ? 'off' : notifiedOf(kept).status;
  }

  /** Omits the headers, which may contain the receiver's password. */
  #toResource(kept: StoredSubscription): Resource {
    const { id, resource, sinceMs } = kept;
    const { header: _, ...channel } = isObject(resource['channel']) ? resource['channel'] : {};
    const meta = { versionId: '1', lastUpdated: new Date(sinceMs).toISOString() };
    const end = new Date(kept.endMs).toISOString();
    const { error: _sent, ...rest } = resource;
    const error = describeGap(kept);
    return { ...rest, id, meta, status: this.#statusOf(kept), ...(error && { error }), end, channel };
  }

  /** One record's failure delays only its own notifications. An outage ends the round. */
  readonly #skipRecord = (error: unknown): undefined => {
    if (error instanceof FhirError) return undefined;
    if (this.#stopped.signal.aborted || isOutage(error)) throw error;
    this.#init.onFailure(error);
    return undefined;
  };

  async #tell(kept: StoredSubscription, headMs: number): Promise<void> {
    const allowed = this.#allowed(kept);
    if (typeof allowed === 'string') return;
    const { plan, access } = allowed;
    const caller = { access, signal: this.#stopped.signal, base: kept.base, publicBase: kept.base };
    const records = new RecordSet(this.#init.repository, caller);
    const filters = await Promise.all(plan.filters.map((filter) => records.resolve(filter)));
    rewind(kept, headMs);
    const { found, isListed } = await findGaps(records, kept, filters, headMs);
    if (found > 0) {
      this.#keep();
      this.#init.onGap?.(kept.id, found);
    }
    const changed = new Set(await records.changedSince(kept.checkedMs ?? kept.sinceMs));
    // A patient whose keys arrived late was not served when the cursor passed her changes.
    if (isListed) for (const { patient } of kept.owed?.stays ?? []) changed.add(patient);
    const delivered = new Set<string>();
    let isCaughtUp = true;
    try {
      for (const patient of await records.patients()) {
        const outcome = changed.has(patient)
          ? await this.#tellAbout(patient, kept, { records, plan, filters })
          : 'delivered';
        if (outcome === 'stopped') return;
        if (outcome === 'delivered') delivered.add(patient);
        if (outcome === 'postponed') isCaughtUp = false;
      }
    } finally {
      settle(kept, delivered, isListed);
    }
    if (isCaughtUp) kept.checkedMs = headMs;
    // The notification that failed may have become a gap, so only a handshake shows that the receiver is back.
    if (
      kept.status === 'error' &&
      this.#all.has(kept.id) &&
      this.#review(kept) &&
      (await this.#send(kept, plan, []))
    )
      kept.status = 'active';
  }

  /**
   * Delivers one patient's changes. After `partial`, entries without keys are still owed. After `stopped`, nothing more
   * may be sent in this round.
   */
  async #tellAbout(
    patient: string,
    kept: StoredSubscription,
    {
      records,
      plan,
      filters,
    }: { records: RecordSet; plan: SubscriptionSettings; filters: FhirSearchQuery[] },
  ): Promise<'delivered' | 'partial' | 'postponed' | 'stopped'> {
    const own = filters.filter(({ patients }) => patients?.includes(patient) ?? true);
    if (filters.length > 0 && own.length === 0) return 'delivered';
    const charts = await records.searchable([patient]).catch(this.#skipRecord);
    records.reload(patient);
    const chart = charts?.get(patient);
    // Skip an incomplete view. Its missing records would be older than the delivery cursor when they
    // arrive, and would never be delivered.
    if (
      charts === undefined ||
      chart?.unavailable ||
      !(chart?.isComplete === true || chart?.lacksKeys === true)
    )
      return 'postponed';
    const sinceMs = resumeAfter(kept, patient, chart);
    const toldErased = new Set(kept.toldErased);
    // Only the type of an erased resource is known, so filters are tested against the type alone.
    const erased = (chart.erased ?? []).filter(
      (view) =>
        view.updatedMs > kept.sinceMs + 1 &&
        !toldErased.has(erasureId(view)) &&
        (own.length === 0 || own.some(({ type }) => type === view.resource.resourceType)),
    );
    const changes = changesSince(sinceMs, own, { charts, access: records.caller.access });
    for (const some of [...blocksOf(erased), ...blocksOf(changes)]) {
      // The subscription can end or be deleted while earlier notifications are in flight.
      if (this.#stopped.signal.aborted || !this.#all.has(kept.id) || !this.#review(kept)) return 'stopped';
      const isReported = await disclose(records, { sent: some, named: [patient] }).then(
        () => true,
        unlessRefused,
      );
      if (isReported !== true) return 'postponed';
      kept.count += some.length;
      const isTaken = await this.#send(kept, plan, some);
      if (!isTaken) kept.count -= some.length;
      for (const view of isTaken ? some : []) {
        if (erased.includes(view)) kept.toldErased.push(erasureId(view));
        else kept.told[patient] = view.updatedMs;
      }
      if (isTaken && !chart.isComplete) (kept.partial ??= {})[patient] ??= sinceMs;
      kept.status = isTaken ? 'active' : 'error';
      this.#keep();
      if (!isTaken) return 'stopped';
    }
    return isAllInReach(records, patient, chart) ? 'delivered' : 'partial';
  }

  async #send(
    kept: StoredSubscription,
    plan: SubscriptionSettings,
    changed: readonly ResourceView[],
  ): Promise<boolean> {
    const kind = changed.length === 0 ? 'handshake' : 'event-notification';
    const body = notificationBundle(kept.base, notifiedOf(kept), kind, { content: plan.content, changed });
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

/**
 * The time after which a patient's changes are owed. Once missing keys have arrived, the cursor goes back, because
 * it has passed the entries that they open. The others are sent a second time.
 */
function resumeAfter(kept: StoredSubscription, patient: string, { isComplete }: ChartView): number {
  const { [patient]: beforeMs, ...others } = kept.partial ?? {};
  if (isComplete && beforeMs !== undefined) {
    kept.told[patient] = beforeMs;
    kept.partial = others;
  }
  return kept.told[patient] ?? kept.sinceMs;
}

/** Whether a view has all that the subscriber is owed, which is only the summary under that scope. */
const isAllInReach = ({ repository, caller }: RecordSet, patient: string, chart: ChartView): boolean =>
  chart.isComplete ||
  chart.lacksOnlyReadings === true ||
  repository.account.directory?.scopeOf(patient, caller) === 'summary';

/** The elements of a Subscription that decide what is sent, where, and until when. */
function settingsOf({ criteria, _criteria, channel, end }: JsonObject): unknown[] {
  return [criteria, _criteria, channel, end];
}

/**
 * The resources that changed, oldest change first. A filter matches if any version matched it, because a
 * subscriber to final results must also be notified when one is corrected or withdrawn.
 */
function changesSince(
  sinceMs: number,
  filters: readonly FhirSearchQuery[],
  context: { charts: ChartViews; access: AccessScopes },
): ResourceView[] {
  const tests = filters.map((filter) => queryPredicate(context, filter));
  return [...context.charts.values()]
    .flatMap(({ byKey }) => [...byKey.values()])
    .filter(
      ({ updatedMs, resource }) => updatedMs > sinceMs && context.access.allows(resource.resourceType, 'r'),
    )
    .filter((view) => tests.length === 0 || tests.some((test) => versionViews(view).some(test)))
    .toSorted((a, b) => a.updatedMs - b.updatedMs);
}

/** A patient whose record is currently unavailable must not block notifications about other patients. */
function unlessRefused(error: unknown): undefined {
  if (error instanceof FhirError) return undefined;
  throw error;
}

/** Changes in one block share a timestamp, so they are delivered together. */
function blocksOf(changed: readonly ResourceView[]): ResourceView[][] {
  const parts: ResourceView[][] = [];
  for (const view of changed) {
    const part = parts.at(-1);
    const isFull =
      part !== undefined && part.length >= EVENTS_MAX && part.at(-1)?.updatedMs !== view.updatedMs;
    if (part === undefined || isFull) parts.push([view]);
    else part.push(view);
  }
  return parts;
}

/**
 * The id of an erasure. It is a hash, so that the subscriptions file does not reveal what patients have
 * erased.
 */
const erasureId = ({ patient, key, updatedMs }: ResourceView): string =>
  hash('sha256', `${patient} ${key} ${updatedMs}`).slice(0, 24);

const addressOf = (base: string, { id }: StoredSubscription): string => `${base}/Subscription/${id}`;
const notifiedOf = (kept: StoredSubscription): SubscriptionState => ({
  subscription: addressOf(kept.base, kept),
  status: kept.gap === undefined ? kept.status : 'error',
  count: kept.count,
  error: describeGap(kept),
});
