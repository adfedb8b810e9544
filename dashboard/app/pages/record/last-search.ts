/**
 * The search from which a result was opened, so that Back returns to it. It stays in memory: a node would see the words in
 * an address, and the browser would store them with its history.
 */
import { t } from '../../i18n/translate.ts';
import { currentPath } from '../../router/location.ts';
import { session } from '../../state/session.ts';
import { backToChart, type ChartLocation } from './chart-location.ts';

export interface ChartSearch {
  /** The base path of the chart's pages. */
  readonly base: string;
  /** The path of the page that lists the results. */
  readonly path: string;
  readonly words: string;
  readonly category: string;
  /** The number of results that were asked for. */
  readonly count: number;
  /** Whether the results were on screen, and not in a hidden tab. */
  readonly isShown: boolean;
}

/** `visited` is the path of the result that was opened. */
export const lastSearch: { search?: ChartSearch | undefined; visited?: string | undefined } = {};

export const lastSearchIn = (base: string): ChartSearch | undefined =>
  lastSearch.search?.base === base ? lastSearch.search : undefined;

const forget = (): void => void Object.assign(lastSearch, { search: undefined, visited: undefined });

currentPath.subscribe((path) => {
  const { search } = lastSearch;
  if (search === undefined || path === search.path) return;
  if (['records', 'series'].some((page) => path.startsWith(`${search.base}/${page}/`)))
    lastSearch.visited ??= path;
  else forget();
});

// Somebody else may sign in next.
session.subscribe(({ kind }) => {
  if (kind !== 'signed-in') forget();
});

/** The `back` link of a page that a search result may have led to. */
export function backToResults(chart: ChartLocation): { to: string; label: string } {
  const search = lastSearchIn(chart.base);
  return search?.isShown
    ? { to: `${search.path}?tab=timeline`, label: t('record.search.back') }
    : backToChart(chart);
}
