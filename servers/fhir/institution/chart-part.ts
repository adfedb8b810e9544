/**
 * Decides how much of a record a request opens. The catalogue names the resources that the request may need, and says how
 * the whole record serves each of them. A part is used only if it serves them in the same way, so it changes no answer.
 */
import type { ChartNeed, ChartView, ViewOptions } from '../account/chart-cache.ts';
import type { ResourceView } from '../account/resource-view.ts';
import { readAdditions } from './additions.ts';
import { selectEntries, withKin, type CatalogueEntry } from './catalogue.ts';
import { outlineOf, type Outline } from './outline.ts';
import { buildViews, openEntries, servesAsListed, type CataloguedChart } from './part-builder.ts';

/** Each widening builds the part again, so a request that keeps asking gets the whole record. */
const WIDENINGS_MAX = 16;

interface Part {
  /** Its catalogue is as new as its reading. */
  readonly chart: CataloguedChart;
  readonly outline: () => Outline;
  readonly entries: ReadonlySet<CatalogueEntry>;
  readonly widenings: number;
}

/** A view that holds at least what is needed. @throws ClientError */
export async function openPart(
  chart: CataloguedChart,
  need: ChartNeed,
  options: ViewOptions,
): Promise<ChartView> {
  const { patient, index, reading } = chart;
  const additions = reading.isBuilt ? undefined : await readAdditions(chart, options);
  if (additions === undefined) return await reading.whole(options);
  const { added, catalogue } = additions;
  reading.noteAdditions(added);
  let known: Outline | undefined;
  const outline = (): Outline => (known ??= outlineOf(reading.viewOf(added), index.outline(patient)));
  const entries = withKin(catalogue, selectEntries(catalogue, need, outline));
  return await viewOf({ chart: { ...chart, catalogue }, outline, entries, widenings: 0 }, options);
}

async function viewOf(part: Part, options: ViewOptions): Promise<ChartView> {
  const { chart, outline, entries, widenings } = part;
  const { catalogue, reading } = chart;
  const views = widenings > WIDENINGS_MAX ? undefined : await confirmedViews(part, options);
  if (views === undefined) return await reading.whole(options);
  const view: ChartView = {
    ...reading.viewOf(views),
    async widen(need, given) {
      if (need === 'all') return await reading.whole(given);
      const more = selectEntries(catalogue, need, outline).filter((entry) => !entries.has(entry));
      if (more.length === 0) return view;
      const wider = new Set([...entries, ...withKin(catalogue, more)]);
      return await viewOf({ ...part, entries: wider, widenings: widenings + 1 }, given);
    },
  };
  return view;
}

async function confirmedViews(
  { chart, entries }: Part,
  options: ViewOptions,
): Promise<ResourceView[] | undefined> {
  const stored = await openEntries(chart, entries, options);
  if (stored === undefined) return undefined;
  for (const mayGuess of [true, false]) {
    const views = await buildViews(chart, stored, { mayGuess, isDescribed: true }, options);
    if (views === undefined || servesAsListed(views, entries)) return views;
  }
  return undefined;
}
