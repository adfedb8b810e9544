import { signal } from '@preact/signals';

const CHECK_INTERVAL_MS = 30_000;

/** Changes at midnight, so that an open page stops saying "Today". */
export const today = signal(new Date().toDateString());

/** "Today" and "2 hours ago" mean nothing in print, so times are written in full while this is set. */
export const isPrinting = signal(false);

export function watchCalendarAndPrinting(): void {
  window.setInterval(() => (today.value = new Date().toDateString()), CHECK_INTERVAL_MS);
  window.addEventListener('beforeprint', () => (isPrinting.value = true));
  window.addEventListener('afterprint', () => (isPrinting.value = false));
}
