import {
  draftKeys,
  draftSlot,
  openDraft,
  sealDraft,
  toHex,
  utf8,
  type DraftKeys,
  type PersonKeys,
} from '#crypto';
import type { WorkerContext } from '../rpc/context.ts';
import { storeRequest, type StoredDraftRow } from './database.ts';

/** What was typed into a form, by the names of its fields. */
export type DraftValues = Readonly<Record<string, string>>;

export interface FormDraft {
  values: DraftValues;
  savedAtMs: number;
}

/** How many drafts a person has in this browser. `owner` is the name they are stored under, and opens none of them. */
export interface UnsentDrafts {
  owner: string;
  count: number;
}

/** Of one person on one device; the oldest gives way. */
const DRAFTS_MAX = 32;
/** What nobody came back to for so long is not kept any longer. */
const DRAFT_AGE_MAX_MS = 14 * 86_400_000;

const keysOf = ({ signedIn }: WorkerContext): DraftKeys => {
  const { root, id } = signedIn().client.keys;
  return draftKeys(root, id);
};

async function draftsOf(owner: string): Promise<StoredDraftRow[]> {
  const all = await storeRequest('drafts', 'readonly', (drafts) => drafts.index('owner').getAll(owner));
  return all as StoredDraftRow[];
}

/** Undefined when there are none. Reads the keys before it first waits, so the caller may wipe them at once. */
export async function findUnsentDrafts({ root, id }: PersonKeys): Promise<UnsentDrafts | undefined> {
  const owner = toHex(draftKeys(root, id).owner);
  const { length: count } = await draftsOf(owner).catch(() => []);
  return count === 0 ? undefined : { owner, count };
}

const remove = (slot: string): Promise<undefined> =>
  storeRequest('drafts', 'readwrite', (drafts) => drafts.delete(slot));

async function evictDrafts(owner: string): Promise<void> {
  const mine = (await draftsOf(owner)).toSorted((a, b) => b.savedAtMs - a.savedAtMs);
  const old = mine.filter(({ savedAtMs }, i) => i >= DRAFTS_MAX || Date.now() - savedAtMs > DRAFT_AGE_MAX_MS);
  for (const { slot } of old) await remove(slot);
}

function valuesOf(plaintext: Uint8Array): DraftValues {
  const value: unknown = JSON.parse(new TextDecoder().decode(plaintext));
  const entries = Object.entries(value ?? {}).filter(([, text]) => typeof text === 'string');
  return Object.fromEntries(entries) as DraftValues;
}

/** What a person typed and has not sent, sealed under keys of her account, in this browser only. */
export const draftCalls = {
  /** False where this browser keeps nothing. @throws CryptoError `too-large` */
  'draft.save': async (
    context: WorkerContext,
    { form, values }: { form: string; values: DraftValues },
  ): Promise<boolean> => {
    const keys = keysOf(context);
    const slot = draftSlot(keys, form);
    const box = sealDraft(keys, slot, utf8(JSON.stringify(values)));
    const owner = toHex(keys.owner);
    try {
      const draft: StoredDraftRow = { slot: toHex(slot), owner, box, savedAtMs: Date.now() };
      await storeRequest('drafts', 'readwrite', (drafts) => drafts.put(draft));
      await evictDrafts(owner);
      return true;
    } catch {
      return false;
    }
  },

  /** Null when there is none, or one that these keys do not open. */
  'draft.load': async (context: WorkerContext, { form }: { form: string }): Promise<FormDraft | null> => {
    const keys = keysOf(context);
    const slot = draftSlot(keys, form);
    try {
      await evictDrafts(toHex(keys.owner));
      const stored = await storeRequest(
        'drafts',
        'readonly',
        (drafts) => drafts.get(toHex(slot)) as IDBRequest<unknown>,
      );
      if (stored === undefined) return null;
      const { box, savedAtMs } = stored as StoredDraftRow;
      return { values: valuesOf(openDraft(keys, slot, box)), savedAtMs };
    } catch {
      return null;
    }
  },

  'draft.drop': async (context: WorkerContext, { form }: { form: string }): Promise<void> => {
    await remove(toHex(draftSlot(keysOf(context), form))).catch(() => undefined);
  },

  /** Removes a person's drafts, keyrings and read marks from this browser. Needs no keys, so it works after a sign-out. */
  'draft.drop-all': async (_context: WorkerContext, { owner }: { owner: string }): Promise<void> => {
    for (const store of ['drafts', 'keyrings', 'marks'] as const) {
      const rows = await storeRequest(store, 'readonly', (all) => all.index('owner').getAll(owner));
      for (const { slot } of rows as StoredDraftRow[])
        await storeRequest(store, 'readwrite', (all) => all.delete(slot));
    }
  },
};
