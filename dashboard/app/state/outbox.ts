import { signal } from '@preact/signals';
import type { OutboxItem, PendingWrite } from '../worker/record/outbox.ts';
import { call } from '../worker/rpc/call.ts';
import { refreshUnsavedWrites, unsavedWrites } from './unsaved-writes.ts';

const CHECK_MS = 2_000;

/** The signed-in person's unconfirmed entries in this browser, including those of other tabs and earlier visits. */
export const outbox = signal<readonly OutboxItem[]>([]);

/** Whether the last attempt to read the outbox failed, so that `outbox` may lack entries. */
export const isOutboxUnread = signal(false);

/** Lists an entry as soon as a call has queued it, so that the user cannot sign out unwarned. */
export function showIfQueued<Output>(output: Output): Output {
  const item = (output as Partial<PendingWrite> | undefined)?.pending;
  if (item?.content !== undefined) outbox.value = [...outbox.peek().filter(({ id }) => id !== item.id), item];
  return output;
}

function warnWhileSaving(event: Event): void {
  if (unsavedWrites.peek().some(({ isRunning, isFormOpen }) => isRunning && isFormOpen))
    event.preventDefault();
}

/** Keeps `outbox` and `unsavedWrites` current, until the returned function is called. The client sends the entries. */
export function watchOutbox(): () => void {
  const stop = new AbortController();
  const options = { signal: stop.signal };
  let timer = 0;
  const check = async (): Promise<void> => {
    const items = await call('outbox.list', undefined, options).catch(() => undefined);
    if (stop.signal.aborted) return;
    isOutboxUnread.value = items === undefined;
    if (items && JSON.stringify(items) !== JSON.stringify(outbox.value)) outbox.value = items;
  };
  const loop = async (): Promise<void> => {
    await check();
    if (!stop.signal.aborted) timer = window.setTimeout(() => void loop(), CHECK_MS);
  };
  void loop();
  // This has its own timer, because the list waits while the outbox is being sent.
  const refresher = window.setInterval(() => void refreshUnsavedWrites(), CHECK_MS);
  void refreshUnsavedWrites();
  window.addEventListener('beforeunload', warnWhileSaving, options);
  return () => {
    window.clearInterval(refresher);
    stop.abort();
    window.clearTimeout(timer);
    outbox.value = [];
    isOutboxUnread.value = false;
  };
}
