/**
 * Moves a restored backup into place. That takes several renames, and a node that started between them would fetch a
 * new ledger and then delete the notes that only the other two have. A plan on disk lets the next start finish the job.
 */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as z from 'zod/mini';
import { syncDirectoryNow } from '#storage';
import { createSetAsideFolder } from '../retention/set-aside.ts';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';

const PLAN_FILE = 'restoring.json';

/** All are names in the data directory. */
const nameSchema = z.string().check(z.regex(/^[\w-]+$/));
const planSchema = z.object({
  staged: nameSchema,
  aside: z.nullable(nameSchema),
  /** The folders to move from `staged`, in order. */
  parts: z.array(nameSchema),
  /** The folders to set aside without a replacement. */
  dropped: z.array(nameSchema),
});
type Plan = z.infer<typeof planSchema>;

/**
 * Replaces parts of a locked data directory with those in its folder `staged`, which must be durable.
 * @returns the folder that holds the previous data, if there was any
 */
export function installRestore(
  dataDir: string,
  { staged, parts, dropped }: Omit<Plan, 'aside'>,
  nowMs: number,
): string | null {
  const hasData = [...parts, ...dropped].some((part) => existsSync(join(dataDir, part)));
  const aside = hasData ? createSetAsideFolder(dataDir, 'before-restore', nowMs) : null;
  syncDirectoryNow(join(dataDir, staged));
  writeJson(join(dataDir, PLAN_FILE), { staged, aside: aside && basename(aside), parts, dropped });
  finishRestore(dataDir);
  return aside;
}

/** Finishes a restore that was interrupted after its backup had been verified. The caller holds the directory lock. */
export function finishRestore(dataDir: string): void {
  const file = join(dataDir, PLAN_FILE);
  if (!existsSync(file)) return;
  const plan = tryReadJson(file, planSchema);
  if (plan !== undefined) moveParts(dataDir, plan);
  // The plan must not come back, or it would drop the journal again after the node has voted.
  rmSync(file);
  syncDirectoryNow(dataDir);
}

function moveParts(dataDir: string, plan: Plan): void {
  const staged = join(dataDir, plan.staged);
  const parts = plan.parts.filter((part) => existsSync(join(staged, part)));
  if (plan.aside !== null) {
    const aside = join(dataDir, plan.aside);
    mkdirSync(aside, { recursive: true, mode: 0o700 });
    for (const part of [...parts, ...plan.dropped].toReversed())
      if (existsSync(join(dataDir, part))) renameSync(join(dataDir, part), join(aside, part));
    syncDirectoryNow(aside);
  }
  for (const part of parts) renameSync(join(staged, part), join(dataDir, part));
  syncDirectoryNow(dataDir);
}
