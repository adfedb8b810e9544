/**
 * Brings the end of a medicine, allergy or condition into the shares that show the entry as current. A writer of this
 * release usually files it there already; see `../../records/sharing/file-endings.ts`.
 */
import { at, findListEndings, isCurrentListEntry, textOf, wordsOf } from '#client/clinical';
import { idOf } from '../../reading/checkpoint/key-sources.ts';
import type { RecordQuery } from '../../reading/entries/source.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct } from '../../records/store/placement.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import { codeKeywordIn } from '../../records/store/version-keywords.ts';
import { buildDisplayContext, isReplaced, parseRecordResource } from '../../records/store/versions.ts';
import { refilingOf } from './entries.ts';
import type { Refiling, RepairedShare, RepairRun } from './repair-run.ts';

export interface Ending {
  readonly record: OpenedRecord;
  /** The hex ids of the entries that it ends. */
  readonly ended: readonly string[];
}

/** The ends in the key information's records that are not withheld. */
export async function findEndings(run: RepairRun, shares: readonly RepairedShare[]): Promise<Ending[]> {
  if (shares.length === 0) return [];
  const key = await run.keyRecords();
  const records = [...key, ...(await openResolved(run, shares, key))];
  const byResource = new Map<unknown, OpenedRecord>(records.map((one) => [parseRecordResource(one), one]));
  const context = buildDisplayContext(records, undefined, { nowMs: run.context.now() });
  return [...findListEndings(context)].flatMap(([end, entries]) => {
    const record = byResource.get(end);
    const ended = entries.flatMap((one) => byResource.get(one) ?? []).map(({ hit }) => entryIdOf(hit));
    return record === undefined || run.isKeptOut(record.hit) ? [] : { record, ended };
  });
}

/**
 * A long chart's checkpoint only counts the conditions that have ended, and their earlier versions. For a share of some
 * months, this opens those that may end a condition which reads as current by itself.
 */
async function openResolved(
  run: RepairRun,
  shares: readonly RepairedShare[],
  key: readonly OpenedRecord[],
): Promise<readonly OpenedRecord[]> {
  const known = new Set(key.map(({ hit }) => entryIdOf(hit)));
  const open = async (query: Pick<RecordQuery, 'months' | 'anyOf'>): Promise<readonly OpenedRecord[]> => {
    const hits = await run.find({ ...query, categories: ['condition'] });
    return await run.open(hits.filter((hit) => !isReplaced(hit) && !known.has(entryIdOf(hit))));
  };
  const parts = shares
    .filter(({ isLimited }) => isLimited !== false)
    .flatMap(({ scope }) => scope.filter(({ categories }) => categories.includes('condition')));
  if (parts.length === 0) return [];
  const isCurrent = (one: OpenedRecord): boolean =>
    one.hit.compartment.category === 'condition' &&
    isCurrentListEntry(parseRecordResource(one), run.context.now());
  const shared = await open(
    parts.every(({ months }) => months)
      ? { months: distinct(parts.flatMap(({ months = [] }) => months)) }
      : {},
  );
  // A later version of a superseded entry may have another name.
  if (shared.some(isCurrent)) return await open({});
  const anyOf = distinct(key.filter(isCurrent).flatMap(nameKeywordsOf));
  return anyOf.length === 0 ? [] : await open({ anyOf });
}

/** Keywords of which every entry with this one's name has one: its longest word, and its code. */
function nameKeywordsOf(record: OpenedRecord): string[] {
  const code = parseRecordResource(record)?.['code'];
  const words = wordsOf(textOf(at(code, 'text') ?? at(code, 'coding', 'display')) ?? '');
  const longest = words.toSorted((a, b) => b.length - a.length).slice(0, 1);
  return [...longest, codeKeywordIn(record.keywords.map(({ keyword }) => keyword)) ?? []].flat();
}

/**
 * Refiles each end that a share lacks, in the compartment through which the share opens the entry.
 * @returns the categories in which an end could not be refiled
 */
export async function bringInEndings(
  run: RepairRun,
  endings: readonly Ending[],
  shares: readonly RepairedShare[],
): Promise<string[]> {
  const wanted = new Map<Ending, Refiling>();
  for (const share of endings.length === 0 ? [] : shares) {
    const visible = await run.visible(share);
    for (const ending of endings) {
      const { record, ended } = ending;
      const place = ended.flatMap((id) => visible.get(id) ?? [])[0]?.compartment;
      if (place === undefined || visible.has(entryIdOf(record.hit))) continue;
      const { category, period } = place;
      const filed = (await run.find({ categories: [category], months: [period] })).filter(
        (hit) => entryIdOf(hit) === entryIdOf(record.hit),
      );
      // Release 0.5.0 trims a resolved condition from a running share. Lifting that mark would only make it trim again.
      if (share.grants.length === 0) await run.mark(share, filed.map(idOf), false);
      const { categories = [category], months = [] } = wanted.get(ending)?.placement ?? {};
      if (filed.length === 0 && categories.includes(category))
        wanted.set(ending, { ...refilingOf(record, { categories, months: [...months, period] }), ended });
    }
  }
  return distinct((await run.refile([...wanted.values()])).flatMap(({ placement }) => placement.categories));
}
