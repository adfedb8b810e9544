import { signal } from '@preact/signals';
import type { CallName, InputOf, OutputOf } from '../worker/calls.ts';
import { call } from '../worker/rpc/call.ts';
import { CallError } from '../worker/rpc/call-error.ts';
import type { ProgressStep } from '../worker/rpc/protocol.ts';
import { followChanges, type Follower, type Interest } from './follow-changes.ts';
import { failedReloads } from './live.ts';
import { GROWING_LISTS } from './live-reads.ts';
import { connectionState } from './network.ts';
import { session } from './session.ts';

/** Why a result is out of date: its reload is due or running, or has failed. */
export type Outdated = 'updating' | 'failed';

export type CallProgress<T> =
  | { kind: 'loading'; step?: ProgressStep }
  | {
      kind: 'ready';
      value: T;
      /** The rest is still loading. */
      isPart?: true;
      isReloading: boolean;
      outdated?: Outdated | undefined;
      /** The patients whose changes the value lacks; undefined if it may lack anybody's. */
      outdatedPatients?: readonly string[] | undefined;
    }
  | { kind: 'failed'; error: CallError };

/** The error codes of a call made while the window is locked, or just after its session ended. */
export const WITHOUT_KEYS: ReadonlySet<string> = new Set(['no-keys', 'unauthorized']);
/** Failures after which the last result must not be shown any more. */
const REFUSALS = /^(?:no-access|not-found|forbidden|refused|record-invalid|open-failed)/;

/** A read that timed out is retried automatically after this delay. */
const ASK_AGAIN_MS = 10_000;
/** A live call is repeated after this delay if it failed or lacked records, since no change may follow. */
const LIVE_RETRY_MS = 20_000;
/** A reload that ends within this time is never shown, so that the page does not flicker. */
const OUTDATED_AFTER_MS = 1_000;
/** Stands for all patients in a list of changes. */
const ANY = '*';

/** One call with one input, for as long as a component shows it. See `useCall`. */
export class RepeatedCall<N extends CallName> {
  readonly progress = signal<CallProgress<OutputOf<N>>>({ kind: 'loading' });
  readonly #name: N;
  readonly #input: InputOf<N>;
  readonly #stopper = new AbortController();
  #follower: Follower | undefined;
  #whole: { value: OutputOf<N> } | undefined;
  #error: CallError | undefined;
  /** The changes that no finished run covers, and how many of them the running one does. */
  #changes: string[] = [];
  #covered = 0;
  #isStarted = false;
  #isRunning = false;
  #isQueued = false;
  /** Whether the page asked for the next run. It is then told of a failure. */
  #isAsked = false;
  #isLate = false;
  #lateTimer = 0;
  #retryTimer = 0;

  constructor(name: N, input: InputOf<N>) {
    this.#name = name;
    this.#input = input;
  }

  /** Makes the call, and keeps it current until the returned function is called. */
  start(interest: Interest | undefined): () => void {
    this.#isStarted = true;
    this.#follower =
      interest &&
      followChanges(interest, { onChange: (patients) => this.#note(patients), onDue: () => this.#run() });
    const stops = [
      session.subscribe(({ kind }) => {
        const code = this.#error?.code ?? '';
        if (kind === 'signed-in' && (WITHOUT_KEYS.has(code) || code === 'unreachable')) this.#recover();
      }),
      connectionState.subscribe((state) => {
        if (state === 'connected' && this.#error?.code === 'unreachable') this.#recover();
      }),
    ];
    this.#note(undefined);
    this.#run();
    return () => {
      this.#stopper.abort();
      this.#follower?.stop();
      for (const stop of stops) stop();
      for (const timer of [this.#lateTimer, this.#retryTimer]) window.clearTimeout(timer);
      this.#setFailed(false);
    };
  }

  /** @param patients limits a list to these rows */
  reload(patients?: readonly string[]): void {
    if (!this.#isStarted) return;
    this.#isAsked ||= patients === undefined;
    this.#repeat(patients);
  }

  setShown(isShown: boolean): void {
    this.#follower?.setShown(isShown);
  }

  #repeat(patients?: readonly string[]): void {
    this.#note(patients);
    if (this.#follower) this.#follower.hurry();
    else this.#run();
  }

  /** The cause of the failure is gone, so clear the error immediately. */
  #recover(): void {
    this.#error = undefined;
    if (this.progress.peek().kind === 'failed') this.progress.value = { kind: 'loading' };
    this.#showWhole();
    this.#repeat([]);
  }

  #note(patients: readonly string[] | undefined): void {
    const waiting = new Set([...this.#changes.slice(this.#covered), ...(patients ?? [ANY])]);
    this.#changes = [...this.#changes.slice(0, this.#covered), ...waiting];
    if (!patients?.length) return;
    if (this.#isLate) this.#update();
    this.#lateTimer ||= window.setTimeout(() => {
      this.#isLate = true;
      this.#update();
    }, OUTDATED_AFTER_MS);
  }

  /** A repeat waits for the running call. If it aborted that call, frequent reloads would never show a result. */
  #run(): void {
    if (this.#stopper.signal.aborted || this.#changes.length === this.#covered) return;
    this.#isQueued = this.#isRunning;
    if (this.#isRunning) return;
    const [{ signal: stop }, isAsked] = [this.#stopper, this.#isAsked];
    [this.#isRunning, this.#isAsked, this.#covered] = [true, false, this.#changes.length];
    window.clearTimeout(this.#retryTimer);
    this.#update();
    const onProgress = (step: ProgressStep): void => {
      if (this.progress.peek().kind === 'loading') this.progress.value = { kind: 'loading', step };
    };
    // Keep a complete result until the next complete one arrives.
    const onPart = (value: OutputOf<N>): void => {
      if (GROWING_LISTS.has(this.#name)) this.#whole = undefined;
      if (this.#whole) return;
      const outdated = isOutdatedCopy(value) ? 'updating' : undefined;
      this.progress.value = { kind: 'ready', value, isPart: true, isReloading: true, outdated };
    };
    const end = (settle: () => void): void => {
      if (stop.aborted) return;
      this.#isRunning = false;
      settle();
      this.#covered = 0;
      if (this.#isQueued) this.#run();
    };
    call(this.#name, this.#changedInput(), { signal: stop, onProgress, onPart }).then(
      (value) => end(() => this.#succeed(value)),
      (error: CallError) => end(() => this.#fail(error, isAsked)),
    );
  }

  /** A list of patients is asked again only for those who changed. */
  #changedInput(): InputOf<N> {
    const { patients } = (this.#input ?? {}) as Interest;
    if (patients === undefined || this.#changes.includes(ANY)) return this.#input;
    const changed = patients.filter((id) => this.#changes.includes(id));
    return { ...(this.#input as object), patients: changed } as InputOf<N>;
  }

  #succeed(value: OutputOf<N>): void {
    [this.#whole, this.#error, this.#changes] = [{ value }, undefined, this.#changes.slice(this.#covered)];
    if (this.#changes.every((one) => one === ANY)) {
      window.clearTimeout(this.#lateTimer);
      [this.#lateTimer, this.#isLate] = [0, false];
    }
    if (this.#follower && lacksRecords(value)) this.#retry(LIVE_RETRY_MS);
    this.#setFailed(false);
    this.#showWhole();
  }

  #fail(failed: CallError, isAsked: boolean): void {
    const isSlow = failed.code === 'timed-out';
    // A read has no side effects, so a timeout can be reported simply as an unreachable node.
    const error = (this.#error = isSlow
      ? new CallError({ code: 'unreachable', facts: failed.facts })
      : failed);
    if (isSlow) this.#retry(ASK_AGAIN_MS);
    else if (this.#follower && error.code !== 'no-access') this.#retry(LIVE_RETRY_MS);
    const isUnreached = error.code === 'unreachable';
    // An error in place of the result would remove the fields and the focus of a user who asked for nothing.
    const isUnasked = this.#follower !== undefined && !isAsked && !REFUSALS.test(error.code);
    // Drop the result after a refusal, so that it cannot reappear during an outage.
    if (!isUnasked && !isUnreached && !WITHOUT_KEYS.has(error.code)) this.#whole = undefined;
    // The lock screen and the network banner already explain the failure.
    const isKept =
      this.#whole !== undefined && (isUnasked || (isUnreached && connectionState.peek() === 'lost'));
    this.#setFailed(isKept);
    if (isKept || session.peek().kind === 'locked') this.#update();
    else this.progress.value = { kind: 'failed', error };
  }

  /** A failed run has left its changes waiting. */
  #retry(afterMs: number): void {
    this.#retryTimer = window.setTimeout(() => this.#repeat(this.#error && []), afterMs);
  }

  #setFailed(isFailed: boolean): void {
    const others = failedReloads.peek().filter((one) => one !== this);
    if (isFailed || others.length < failedReloads.peek().length)
      failedReloads.value = isFailed ? [...others, this] : others;
  }

  /** Updates the state of a result that is on screen. */
  #update(): void {
    if (this.progress.peek().kind === 'ready') this.#showWhole();
  }

  #showWhole(): void {
    if (this.#whole === undefined) return;
    const isFailed = failedReloads.peek().includes(this);
    const known = this.#changes.filter((one) => one !== ANY);
    this.progress.value = {
      kind: 'ready',
      ...this.#whole,
      isReloading: this.#isRunning || this.#isQueued,
      outdated: isFailed ? 'failed' : this.#isLate ? 'updating' : undefined,
      outdatedPatients: isFailed && this.#changes.includes(ANY) ? undefined : known,
    };
  }
}

/** See `cachedRecordView`. */
const isOutdatedCopy = (value: unknown): boolean =>
  (value as { isOutdated?: true } | null)?.isOutdated === true;

/** A null proof means that the key information could not be read. */
function lacksRecords(value: unknown): boolean {
  const proof = (value as { proof?: { unavailable?: unknown } | null } | null)?.proof;
  return proof === null || proof?.unavailable !== undefined;
}
