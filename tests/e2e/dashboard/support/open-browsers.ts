import type { Browser } from 'playwright-core';

/** The browsers that this process has started and not closed. */
export const openBrowsers = new Set<Browser>();
