import { CryptoError, draftKeys, draftSlot, toHex, utf8, type DraftKeys, type PersonKeys } from '#crypto';
import type { WorkerContext } from '../rpc/context.ts';
import { NoStorageError, SEALED_STORES, storeRequest, type SealedRow } from './database.ts';
import { openRow, ownedRows, putRow, removeRow, rowsOf, sealRow } from './sealed-rows.ts';

/** A form's values, by field name. */
export type DraftValues = Readonly<Record<string, string>>;

export interface FormDraft {
  values: DraftValues;
  savedAtMs: number;
}

/**
 * The number of drafts that a user has in this browser. `owner` is their storage key, and cannot decrypt
 * them.
 */
export interface UnsentDrafts {
  owner: string;
  count: number;
}

/** Maximum drafts per person on one device; the oldest is evicted. */
const DRAFTS_MAX = 32;
/** The draft with the cards that the desk has not handed over. Newer drafts never evict it. */
export const ENROLMENTS_DRAFT = 'desk/enrolments';
/** Drafts older than this are deleted. */
const DRAFT_AGE_MAX_MS = 14 * 86_400_000;

const keysOf = ({ signedIn }: WorkerContext): DraftKeys => {
  const { root, id } = signedIn().client.keys;
  return draftKeys(root, id);
};

/**
 * Returns undefined if there are no drafts. It reads the keys before its first `await`, so the caller may
 * wipe them immediately.
 */
export async function findUnsentDrafts({ root, id }: PersonKeys): Promise<UnsentDrafts | undefined> {
  const owner = toHex(draftKeys(root, id).owner);
  const { length: count } = await rowsOf('drafts', owner).catch(() => []);
  return count === 0 ? undefined : { owner, count };
}

const isExpired = ({ savedAtMs }: SealedRow): boolean => Date.now() - savedAtMs > DRAFT_AGE_MAX_MS;

export async function deleteExpiredDrafts(): Promise<void> {
  for (const { slot } of (await ownedRows('drafts')).filter(isExpired)) await removeRow('drafts', slot);
}

/** Returns the drafts that stay, newest first. */
async function evictDrafts(keys: DraftKeys): Promise<SealedRow[]> {
  const [owner, cards] = [toHex(keys.owner), toHex(draftSlot(keys, ENROLMENTS_DRAFT))];
  const mine = (await rowsOf('drafts', owner)).toSorted((a, b) => b.savedAtMs - a.savedAtMs);
  const old = mine.filter((row, i) => (i >= DRAFTS_MAX && !row.slot.startsWith(cards)) || isExpired(row));
  for (const { slot } of old) await removeRow('drafts', slot);
  return mine.filter((row) => !old.includes(row));
}

/** Moves a form's newest draft from a spare slot to the form's own. @param drafts the owner's, newest first */
async function promoteSpare(slot: string, drafts: readonly SealedRow[]): Promise<void> {
  const newest = drafts.find((row) => row.slot.startsWith(slot));
  if (newest === undefined || newest.slot === slot) return;
  const older = drafts.find((row) => row.slot === slot);
  await storeRequest('drafts', [
    older ? { kind: 'put', row: { ...older, slot: newest.slot } } : { kind: 'delete', key: newest.slot },
    { kind: 'put', row: { ...newest, slot } },
  ]);
}

function valuesOf(value: unknown): DraftValues {
  const entries = Object.entries(value ?? {}).filter(([, text]) => typeof text === 'string');
  return Object.fromEntries(entries) as DraftValues;
}

/** Calls for unsent drafts, which are encrypted with the account's keys and stored only in this browser. */
export const draftCalls = {
  /** Returns false if this browser has no storage. @throws CryptoError `too-large` */
  'draft.save': async (
    context: WorkerContext,
    { form, values }: { form: string; values: DraftValues },
  ): Promise<boolean> => {
    const keys = keysOf(context);
    const draft = sealRow(keys, form, utf8(JSON.stringify(values)));
    try {
      await putRow('drafts', draft);
      await evictDrafts(keys);
      return true;
    } catch {
      return false;
    }
  },

  /** Null if there is no draft, or these keys cannot decrypt it. Rejects if the storage fails. */
  'draft.load': async (context: WorkerContext, { form }: { form: string }): Promise<FormDraft | null> => {
    const keys = keysOf(context);
    try {
      await promoteSpare(toHex(draftSlot(keys, form)), await evictDrafts(keys));
      const draft = await openRow('drafts', keys, form);
      return draft === undefined ? null : { values: valuesOf(draft.value), savedAtMs: draft.savedAtMs };
    } catch (error) {
      if (error instanceof NoStorageError || error instanceof CryptoError) return null;
      throw error;
    }
  },

  'draft.drop': async (context: WorkerContext, { form }: { form: string }): Promise<void> => {
    await removeRow('drafts', toHex(draftSlot(keysOf(context), form))).catch(() => undefined);
  },

  /** Removes a person's drafts, keyrings and read marks from this browser. Needs no keys, so it works after a sign-out. */
  'draft.dropAll': async (_context: WorkerContext, { owner }: { owner: string }): Promise<void> => {
    for (const store of SEALED_STORES)
      for (const { slot } of await rowsOf(store, owner)) await removeRow(store, slot);
  },
};
