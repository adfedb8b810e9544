/** A lock unmounts the page, and its records with it, unless the user would lose work. */
import { signal } from '@preact/signals';
import { networkStatus, connectionState } from './network.ts';
import { isPageCleared, session } from './session.ts';

/** True while a locked page stays mounted, outside the document. */
export const isPageKept = signal(false);

let hasWork = false;

/** Notes that the page may hold input or a result that loading it again would not restore. */
export function notePageWork(): void {
  if (session.peek().kind !== 'locked') hasWork = true;
}

/**
 * A form with a draft counts only while it is open: the draft lacks its files, and the last keystrokes if the
 * keys were wiped first. Other input counts until the page is left, since a later step may hold it.
 */
export function noteInput({ target }: Event): void {
  const form = (target as Element).closest('[data-draft]');
  if (form === null) notePageWork();
  // A form beside a chart outlasts the page on which it was opened.
  (form ?? (target as Element).closest('.workspace'))?.setAttribute('data-edited', '');
}

export function forgetPageWork(): void {
  hasWork = false;
  isPageKept.value = false;
}

const canLoadAgain = (): boolean =>
  navigator.onLine && connectionState.peek() !== 'lost' && networkStatus.peek()?.condition === 'working';

/** Decides as each lock begins, before the page renders again. */
export function keepWorkAtLock(): () => void {
  let wasLocked = false;
  return session.subscribe((now) => {
    if (isPageCleared(now)) forgetPageWork();
    else if (now.kind !== 'locked') isPageKept.value = false;
    else if (!wasLocked)
      isPageKept.value = hasWork || document.querySelector('[data-edited]') !== null || !canLoadAgain();
    wasLocked = now.kind === 'locked';
  });
}
