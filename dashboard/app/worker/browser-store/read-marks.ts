import { draftKeys, utf8, type DraftKeys } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { openRow, putRow, sealRow } from './sealed-rows.ts';

/** How far somebody has read what another wrote to her. */
export interface ReadMark {
  /** Everything up to this height was on her screen. */
  readonly height: number;
  /** Records of the two when it was counted last: as long as there are no more, nothing has to be searched. */
  readonly records: number;
  readonly unread: number;
  /** When the newest message was written, Unix milliseconds; null when there is none. */
  readonly newestMs: number | null;
}
/** By the id (hex) of the other. */
export type ReadMarks = ReadonlyMap<string, ReadMark>;

/** Of this sign-in: a browser that keeps nothing knows them until then. */
const known = new WeakMap<PhrClient, ReadMarks>();

/** A row holds 256 KiB, and a mark takes up to 250 bytes. */
const MARKS_PER_ROW = 1000;
const rowName = (page: number): string => (page === 0 ? 'read marks' : `read marks ${page}`);

const keysOf = ({ keys: { root, id } }: PhrClient): DraftKeys => draftKeys(root, id);

/** Under which the heights alone lie at the node, sealed, for her other devices. */
const READ = 'read 1';

/** Those that another tab wrote meanwhile are among them, and what she had read on another device when she signed in. */
export async function loadReadMarks(client: PhrClient): Promise<ReadMarks> {
  const mine = known.get(client) ?? new Map<string, ReadMark>();
  const marks = new Map([...mine, ...(await loadStoredMarks(client))]);
  for (const [other, mark] of mine) if (mark.height > (marks.get(other)?.height ?? 0)) marks.set(other, mark);
  for (const [other, height] of (await loadCachedView<[string, number][]>(client, READ)) ?? [])
    if (height > (marks.get(other)?.height ?? 0))
      marks.set(other, { height, records: -1, unread: 0, newestMs: null });
  return marks;
}

async function loadStoredMarks(client: PhrClient): Promise<[string, ReadMark][]> {
  const marks: [string, ReadMark][] = [];
  for (let page = 0; marks.length >= page * MARKS_PER_ROW; page += 1) {
    const row = await openRow('marks', keysOf(client), rowName(page)).catch(() => undefined);
    marks.push(...((row?.value ?? []) as [string, ReadMark][]));
  }
  return marks;
}

/**
 * Sealed as drafts are. Unlike a draft they do not age: what was read stays read. Who read further
 * meanwhile is right. @returns all that there are now
 */
export async function saveReadMarks(client: PhrClient, changed: ReadMarks): Promise<ReadMarks> {
  const marks = new Map(await loadReadMarks(client));
  for (const [other, mark] of changed)
    if (mark.height >= (marks.get(other)?.height ?? 0)) marks.set(other, mark);
  known.set(client, marks);
  const read = [...marks].flatMap(([other, { height }]) => (height === 0 ? [] : [[other, height]]));
  if (read.length > 0) saveCachedView(client, READ, read);
  const rows = Array.from({ length: Math.ceil(marks.size / MARKS_PER_ROW) }, (_, page) => {
    const some = [...marks].slice(page * MARKS_PER_ROW, (page + 1) * MARKS_PER_ROW);
    return sealRow(keysOf(client), rowName(page), utf8(JSON.stringify(some)));
  });
  for (const row of rows) await putRow('marks', row).catch(() => undefined);
  return marks;
}
