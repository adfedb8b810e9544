import { effect, signal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Loading } from '../design/index.ts';
import { NotLoaded } from '../pages/common/load-failure.tsx';
import { NotFound, SignInRequired, WrongRole } from '../shell/fallback-pages.tsx';
import { connectionState, lastEventAtMs } from '../state/network.ts';
import { homePath, session } from '../state/session.ts';
import { ALERTS_PATH, incompletePaths, lockedUpdates, totalTaskCount } from '../state/tasks.ts';
import { language, loadDeferredTexts, loadStaffTexts, t } from '../i18n/translate.ts';
import { ALL_ROUTES } from './all-routes.ts';
import { currentPath } from './location.ts';
import { matchRoute } from './match.ts';
import type { PageProps, PageRoute } from './route.ts';

interface RoutePage {
  route: PageRoute;
  Page: ComponentType<PageProps>;
  Inner: ComponentType<PageProps> | undefined;
}

/** Renders the page for the current path, if the user may see it. */
export function RouterView() {
  const now = session.value;
  const isSuspended = now.kind === 'signed-in' && now.person.state === 'suspended';
  const asked = matchRoute(isSuspended ? ALERTS_PATH : currentPath.value, ALL_ROUTES);
  // The node would refuse everything that an applicant does on the pages of her role.
  const isEarly = now.kind === 'signed-in' && now.person.state === 'pending' && isOfRole(asked?.route);
  const match = isEarly ? matchRoute(homePath(now.person), ALL_ROUTES) : asked;
  const access = match === undefined ? 'open' : routeAccess(match.route);
  const { shown, hasFailed, retry } = useLoaded(access === 'open' ? match?.route : undefined);
  const isLoaded = !hasFailed && match !== undefined && shown?.route === match.route;
  const { key } = useFocusOnNavigation(isLoaded);
  useEffect(() => {
    if (match === undefined) setDocumentTitle(t('shell.not-found.title'));
    else if (access === 'other-role') setDocumentTitle(t('shell.not-yours.title'));
    else if (access !== 'open') setDocumentTitle(t('shell.sign-in'));
  });
  if (match === undefined) return <NotFound />;
  if (access === 'wait') return <Loading />;
  if (access === 'sign-in') return <SignInRequired />;
  if (access === 'other-role') return <WrongRole />;
  const { route, parameters } = match;
  const waiting = isLoaded ? null : hasFailed || connectionState.value === 'lost' ? (
    <NotLoaded onRetry={retry} />
  ) : (
    <Loading />
  );
  if (shown === undefined || !(route.isFrame ? shown.route.page === route.page : isLoaded)) return waiting;
  const { Page, Inner } = shown;
  // Another patient gets a new frame, so that nothing typed can follow a link to her.
  return (
    <Page key={route.isFrame ? (parameters['patient'] ?? parameters['grant']) : key} parameters={parameters}>
      {route.inner && (waiting ?? (Inner && <Inner key={key} parameters={parameters} />))}
    </Page>
  );
}

const isOfRole = (route: PageRoute | undefined): boolean =>
  route !== undefined && route.role !== 'public' && route.role !== 'signed-in';

type RouteAccess = 'open' | 'wait' | 'sign-in' | 'other-role';

function routeAccess({ role, isForStaff }: PageRoute): RouteAccess {
  const now = session.value;
  if (now.kind === 'returning') return 'wait';
  if (role === 'public') return 'open';
  // During a lock, only a page that holds work is mounted. See `MainArea`.
  if (now.kind === 'locked') return 'open';
  if (now.kind !== 'signed-in') return 'sign-in';
  if (isForStaff && now.person.role === 'staff') return 'open';
  return role === 'signed-in' || now.person.role === role ? 'open' : 'other-role';
}

interface Loaded {
  /** The last page that was loaded, which may be an earlier route's. */
  shown: RoutePage | undefined;
  hasFailed: boolean;
  retry: () => void;
}

const FIRST_PAGES = new Set(['/', '/patient']);

async function loadPage(route: PageRoute): Promise<RoutePage> {
  const { role, path, page, inner } = route;
  const isStaffRoute = !['public', 'signed-in', 'patient'].includes(role);
  const loadTexts = isStaffRoute ? loadStaffTexts : loadDeferredTexts;
  const [{ Page }, loaded] = await Promise.all([
    page(),
    inner?.(),
    FIRST_PAGES.has(path) ? undefined : loadTexts(),
  ]);
  return { route, Page, Inner: loaded?.Page };
}

function useLoaded(route: PageRoute | undefined): Loaded {
  const [shown, setShown] = useState<RoutePage>();
  const [failed, setFailed] = useState<PageRoute>();
  const [round, setRound] = useState(0);
  const chosen = language.value;
  useEffect(() => {
    if (route === undefined) return;
    let isCurrent = true;
    loadPage(route).then(
      (loaded) => {
        if (!isCurrent) return;
        setFailed(undefined);
        // Set the title before the page renders, so that the page can override it.
        setDocumentTitle(t(route.title));
        setShown(loaded);
      },
      () => {
        if (isCurrent) setFailed(route);
      },
    );
    return () => {
      isCurrent = false;
    };
  }, [route, chosen, round]);
  useEffect(() => {
    if (failed === undefined) return;
    const since = lastEventAtMs.peek();
    // Retry a failed page load on every event from the node, since the first retry may be too early.
    return lastEventAtMs.subscribe((heard) => {
      if (heard !== since) setRound((n) => n + 1);
    });
  }, [failed]);
  const retry = (): void => setRound((n) => n + 1);
  return { shown, hasFailed: route !== undefined && failed === route, retry };
}

/**
 * After a navigation, scrolls to the top, sets the title and focuses the heading, as a page load would, so
 * that screen readers announce the new page. It runs before painting, so that it cannot take the focus from a
 * field that the user has just chosen.
 */
function useFocusOnNavigation(isShown: boolean): { key: string } {
  const here = currentPath.value;
  const arrived = useRef<string>(undefined);
  useLayoutEffect(() => {
    if (!isShown || arrived.current === here) return;
    const isFirst = arrived.current === undefined;
    arrived.current = here;
    if (isFirst) return;
    window.scrollTo(0, 0);
    document.querySelector<HTMLElement>('main h1')?.focus({ preventScroll: true });
  }, [here, isShown]);
  return { key: here };
}

/**
 * Distinguishes the tabs of two patients or shares by the start of the id in the URL. The browser's history
 * already has the URL, but must not store a name.
 */
function tabMark(path: string): string {
  const [, id] = /\/([0-9a-f]{4})[0-9a-f]{60}(?:\/|$)/.exec(path) ?? [];
  return id === undefined ? '' : ` #${id}`;
}

const named = signal('');
effect(() => {
  const count = totalTaskCount();
  const more = incompletePaths.value.length > 0 ? '+' : '';
  const updates = lockedUpdates.value;
  const notices = [
    ...(updates?.patients ? [t(updates.hasUrgent ? 'shell.locked.urgent' : 'shell.locked.new')] : []),
    ...(updates?.isStopped ? [t('shell.locked.stopped')] : []),
  ];
  if (notices.length > 0) document.title = `● ${notices.join(' · ')} · ${t('shell.name')}`;
  else if (named.value !== '')
    document.title = `${count === 0 ? '' : `(${count}${more}) `}${named.value}${tabMark(currentPath.value)} · ${t('shell.name')}`;
});

function setDocumentTitle(title: string): void {
  named.value = title;
}
