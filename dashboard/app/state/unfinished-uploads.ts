import type { FormDraft } from '../worker/browser-store/drafts.ts';
import { call } from '../worker/rpc/call.ts';
import { requestPersistentStorage } from './persist-storage.ts';

/** An unfinished upload as this browser stores it, encrypted like a draft. The file itself is not kept. */
export interface UnfinishedUpload {
  /** The patient's hex id; empty or missing for the user's own record. */
  readonly patient?: string;
  readonly title: string;
  readonly date: string;
  /** The file's name on the device. */
  readonly name: string;
  readonly size: number;
  /** The file's hex id; empty until the file has been read. */
  readonly file: string;
  /** The number of bytes that the node has stored. */
  readonly stored: number;
  readonly atMs: number;
}

const FORM = 'uploads';
/** Maximum number of uploads remembered; the oldest are dropped first. */
const REMEMBERED_MAX = 32;
const TEXTS = ['title', 'date', 'name', 'file'] as const;
const NUMBERS = ['size', 'stored', 'atMs'] as const;

/** The unfinished uploads by id, oldest first. Empty if this browser has no storage. */
export const rememberedUploads = async (): Promise<Map<string, UnfinishedUpload>> =>
  uploadsIn(await call('draft.load', { form: FORM }));

/** @param drafts there are several after a return from a stand-in */
function uploadsIn(drafts: readonly FormDraft[]): Map<string, UnfinishedUpload> {
  const texts = drafts.flatMap(({ values }) => Object.entries(values));
  const entries = texts.flatMap(([id, text]): [string, UnfinishedUpload][] => {
    const one = parse(text);
    return one === undefined ? [] : [[id, one]];
  });
  return new Map(entries.toSorted(([, a], [, b]) => a.atMs - b.atMs));
}

function parse(text: string): UnfinishedUpload | undefined {
  try {
    const value = JSON.parse(text) as Record<string, unknown>;
    const isOne =
      TEXTS.every((key) => typeof value[key] === 'string') &&
      NUMBERS.every((key) => typeof value[key] === 'number');
    return isOne ? (value as unknown as UnfinishedUpload) : undefined;
  } catch {
    return undefined;
  }
}

/** The latest unsaved change to each upload. */
const pending = new Map<string, UnfinishedUpload | undefined>();
let writing: Promise<void> | undefined;

/** Saves an upload's state, or deletes it if `one` is undefined. Resolves when done, and never rejects. */
export async function rememberUpload(id: string, one: UnfinishedUpload | undefined): Promise<void> {
  pending.set(id, one);
  // Serialise the writes, or they would overwrite each other.
  writing ??= write().finally(() => {
    writing = undefined;
  });
  await writing;
}

async function write(): Promise<void> {
  while (pending.size > 0) {
    const changes = [...pending];
    pending.clear();
    // The account may have been locked, or the browser may have no storage. The upload itself continues.
    await apply(changes).catch(() => undefined);
  }
}

async function apply(changes: readonly [string, UnfinishedUpload | undefined][]): Promise<void> {
  const drafts = await call('draft.load', { form: FORM });
  const all = uploadsIn(drafts);
  for (const [id, one] of changes) {
    all.delete(id);
    if (one !== undefined) all.set(id, one);
  }
  const kept = [...all].slice(-REMEMBERED_MAX).map(([id, one]) => [id, JSON.stringify(one)]);
  if (kept.length > 0) {
    requestPersistentStorage();
    const values = Object.fromEntries(kept);
    if (!(await call('draft.save', { form: FORM, id: crypto.randomUUID(), values, label: null }))) return;
  }
  for (const { id } of drafts) await call('draft.drop', { id });
}
