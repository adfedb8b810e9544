/**
 * Recordings of a devnet's own traffic. Each process that the devnet starts loads `traffic-recorder.ts` and writes to its
 * own folder. This needs no privileges, sees no other program, and adds nothing to the node's program.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { RECORDER_ENTRY } from '../entry-points.ts';
import type { Needle } from './needles.ts';
import { mergeScans, scanFile, type ScanResult } from './scan-files.ts';

const PROCESS_BYTES_MAX = 128 * 1024 * 1024;

/** This file exists in a process's folder only while its recording has no gap. */
export const COMPLETE_MARKER = 'complete';

export type Direction = 'sent' | 'received';

const trafficFolder = (dataDir: string): string => join(dataDir, 'traffic');

/** Deletes earlier recordings, and decides whether the processes that start from now on are recorded. */
export function resetTraffic(dataDir: string, isRecording: boolean): void {
  rmSync(trafficFolder(dataDir), { recursive: true, force: true });
  if (isRecording) mkdirSync(trafficFolder(dataDir), { mode: 0o700 });
}

/** Registers a process that is about to start. @returns its flags for Node; none unless this devnet is being recorded */
export function prepareRecorder(dataDir: string, name: string, bytesMax = PROCESS_BYTES_MAX): string[] {
  if (!existsSync(trafficFolder(dataDir))) return [];
  const url = pathToFileURL(RECORDER_ENTRY);
  url.searchParams.set('folder', mkdtempSync(join(trafficFolder(dataDir), `${name}.`)));
  url.searchParams.set('bytesMax', String(bytesMax));
  return ['--import', url.href];
}

/** Searches the recordings, including those of processes that have ended. `skipped` names each one that has a gap. */
export function scanTraffic(
  dataDir: string,
  needles: readonly Needle[],
  only?: { name: string; direction: Direction },
): ScanResult {
  const processes = readdirSync(trafficFolder(dataDir)).filter(
    (one) => !only || one.startsWith(`${only.name}.`),
  );
  return mergeScans(
    processes.map((one) => {
      const folder = join(trafficFolder(dataDir), one);
      const files = readdirSync(folder).filter(
        (file) => file !== COMPLETE_MARKER && (!only || file.endsWith(only.direction)),
      );
      const scan = mergeScans(files.map((file) => scanFile(join(folder, file), needles)));
      if (!existsSync(join(folder, COMPLETE_MARKER))) scan.skipped.push(`the recording ${one} is incomplete`);
      return scan;
    }),
  );
}
