/**
 * Files in the data directory that persist the pause after a clock jump, and pass the operator's confirmation
 * to the node.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';
import type { ClockJumpStore } from './clock-guard.ts';

const JUMP_FILE = 'clock-jump.json';
const CONFIRMATION_FILE = 'clock-confirmed.json';

const jumpSchema = z.object({ atMs: z.int(), byMs: z.int() });
const confirmationSchema = z.object({ nowMs: z.int() });

export function openClockJumpStore(dataDir: string): ClockJumpStore {
  const [jumpFile, confirmationFile] = [join(dataDir, JUMP_FILE), join(dataDir, CONFIRMATION_FILE)];
  return {
    load: () => tryReadJson(jumpFile, jumpSchema),
    save: (jump) => tryWrite(() => (jump ? writeJson(jumpFile, jump) : rmSync(jumpFile, { force: true }))),
    takeConfirmedMs: () => {
      const confirmation = tryReadJson(confirmationFile, confirmationSchema);
      if (confirmation) tryWrite(() => rmSync(confirmationFile));
      return confirmation?.nowMs;
    },
  };
}

/** @param nowMs the reading of the node's clock that the operator has checked */
export function confirmClock(dataDir: string, nowMs: number): void {
  writeJson(join(dataDir, CONFIRMATION_FILE), { nowMs });
}

function tryWrite(write: () => void): void {
  try {
    write();
  } catch {
    // The pause still applies in memory, and the status reports an unwritable disk.
  }
}
