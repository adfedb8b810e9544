/** Decides which of the watcher's events concern a read, and when to repeat it. */
import type { PageEvent } from '../worker/live.ts';
import { liveState, onClientEvent, onOwnWrite, patientsByGrant } from './live.ts';
import { lastPerson, session } from './session.ts';

/** Minimum time between reloads, so that an import or a wearable cannot keep a page loading. */
const PAUSE_MS = 3_000;
/** The same for events that name no patient. Before rules version 5, anybody's transaction causes one. */
const UNLISTED_PAUSE_MS = 10_000;
/** After a save or an unlock, a reload waits this long for the watcher's event, which would cause a second one. */
const EVENT_WAIT_MS = 3_000;
/** Maximum time for which a running write of this page delays a reload. */
const WRITE_WAIT_MS = 10_000;

/** Without `patients` or `grant`, every patient matters. */
export interface Interest {
  /** Hex ids; empty for the reader's own record. */
  readonly patients?: readonly string[];
  readonly grant?: string;
  /** The events that matter besides `patients`. */
  readonly also?: readonly PageEvent['kind'][] | undefined;
}

interface Listener {
  /** `patients`: those of the interest who are known to have changed. Undefined if anything may have. */
  onChange?(patients: readonly string[] | undefined): void;
  /** The time to reload, for all changes so far. */
  onDue?(): void;
}

export interface Follower {
  /** Makes a reload due without a pause. */
  hurry: () => void;
  /** A hidden tab, of the browser or of the page, waits until it is shown. */
  setShown: (isShown: boolean) => void;
  stop: () => void;
}

export function followChanges(interest: Interest, listener: Listener): Follower {
  let [isDue, isShown, isReported] = [false, true, false];
  let [timer, writes, reloadedAtMs, pauseMs, heldUntilMs] = [0, 0, -Infinity, 0, 0];

  const fire = (): void => {
    if (!isDue || !isShown || document.hidden || session.peek().kind === 'locked') return;
    [isDue, reloadedAtMs] = [false, performance.now()];
    listener.onDue?.();
  };
  const schedule = (): void => {
    window.clearTimeout(timer);
    if (!isDue) return;
    const atMs = Math.max(reloadedAtMs + pauseMs, heldUntilMs);
    timer = window.setTimeout(fire, Math.max(0, atMs - performance.now()));
  };
  const hold = (ms: number): void => {
    heldUntilMs = performance.now() + ms;
    schedule();
  };
  const makeDue = (afterMs: number): void => {
    [pauseMs, isDue] = [isDue ? Math.min(pauseMs, afterMs) : afterMs, true];
    schedule();
  };
  /** Returns whether a change to these patients concerns the interest. */
  const report = (changed: readonly string[] | undefined, afterMs: number): boolean => {
    const known = changed && subjectsOf(interest)?.filter((id) => changed.map(idOf).includes(idOf(id)));
    if (known?.length === 0) return false;
    listener.onChange?.(known);
    makeDue(afterMs);
    return true;
  };

  let wasLocked = false;
  const stops = [
    onClientEvent((event) => {
      if (event.kind !== 'patients' && !interest.also?.includes(event.kind)) return;
      const changed = 'patients' in event ? event.patients : undefined;
      if (!report(changed, event.kind === 'patients' && !changed ? UNLISTED_PAUSE_MS : PAUSE_MS)) return;
      isReported = true;
      if (writes === 0) hold(0);
    }),
    onOwnWrite(() => {
      [writes, isReported] = [writes + 1, false];
      hold(WRITE_WAIT_MS);
      return (written) => {
        writes -= 1;
        if (written) report([written.patient], 0);
        hold(written?.isCommitted && !isReported && liveState.peek() === 'live' ? EVENT_WAIT_MS : 0);
      };
    }),
    // The watcher stops while the page is locked.
    session.subscribe(({ kind }) => {
      if (kind === 'locked') report(subjectsOf(interest), 0);
      else if (wasLocked) hold(EVENT_WAIT_MS);
      wasLocked = kind === 'locked';
    }),
  ];
  document.addEventListener('visibilitychange', schedule);
  return {
    hurry: () => makeDue(0),
    setShown: (value) => {
      isShown = value;
      schedule();
    },
    stop: () => {
      // A write may still end, and must then start nothing.
      isShown = false;
      document.removeEventListener('visibilitychange', schedule);
      window.clearTimeout(timer);
      for (const stop of stops) stop();
    },
  };
}

const idOf = (patient: string): string => patient || (lastPerson.peek()?.id ?? '');

/** A share's patient is unknown until the worker names her, and every patient matters until then. */
function subjectsOf({ patients, grant }: Interest): readonly string[] | undefined {
  const shared = grant && patientsByGrant.get(grant);
  return shared ? [shared] : patients;
}
