/**
 * Brings the end of a medicine, allergy or condition into the shares that show the entry as current. A writer of this
 * release usually files it there already; see `../../records/sharing/file-endings.ts`.
 */
import { findListEndings } from '#client/clinical';
import { idOf } from '../../reading/checkpoint/key-sources.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct } from '../../records/store/placement.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import { buildDisplayContext, parseRecordResource } from '../../records/store/versions.ts';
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
  // A share of some months can have an entry whose end is history to the checkpoint.
  let isWhole = false;
  for (const share of shares) isWhole ||= await run.isLimited(share);
  const records = await run.keyRecords(isWhole);
  const byResource = new Map<unknown, OpenedRecord>(records.map((one) => [parseRecordResource(one), one]));
  const context = buildDisplayContext(records, undefined, { nowMs: run.context.now() });
  return [...findListEndings(context)].flatMap(([end, entries]) => {
    const record = byResource.get(end);
    const ended = entries.flatMap((one) => byResource.get(one) ?? []).map(({ hit }) => entryIdOf(hit));
    return record === undefined || run.isKeptOut(record.hit) ? [] : { record, ended };
  });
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
