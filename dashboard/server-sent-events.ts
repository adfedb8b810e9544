import type { ServerResponse } from 'node:http';
import { toHex } from '#crypto';
import {
  blockEventSchema,
  statusSchema,
  type BlockEvent,
  type LatestEvents,
  type NodeStatus,
} from '#node/api';
import type { NodeServices, ServiceEvent, Clock, Logger } from '#node/services';
import { describeFailure, HttpError } from './api/errors.ts';
import type { FailingRoutes } from './failing-routes.ts';
import { StreamQuota, type StreamLimits, type StreamOwner } from './security/stream-quota.ts';

/** A viewer may report a lost connection after two of these intervals without an event. */
export const SSE_HEARTBEAT_MS = 5_000;
/** The interval at which the status is polled for changes that no event announces. */
export const STATUS_POLL_MS = 1_000;
export const RECENT_BLOCKS_MAX = 20;
/** A viewer with this many unread bytes is disconnected; its browser reconnects automatically. */
export const STREAM_BACKLOG_BYTES_MAX = 256 * 1024;
/**
 * The number of streams at which events start to be batched, because each write is a system call on the
 * thread that also runs consensus. The pause between batches is one millisecond per stream, up to a second.
 */
export const BATCHED_STREAMS_MIN = 50;
const BATCH_PAUSE_MS_MAX = 1_000;

/** A client that requests events. */
export interface Subscriber extends StreamOwner {
  /** The session's account, which may be approved only after the stream has opened. */
  readonly account: string | undefined;
  /** The newest block that the client has seen (`Last-Event-ID`). */
  readonly afterHeight: number;
  /** Asks for a stream without blocks and peers, whose status is sent only when `essenceOf` it changes. */
  readonly isQuiet: boolean;
  /** The request's live session, or the reason why it ended. */
  readonly session: { id: string } | 'ended' | 'closed' | undefined;
}

interface Viewer {
  readonly response: ServerResponse;
  readonly isQuiet: boolean;
  /** The essence of the last status that a quiet stream got. */
  essence: string;
  owner: StreamOwner & Pick<Subscriber, 'account'>;
  session: string | undefined;
  release: () => void;
}

/**
 * Live updates (`block`, `status`, `peer`, `session` and `advice`), as server-sent events or by polling. A
 * new stream immediately gets the status and the recent blocks. The status is repeated at least every
 * SSE_HEARTBEAT_MS as a heartbeat; a quiet stream gets an empty `beat` instead. The number of streams and the
 * backlog of each are bounded.
 */
export class SseHub {
  readonly #services: NodeServices;
  readonly #failing: FailingRoutes;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #quota: StreamQuota;
  readonly #viewers = new Set<Viewer>();
  /** The live sessions that have polled, by id. */
  readonly #pollers = new Map<string, { account: string | undefined; hasAdvice: boolean }>();
  readonly #recent: BlockEvent[] = [];
  readonly #unsent: { blocks: BlockEvent[]; peers: string; status?: (() => NodeStatus) | undefined } = {
    blocks: [],
    peers: '',
  };
  #lastStatus = '';
  #lastStatusAtMs = 0;
  #lastBeatAtMs = 0;
  #cancelPoll: (() => void) | undefined;
  #cancelPause: (() => void) | undefined;
  #unsubscribe: (() => void) | undefined;
  /**
   * Called with true when a session opens a stream, and with false whenever the session is found to have
   * none.
   */
  onWatch: (session: string, isWatched: boolean) => void = () => undefined;

  constructor(init: {
    services: NodeServices;
    failing: FailingRoutes;
    clock: Clock;
    logger: Logger;
    limits: StreamLimits;
  }) {
    this.#services = init.services;
    this.#failing = init.failing;
    this.#clock = init.clock;
    this.#logger = init.logger;
    this.#quota = new StreamQuota(init.limits);
  }

  start(): void {
    this.#unsubscribe = this.#services.onEvent((event) => this.#onEvent(event));
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#cancelPoll?.();
    this.#cancelPause?.();
    this.#cancelPoll = undefined;
    for (const viewer of this.#viewers) viewer.response.end();
    this.#viewers.clear();
  }

  /**
   * Turns a response into a stream.
   *
   * @throws HttpError `streams-full`
   */
  attach(response: ServerResponse, subscriber: Subscriber): void {
    // Get the status before sending anything, so that a failure can still be returned as an error.
    const [status, { isQuiet }] = [this.#failing.addTo(this.#services.status()), subscriber];
    const first = [`retry: 2000\n\n`, frame('status', statusText(status))];
    const release = this.#quota.take(subscriber);
    if (release === undefined) throw new HttpError('streams-full', {}, { 'Retry-After': '10' });
    if (!isQuiet) first.push(...this.#blocksAfter(subscriber.afterHeight).map(blockFrame));
    if (typeof subscriber.session === 'string') first.push(sessionFrame(subscriber.session));
    const session = typeof subscriber.session === 'object' ? subscriber.session.id : undefined;
    const viewer: Viewer = {
      response,
      isQuiet,
      essence: essenceOf(status),
      owner: subscriber,
      session,
      release,
    };
    this.#viewers.add(viewer);
    if (session !== undefined) this.onWatch(session, true);
    response.once('close', () => this.#drop(viewer));
    response.writeHead(200, {
      'Content-Type': 'text/event-stream; charset=utf-8',
      'X-Accel-Buffering': 'no',
    });
    this.#send(viewer, first.join(''));
    this.#cancelPoll ??= this.#clock.setTimeout(() => this.#pollStatus(), STATUS_POLL_MS);
  }

  /** The events that a stream would have delivered, for a polling client. */
  latest({ afterHeight, session, approvedAccount }: Subscriber): LatestEvents {
    const news = {
      status: this.#failing.addTo(this.#services.status()),
      blocks: this.#blocksAfter(afterHeight),
    };
    if (typeof session !== 'object') return { ...news, session: session ?? 'none', hasAdvice: false };
    const hasAdvice = this.#pollers.get(session.id)?.hasAdvice ?? false;
    this.#pollers.set(session.id, { account: approvedAccount, hasAdvice: false });
    this.#noteUnwatched(session.id);
    return { ...news, session: 'live', hasAdvice };
  }

  /**
   * Notifies a session's streams that the session has ended. They stay open as anonymous streams if the quota
   * allows.
   */
  sessionEnded(id: string, isClosed: boolean): void {
    this.#pollers.delete(id);
    for (const viewer of this.#viewers) {
      if (viewer.session !== id) continue;
      viewer.session = undefined;
      viewer.release();
      viewer.owner = { ...viewer.owner, account: undefined, approvedAccount: undefined };
      const release = this.#quota.take(viewer.owner);
      viewer.release = release ?? (() => undefined);
      this.#send(viewer, sessionFrame(isClosed ? 'closed' : 'ended'));
      if (release === undefined && this.#viewers.delete(viewer)) viewer.response.end();
    }
  }

  /** Moves a session's streams to the session that replaced it. */
  sessionReplaced(id: string, next: string): void {
    for (const viewer of this.#viewers) {
      if (viewer.session !== id) continue;
      viewer.session = next;
      this.onWatch(next, true);
    }
  }

  #blocksAfter(height: number): BlockEvent[] {
    return this.#recent.filter((block) => block.height > height);
  }

  #onEvent(event: ServiceEvent): void {
    switch (event.kind) {
      case 'advice':
        return this.#announceAdvice(toHex(event.reader));
      case 'block':
        this.#unsent.blocks.push(event.block);
        break;
      case 'status':
        this.#unsent.status = () => this.#failing.addTo(event.status);
        break;
      case 'peer':
        this.#unsent.peers += frame('peer', JSON.stringify({ node: toHex(event.node), state: event.state }));
        break;
    }
    this.#flush();
  }

  #announceAdvice(reader: string): void {
    for (const viewer of this.#viewers)
      if (viewer.owner.account === reader) this.#send(viewer, frame('advice', '{}'));
    for (const poller of this.#pollers.values()) if (poller.account === reader) poller.hasAdvice = true;
  }

  /** Runs only while there are viewers. */
  #pollStatus(): void {
    if (this.#viewers.size === 0) {
      this.#cancelPoll = undefined;
      return;
    }
    this.#cancelPoll = this.#clock.setTimeout(() => this.#pollStatus(), STATUS_POLL_MS);
    this.#unsent.status ??= () => this.#failing.addTo(this.#services.status());
    this.#flush();
  }

  /** Sends the pending events, unless the pause after the last batch is still running. */
  #flush(): void {
    if (this.#cancelPause !== undefined) return;
    const { blocks, peers, status } = this.#unsent;
    Object.assign(this.#unsent, { blocks: [], peers: '', status: undefined });
    this.#recent.push(...blocks);
    this.#recent.splice(0, this.#recent.length - RECENT_BLOCKS_MAX);
    if (this.#viewers.size === 0) return;
    const text = [
      this.#framed('block', () => blocks.slice(-RECENT_BLOCKS_MAX).map(blockFrame).join('')),
      status === undefined ? '' : this.#framed('status', () => this.#takeStatus(status())),
      peers,
    ].join('');
    if (text === '') return;
    for (const viewer of this.#viewers) if (!viewer.isQuiet) this.#send(viewer, text);
    if (this.#viewers.size < BATCHED_STREAMS_MIN) return;
    const resume = (): void => {
      this.#cancelPause = undefined;
      this.#flush();
    };
    this.#cancelPause = this.#clock.setTimeout(resume, Math.min(this.#viewers.size, BATCH_PAUSE_MS_MAX));
  }

  #framed(kind: ServiceEvent['kind'], make: () => string): string {
    try {
      return make();
    } catch (error) {
      this.#logger.error({ kind, ...describeFailure(error) }, 'event-not-sent');
      return '';
    }
  }

  #updateQuietStreams(essence: string, text: string, nowMs: number): void {
    const isBeatDue = Math.abs(nowMs - this.#lastBeatAtMs) >= SSE_HEARTBEAT_MS;
    if (isBeatDue) this.#lastBeatAtMs = nowMs;
    for (const viewer of this.#viewers) {
      if (!viewer.isQuiet) continue;
      if (viewer.essence !== essence) this.#send(viewer, frame('status', text));
      else if (isBeatDue) this.#send(viewer, frame('beat', '{}'));
      viewer.essence = essence;
    }
  }

  /** Serves the quiet streams, and returns the others' frame: empty if the status is unchanged and no heartbeat is due. */
  #takeStatus(status: NodeStatus): string {
    const text = statusText(status);
    const nowMs = this.#clock.now();
    this.#updateQuietStreams(essenceOf(status), text, nowMs);
    if (text === this.#lastStatus && Math.abs(nowMs - this.#lastStatusAtMs) < SSE_HEARTBEAT_MS) return '';
    [this.#lastStatus, this.#lastStatusAtMs] = [text, nowMs];
    return frame('status', text);
  }

  #send(viewer: Viewer, text: string): void {
    if (viewer.response.writableLength + text.length > STREAM_BACKLOG_BYTES_MAX) {
      this.#drop(viewer);
      viewer.response.destroy();
      return;
    }
    viewer.response.write(text);
  }

  #drop(viewer: Viewer): void {
    if (!this.#viewers.delete(viewer)) return;
    viewer.release();
    if (viewer.session !== undefined) this.#noteUnwatched(viewer.session);
  }

  #noteUnwatched(session: string): void {
    for (const viewer of this.#viewers) if (viewer.session === session) return;
    this.onWatch(session, false);
  }
}

const statusText = (status: NodeStatus): string => JSON.stringify(statusSchema.parse(status));

/** The part of the status that every page shows. The newest block's time matters only while the node is behind. */
const essenceOf = ({
  name,
  condition,
  timeMs,
  indexing,
  joining,
  restart,
  fork,
  validators,
  reachable,
  standIn,
  standsInFor,
}: NodeStatus): string =>
  JSON.stringify([
    name,
    condition === 'working' || [condition, timeMs, reachable <= 1],
    [indexing, joining].map((part) => part && Math.floor((100 * part.done) / Math.max(1, part.all))),
    restart?.term,
    fork?.height,
    validators.map((one) => one.name),
    [standIn?.url, standIn?.fault, standsInFor],
  ]);

/** `closed` follows a suspension or a key change, and tells the page to clear all of this user's data. */
const sessionFrame = (state: 'ended' | 'closed'): string => frame('session', JSON.stringify({ state }));

function blockFrame(block: BlockEvent): string {
  return `id: ${block.height}\n${frame('block', JSON.stringify(blockEventSchema.parse(block)))}`;
}

function frame(event: string, data: string): string {
  return `event: ${event}\ndata: ${data}\n\n`;
}
