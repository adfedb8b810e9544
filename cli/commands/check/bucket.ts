import { bucketAdvice } from '#node/bucket/bucket-advice.ts';
import { dataLayout } from '#node/config';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import {
  BucketError,
  isAbsence,
  openBlockstore,
  PACK_INDEX_FILE,
  type BlockStore,
  type DamageListener,
  type PackBucket,
} from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';

interface BucketFinding {
  part: 'bucket';
  state: 'ok' | 'skipped' | 'warning' | 'failed';
  text: string;
}

/**
 * Downloads and hashes the offloaded packs. An unavailable bucket is skipped, and never reported as damage.
 * @param mode `live` also logs damage and marks damaged packs, which the node then rewrites
 * @param whenFaulty `warning` after a repair, which leaves the rest to the node
 */
export async function checkBucket(
  dataDir: string,
  remote: PackBucket | undefined,
  { signal, show }: ProgressContext,
  mode: 'read' | 'live' = 'read',
  whenFaulty: 'failed' | 'warning' = 'failed',
): Promise<BucketFinding[]> {
  const finding = (state: BucketFinding['state'], text: string): BucketFinding[] => [
    { part: 'bucket', state, text },
  ];
  const log = mode === 'live' ? new DamageLog(dataDir) : undefined;
  const faults = { index: 0, packs: 0 };
  const onDamage: DamageListener = (damage) => {
    faults[damage.file.endsWith(PACK_INDEX_FILE) ? 'index' : 'packs'] += 1;
    log?.report(damage);
  };
  await using store = await openBlockstore(dataLayout(dataDir).blocks, { mode, remote, onDamage });
  const names = offloadedPacks(store);
  if (names.length === 0) return [];
  if (remote === undefined) return finding('skipped', `packs in the bucket were not read (${names.length})`);
  const faulty: string[] = [];
  for (const [i, name] of names.entries()) {
    const damaged = faults.packs;
    try {
      for await (const _ of store.scanPack(name)) show?.(() => `bucket: pack ${i + 1} of ${names.length}`);
      if (faults.packs > damaged) faulty.push(name);
    } catch (error) {
      signal?.throwIfAborted();
      const cause = error instanceof Error ? error.cause : undefined;
      if (!(cause instanceof BucketError)) throw error;
      if (isAbsence(cause)) faulty.push(name);
      else if (faulty.length > 0) break;
      else
        return finding('skipped', `the bucket is unavailable (${cause.code}). ${bucketAdvice(cause.code)}`);
    }
  }
  if (faulty.length === 0 && faults.index > 0)
    return finding(
      whenFaulty,
      'the packs in the bucket are intact, but their local index is damaged. Run "phr check --repair".',
    );
  if (faulty.length === 0)
    return finding('ok', `all packs in the bucket match their checksums (${names.length})`);
  const repair = whenFaulty === 'failed' ? 'run "phr check --repair" and ' : '';
  return finding(
    whenFaulty,
    `packs at ${remote.location} are missing or damaged (${faulty.length}, the first is ${faulty[0]}). If that location is right, ${repair}start the node, which fetches what it lacks from the other members.`,
  );
}

/** Marks the packs in a permanently unavailable bucket as lost. */
export async function forgetBucket(dataDir: string): Promise<void> {
  await using store = await openBlockstore(dataLayout(dataDir).blocks);
  for (const { name } of store.packs()) await store.forgetRemoteCopy(name);
}

const offloadedPacks = (store: BlockStore): string[] =>
  store.packs().flatMap(({ name, place }) => (place === 'remote' ? name : []));
