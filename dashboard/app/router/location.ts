import { signal } from '@preact/signals';
import { redirectTarget } from './match.ts';
import { REDIRECTS } from './redirects.ts';

followRedirect();

/** Where the person is: path without the query. */
export const currentPath = signal(location.pathname);
/** The part after `?`, as it was when the person came here. */
export const currentQuery = signal(location.search);

/**
 * Goes to a page of the app; `replace` when the present one is no place to come back to. Once to where one is already:
 * a link that is pressed twice must not make the way back dead.
 */
export function navigate(to: string, how: 'push' | 'replace' = 'push'): void {
  const url = new URL(to, location.href);
  if (how === 'push' && url.href !== location.href) history.pushState(null, '', url);
  else history.replaceState(null, '', url);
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
}

window.addEventListener('popstate', follow);

/** Makes every plain link within the app change the page without loading it anew. */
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
