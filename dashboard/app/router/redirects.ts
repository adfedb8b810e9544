import type { Redirect } from './route.ts';

/** Addresses of earlier releases. Bookmarks and e-mails still lead to them. */
export const REDIRECTS: readonly Redirect[] = [];
