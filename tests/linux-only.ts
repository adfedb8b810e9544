import type { TestContext } from 'vitest';

/** Skips a test on other systems. On Linux it always runs, so that a broken machine cannot hide it. */
export function needsLinux({ skip }: TestContext, reason: string): void {
  skip(process.platform !== 'linux', `needs Linux: ${reason}`);
}
