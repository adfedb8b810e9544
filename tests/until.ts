import { vi } from 'vitest';
import { WAIT_MS } from './tier.ts';

/** Repeats a check until it passes. @returns what the check returns */
export const until = <T>(check: () => T | Promise<T>, interval = 50): Promise<T> =>
  vi.waitFor(check, { timeout: WAIT_MS, interval });

/** Waits until a condition holds. */
export async function untilTrue(condition: () => boolean | Promise<boolean>): Promise<void> {
  await vi.waitUntil(condition, { timeout: WAIT_MS, interval: 5 });
}
