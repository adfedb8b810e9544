import { signal } from '@preact/signals';
import { redirectTarget } from './match.ts';
import { REDIRECTS } from './redirects.ts';

followRedirect();

/** The current path, without the query. */
export const currentPath = signal(location.pathname);
/** The query string at the time of the last navigation. */
export const currentQuery = signal(location.search);
/** The history entry's state at the time of the last navigation. */
export const currentState = signal<unknown>(history.state);

/** Set by a chart's frame while it is shown. It may change where a link leads, so that its form stays open. */
export const frameLinks: { adjust?: ((url: URL) => void) | undefined } = {};

/**
 * Navigates within the app. Use `replace` if Back should not return to the current page. Navigating to the
 * current URL adds no history entry, so a double click does not break Back.
 */
export function navigate(to: string, how: 'push' | 'replace' = 'push', state: unknown = null): void {
  const url = new URL(to, location.href);
  if (how === 'push') frameLinks.adjust?.(url);
  if (how === 'push' && url.href !== location.href) history.pushState(state, '', url);
  else history.replaceState(state, '', url);
  follow();
}

function followRedirect(): void {
  const target = redirectTarget(location.pathname, location.search, REDIRECTS);
  if (target !== undefined) history.replaceState(null, '', target);
}

function follow(): void {
  followRedirect();
  currentPath.value = location.pathname;
  currentQuery.value = location.search;
  currentState.value = history.state;
}

window.addEventListener('popstate', follow);

/** Makes every plain link within the app navigate without a reload. */
export function interceptLinks(root: HTMLElement): void {
  root.addEventListener('click', (event) => {
    if (event.defaultPrevented || event.button !== 0) return;
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    if (link === null || link.origin !== location.origin || link.hasAttribute('download')) return;
    if (link.target !== '' || link.pathname.startsWith('/api/') || link.pathname.startsWith('/assets/'))
      return;
    if (link.hash !== '' && link.pathname === location.pathname) return;
    event.preventDefault();
    navigate(link.href);
  });
}
