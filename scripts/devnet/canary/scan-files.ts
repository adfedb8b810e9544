import { closeSync, openSync, readSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { findNeedles, HITS_PER_PLACE_MAX, windowOverlap, type Needle, type NeedleMatch } from './needles.ts';

/**
 * The window size. It is small enough to stay in the CPU cache while the window is searched for every needle.
 */
const WINDOW_BYTES = 512 * 1024;
const ZEROS = Buffer.alloc(WINDOW_BYTES);

export interface ScanResult {
  hits: NeedleMatch[];
  bytes: number;
  /** The number of files or memory regions that were scanned. */
  parts: number;
  /** The items that could not be read, with the reasons. */
  skipped: string[];
}

export function mergeScans(scans: readonly ScanResult[]): ScanResult {
  return {
    hits: scans.flatMap((scan) => scan.hits),
    bytes: scans.reduce((sum, scan) => sum + scan.bytes, 0),
    parts: scans.reduce((sum, scan) => sum + scan.parts, 0),
    skipped: scans.flatMap((scan) => scan.skipped),
  };
}

/** Searches every file below a directory, its name included. */
export async function scanDirectory(directory: string, needles: readonly Needle[]): Promise<ScanResult> {
  const result: ScanResult = { hits: [], bytes: 0, parts: 0, skipped: [] };
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    result.hits.push(
      ...findNeedles(Buffer.from(relative(directory, file), 'utf8'), needles, `name of ${file}`, 0),
    );
    if (!entry.isFile()) continue;
    const scan = scanFile(file, needles);
    result.hits.push(...scan.hits);
    result.bytes += scan.bytes;
    result.parts += 1;
    result.skipped.push(...scan.skipped);
  }
  return result;
}

/** Searches a file from the offset `from` to its end. */
export function scanFile(file: string, needles: readonly Needle[], from = 0): ScanResult {
  let descriptor: number;
  try {
    descriptor = openSync(file, 'r');
  } catch {
    // Running nodes rename and delete their temporary files.
    return { hits: [], bytes: 0, parts: 0, skipped: [`${file}: gone or not readable`] };
  }
  try {
    return scanRange(descriptor, { from, to: Number.MAX_SAFE_INTEGER }, needles, file);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Searches a range of an open file in overlapping windows of bounded size, stopping where the file cannot be
 * read further.
 */
export function scanRange(
  descriptor: number,
  range: { from: number; to: number },
  needles: readonly Needle[],
  place: string,
): ScanResult {
  const overlap = windowOverlap(needles);
  const window = Buffer.allocUnsafe(
    Math.min(WINDOW_BYTES, Math.max(range.to - range.from, overlap + 1)) + overlap,
  );
  const result: ScanResult = { hits: [], bytes: 0, parts: 1, skipped: [] };
  let kept = 0;
  let at = range.from;
  while (at < range.to && result.hits.length < HITS_PER_PLACE_MAX) {
    let read: number;
    try {
      read = readSync(descriptor, window, kept, Math.min(window.length - kept, range.to - at), at);
    } catch {
      result.skipped.push(`${place}: reading stopped at ${at}`);
      break;
    }
    if (read === 0) break;
    const filled = kept + read;
    // Much of a process's memory is zero, and one comparison is cheaper than many searches.
    if (!isZero(window.subarray(0, filled))) {
      result.hits.push(...findNeedles(window.subarray(0, filled), needles, place, at - kept));
    }
    result.bytes += read;
    at += read;
    kept = Math.min(overlap, filled);
    window.copyWithin(0, filled - kept, filled);
  }
  return result;
}

function isZero(bytes: Buffer): boolean {
  for (let at = 0; at < bytes.length; at += ZEROS.length) {
    const part = bytes.subarray(at, at + ZEROS.length);
    if (!part.equals(ZEROS.subarray(0, part.length))) return false;
  }
  return true;
}
