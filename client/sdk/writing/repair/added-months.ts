/** Keeps the months that a running share has only for their current entries from opening anything else. */
import { isCurrentEntry, PERIOD_ALL } from '#client/clinical';
import {
  LASTING_CATEGORIES,
  readCurrentEntries,
  withoutVersionsOf,
} from '../../reading/entries/current-entries.ts';
import { correctionChains } from '../../records/store/versions.ts';
import { idOf, resourcesOf } from '../../reading/checkpoint/key-sources.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import type { Ending } from './endings.ts';
import { categoriesOf, type RepairedShare, type RepairRun } from './repair-run.ts';

/**
 * A share's terms do not say why it has a month. One counts as added if only some of the shared lists have it, and it
 * holds a current entry, while other months before the chosen ones were left out.
 */
export async function trimAddedMonths(
  run: RepairRun,
  share: RepairedShare,
  endings: readonly Ending[],
): Promise<void> {
  if (!run.hasMarks) return;
  const { scope, withheld } = share;
  const parts = new Set((await run.find({ anyOf: ['type:Binary', 'type:Medication'] })).map(idOf));
  const inside = await run.inside(share);
  const entries = [...inside.values()].filter((hit) => !parts.has(idOf(hit)));
  await carryMarks(run, share, entries);

  const chosen =
    scope[0]?.months?.filter((month) => scope.every(({ months }) => months?.includes(month))) ?? [];
  const wider = scope
    .filter(({ months = [] }) => months.length > chosen.length)
    .flatMap(({ categories }) => categories);
  if (chosen.length === 0 || wider.length === 0 || !wider.every((name) => LASTING_CATEGORIES.includes(name)))
    return;
  const categories = categoriesOf(share);
  const within = await run.inside({ scope: [{ categories, months: chosen }] });
  const added = entries.filter((hit) => !within.has(idOf(hit)));
  const isLeftOut = (hit: Hit): boolean =>
    hit.height <= share.height &&
    !hit.refiled &&
    (!inside.has(idOf(hit)) || withheld.has(idOf(hit))) &&
    chosen.every((month) => hit.compartment.period < month);
  if (!(await run.find({ categories })).some((hit) => !parts.has(idOf(hit)) && isLeftOut(hit))) return;

  if (await isTrimmed(run, share, added)) return;
  const current = await readCurrentEntries(run.context, run.options);
  if (!current.complete) return;
  const needed = added.filter((hit) => current.records.has(entryIdOf(hit)));
  const placeOf = ({ compartment: { category, period } }: Hit): string => `${category}/${period}`;
  const places = new Set(needed.map(placeOf));
  const neighbours = added.filter((hit) => places.has(placeOf(hit)));
  const surplus = new Set(withoutVersionsOf([...within.values(), ...needed], neighbours, current.opened));
  const visible = await run.visible(share);
  const owed = new Set(
    endings.flatMap(({ record, ended }) =>
      ended.some((id) => visible.has(id)) ? entryIdOf(record.hit) : [],
    ),
  );
  await run.mark(share, [...surplus].filter((hit) => !owed.has(entryIdOf(hit))).map(idOf), true);
  // An old stop matters again once its drug is prescribed.
  if (!share.isFrozen) await run.mark(share, neighbours.filter((hit) => !surplus.has(hit)).map(idOf), false);
}

/** Whether the lists need not be read: the months hold only current entries, or were trimmed and no list has changed. */
async function isTrimmed(run: RepairRun, share: RepairedShare, added: readonly Hit[]): Promise<boolean> {
  if (added.some((hit) => share.withheld.has(idOf(hit))))
    return (await run.find({ categories: LASTING_CATEGORIES })).every(({ height }) => height <= share.height);
  return resourcesOf(await run.open(added)).every((resource) => isCurrentEntry(resource, run.context.now()));
}

/** The ledger passes only the marks for all shares to a correction. One that has gained a month is judged by that. */
async function carryMarks(run: RepairRun, share: RepairedShare, entries: readonly Hit[]): Promise<void> {
  const unmoved = correctionChains(entries.filter((hit) => !hit.refiled)).filter(
    ([first, ...later]) =>
      first !== undefined &&
      first.compartment.period !== PERIOD_ALL &&
      share.withheld.has(idOf(first)) &&
      later.every(({ compartment }) => compartment.period === first.compartment.period),
  );
  await run.mark(share, unmoved.flat().map(idOf), true);
}
