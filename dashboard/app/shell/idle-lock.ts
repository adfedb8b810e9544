import { endSession } from '../state/end-session.ts';
import { IDLE_MAX_MS, lastActivityAcrossTabs } from '../state/resume-session.ts';
import { session } from '../state/session.ts';

const CHECK_INTERVAL_MS = 5_000;
const SIGNS_OF_LIFE = ['pointerdown', 'pointermove', 'keydown', 'wheel', 'touchstart'] as const;

/**
 * Locks after a period without activity in any tab: the worker wipes the keys and the page is removed. It
 * uses wall-clock time, because timers stop while a computer sleeps, and the page must be locked when it
 * wakes.
 */
export function lockWhenIdle(idleMaxMs = IDLE_MAX_MS): () => void {
  let touchedAtMs = Date.now();
  const touch = (): void => {
    // The first input after waking must not count as recent activity.
    if (Date.now() - touchedAtMs >= idleMaxMs) check();
    touchedAtMs = Date.now();
  };
  const check = (): void => {
    touchedAtMs = lastActivityAcrossTabs(touchedAtMs);
    if (session.value.kind === 'signed-in' && Date.now() - touchedAtMs >= idleMaxMs) endSession('lock');
  };
  for (const sign of SIGNS_OF_LIFE) window.addEventListener(sign, touch, { passive: true });
  document.addEventListener('visibilitychange', check);
  const timer = window.setInterval(check, CHECK_INTERVAL_MS);
  return () => {
    for (const sign of SIGNS_OF_LIFE) window.removeEventListener(sign, touch);
    document.removeEventListener('visibilitychange', check);
    window.clearInterval(timer);
  };
}
