/**
 * The last restart that was approved from this machine. It is saved locally because a network that is
 * restored twice from the same backups has no record of its first restart, and must not reuse that term.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { toHex } from '#crypto';
import { jsonLine, type CliIo } from './command.ts';

const approvalSchema = z.object({ term: z.int(), height: z.int(), journal: z.string() });
type Approval = z.infer<typeof approvalSchema>;

const fileOf = (directory: string, chainId: Uint8Array, node: string): string =>
  join(directory, `restart-${toHex(chainId).slice(0, 16)}-${node.slice(0, 16)}.json`);

export function readApproval({ stateDir }: CliIo, chainId: Uint8Array, node: string): Approval | undefined {
  if (stateDir === undefined) return undefined;
  try {
    return approvalSchema.parse(JSON.parse(readFileSync(fileOf(stateDir, chainId, node), 'utf8')));
  } catch {
    return undefined;
  }
}

/** Ignores write errors, because a read-only directory must not block a recovery. */
export function saveApproval(io: CliIo, chainId: Uint8Array, node: string, approval: Approval): void {
  if (io.stateDir === undefined) return;
  try {
    mkdirSync(io.stateDir, { recursive: true, mode: 0o700 });
    writeFileSync(fileOf(io.stateDir, chainId, node), jsonLine(approval), { flush: true });
  } catch {
    io.err(
      `Warning: cannot write to ${io.stateDir}. If you restore these backups again today, pass --term ${approval.term + 1}.\n`,
    );
  }
}
