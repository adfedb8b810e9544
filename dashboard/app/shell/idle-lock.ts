import { endSession } from '../state/end-session.ts';
import { IDLE_MAX_MS, lastActivityAcrossTabs } from '../state/resume-session.ts';
import { session } from '../state/session.ts';

const CHECK_INTERVAL_MS = 5_000;
const SIGNS_OF_LIFE = ['pointerdown', 'pointermove', 'keydown', 'wheel', 'touchstart'] as const;

/**
 * Locks when nobody has touched any page of this browser for a while: the worker wipes the keys and the page is blurred
 * at once. Wall time, because a sleeping computer stops timers: it is locked when it wakes.
 */
export function lockWhenIdle(idleMaxMs = IDLE_MAX_MS): () => void {
  let touchedAtMs = Date.now();
  const touch = (): void => {
    // The first touch of a computer that wakes is no sign that somebody was there.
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
