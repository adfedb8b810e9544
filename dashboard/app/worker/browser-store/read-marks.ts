import { draftKeys, draftSlot, openDraft, sealDraft, toHex, utf8, type DraftKeys } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { storeRequest, type StoredReadMarksRow } from './database.ts';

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

const marksSlot = ({ keys: { root, id } }: PhrClient): { keys: DraftKeys; slot: Uint8Array } => {
  const keys = draftKeys(root, id);
  return { keys, slot: draftSlot(keys, 'read marks') };
};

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
  const { keys, slot } = marksSlot(client);
  try {
    const row = await storeRequest(
      'marks',
      'readonly',
      (marks) => marks.get(toHex(slot)) as IDBRequest<unknown>,
    );
    if (row === undefined) return [];
    const text = new TextDecoder().decode(openDraft(keys, slot, (row as StoredReadMarksRow).box));
    return JSON.parse(text) as [string, ReadMark][];
  } catch {
    return [];
  }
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
  const { keys, slot } = marksSlot(client);
  const box = sealDraft(keys, slot, utf8(JSON.stringify([...marks])));
  const row: StoredReadMarksRow = { slot: toHex(slot), owner: toHex(keys.owner), box, savedAtMs: Date.now() };
  await storeRequest('marks', 'readwrite', (all) => all.put(row)).catch(() => undefined);
  return marks;
}
