import { utf8 } from '#crypto';
import { loadCachedView, READ_HEIGHTS_VIEW, saveCachedView, type PhrClient } from '#client/sdk';
import { keysOf, openRow, putRow, sealRow } from './sealed-rows.ts';

/** How far the user has read one conversation. */
export interface ReadMark {
  /** The user has seen all messages up to this height. */
  readonly height: number;
  /**
   * The chart's record count when unread messages were last counted. While it is unchanged, no search
   * is needed.
   */
  readonly records: number;
  readonly unread: number;
}
/** Read marks, keyed by the patient's hex id. */
export type ReadMarks = ReadonlyMap<string, ReadMark>;

/** Each term has its own mark, because a network that restarts from a backup uses heights again. */
export const termMark = ({ vault: { term } }: PhrClient, name: string): string =>
  term ? `${name} ${term}` : name;

/** The in-memory marks of this sign-in. A browser without storage has only these. */
const known = new WeakMap<PhrClient, ReadMarks>();

/** Maximum read marks per row: a row holds 256 KiB, and a mark takes up to 250 bytes. */
const MARKS_PER_ROW = 1000;
const rowName = (page: number): string => (page === 0 ? 'read marks' : `read marks ${page}`);

/**
 * Loads the marks, including those from other tabs, and those from the user's other devices as of sign-in.
 */
export async function loadReadMarks(client: PhrClient): Promise<ReadMarks> {
  const mine = known.get(client) ?? new Map<string, ReadMark>();
  const marks = new Map([...mine, ...(await loadStoredMarks(client))]);
  for (const [other, mark] of mine) if (mark.height > (marks.get(other)?.height ?? 0)) marks.set(other, mark);
  for (const [other, height] of (await loadCachedView<[string, number][]>(client, READ_HEIGHTS_VIEW)) ?? [])
    if (height > (marks.get(other)?.height ?? 0)) marks.set(other, { height, records: -1, unread: 0 });
  return marks;
}

async function loadStoredMarks(client: PhrClient): Promise<[string, ReadMark][]> {
  const keys = keysOf(client.keys);
  if (keys === undefined) return [];
  const marks: [string, ReadMark][] = [];
  for (let page = 0; marks.length >= page * MARKS_PER_ROW; page += 1) {
    const row = await openRow('marks', keys, rowName(page)).catch(() => undefined);
    marks.push(...((row?.value ?? []) as [string, ReadMark][]));
  }
  return marks;
}

/**
 * Saves marks, encrypted like drafts but without expiry. If another tab has read further, its mark wins.
 *
 * @returns all current marks
 */
export async function saveReadMarks(client: PhrClient, changed: ReadMarks): Promise<ReadMarks> {
  // The node's view is replaced only once its marks are known.
  const isLoaded = await loadCachedView(client, READ_HEIGHTS_VIEW, { mustReachNode: true }).then(
    () => true,
    () => false,
  );
  const marks = new Map(await loadReadMarks(client));
  for (const [other, mark] of changed)
    if (mark.height >= (marks.get(other)?.height ?? 0)) marks.set(other, mark);
  const keys = keysOf(client.keys);
  if (keys === undefined) return marks;
  known.set(client, marks);
  const read = [...marks].flatMap(([other, { height }]) => (height === 0 ? [] : [[other, height]]));
  if (isLoaded && read.length > 0) saveCachedView(client, READ_HEIGHTS_VIEW, read);
  const rows = Array.from({ length: Math.ceil(marks.size / MARKS_PER_ROW) }, (_, page) => {
    const some = [...marks].slice(page * MARKS_PER_ROW, (page + 1) * MARKS_PER_ROW);
    return sealRow(keys, rowName(page), utf8(JSON.stringify(some)));
  });
  for (const row of rows) await putRow('marks', row).catch(() => undefined);
  return marks;
}
