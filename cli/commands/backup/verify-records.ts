import { existsSync } from 'node:fs';
import { dataLayout } from '#node/config';
import { copyBlocks, countBlocks, openBlockstore, PACK_INDEX_FILE, type BlockStore } from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import { blockCopyOptions } from './create.ts';
import type { BackupFinding, BackupVerification } from './finding.ts';
import { hasSamePacks } from './hints.ts';
import { isContinuous, type BackupManifest } from './manifest.ts';
import { collectAllRecords, countMissing, describeCoverage, type Coverage } from './records.ts';

const NAMED_MAX = 10;

interface RecordOptions {
  readonly copy?: BlockStore;
  /** Skips looking up each record of a continuous backup if its packs are intact, and as its last update left them. */
  readonly trustsManifest?: boolean;
}

/**
 * Hashes every encrypted block, copies it if `copy` is given, and reports any blocks that the ledger in
 * `place` still needs.
 */
export async function verifyRecords(
  { directory, list, needed }: Pick<BackupVerification, 'directory' | 'list' | 'needed'>,
  place: string,
  work: ProgressContext,
  { copy, trustsManifest = false }: RecordOptions = {},
): Promise<BackupFinding> {
  const [backup, staged] = [dataLayout(directory), dataLayout(place)];
  const damaged = new Set<string>();
  let isIndexIntact = true;
  await using source = await openBlockstore(backup.blocks, {
    mode: 'read',
    // A damaged pack index is no fault, because a restore rebuilds it from the packs.
    onDamage: ({ file }) => {
      if (file.endsWith(PACK_INDEX_FILE)) isIndexIntact = false;
      else damaged.add(file);
    },
  });
  const snapshot = list && !isContinuous(list) ? list : undefined;
  const options = blockCopyOptions(work, snapshot?.blocks.bytes);
  const { count, bytes } = await (copy ? copyBlocks(source, copy, options) : countBlocks(source, options));
  const gone = Math.max(0, (snapshot?.blocks.count ?? 0) - count);
  const original = snapshot ? undefined : backup.ledger;
  // Without the index, damage at the end of a pack looks like an unfinished write.
  const isTrusted = trustsManifest && isIndexIntact && list && hasSamePacks(directory, list);
  const known = snapshot ?? (isTrusted ? list : undefined);
  const coverage: Coverage | undefined = !existsSync(staged.ledger)
    ? undefined
    : known?.missing && countMissing(known.missing) + gone + damaged.size === 0
      ? { missing: known.missing, gaps: [], ids: [] }
      : await collectAllRecords({ copy: staged.ledger, original, store: copy ?? source, needed }, work);
  const isDamaged = gone + damaged.size > 0;
  const hasLost = coverage && list ? hasLostRecords(list, coverage, gone) : isDamaged;
  const text = [
    `${count} encrypted blocks, ${bytes} bytes`,
    ...(gone > 0 ? [`${gone} more were written but are no longer in the backup`] : []),
    ...(damaged.size > 0 ? [`damaged or missing: ${listOf([...damaged], damaged.size)}`] : []),
    coverageText(coverage, isDamaged),
    ...(hasLost && coverage?.ids.length
      ? [`it lacks ${listOf(coverage.ids, countMissing(coverage.missing))}`]
      : []),
  ].join('; ');
  const facts = {
    part: 'records' as const,
    text,
    blocks: { count, bytes },
    ...(coverage && { missing: coverage.missing, missingIds: coverage.ids }),
  };
  if (hasLost || isDamaged) return { ...facts, state: 'failed', restore: hasLost ? 'omits' : 'repairs' };
  return { ...facts, state: coverage && countMissing(coverage.missing) === 0 ? 'ok' : 'warning' };
}

function coverageText(coverage: Coverage | undefined, isDamaged: boolean): string {
  if (coverage === undefined) return 'without a ledger, it is unknown which records it lacks';
  if (isDamaged && countMissing(coverage.missing) === 0)
    return 'the usable part of its ledger does not refer to any lost data';
  return describeCoverage(coverage.missing);
}

/** Whether the backup has lost records since it was written. */
function hasLostRecords(list: BackupManifest, { missing, gaps }: Coverage, gone: number): boolean {
  if (!isContinuous(list))
    return gone > 0 && countMissing(missing) > (list.missing ? countMissing(list.missing) : 0);
  const newGaps = gaps.filter((height) => !list.gaps.includes(height));
  // The counts cannot be compared if an unfinished update has added gaps of its own.
  return newGaps.length > 0
    ? newGaps.some((height) => height <= list.height)
    : missing.records > list.missing.records;
}

const listOf = (names: readonly string[], all: number): string =>
  `${names.slice(0, NAMED_MAX).join(', ')}${all > NAMED_MAX ? ` and ${all - NAMED_MAX} more` : ''}`;
