import { draftKeys, draftSlot, openDraft, sealDraft, toHex, type DraftKeys, type PersonKeys } from '#crypto';
import type { KeyringCache } from '#client/sdk';
import { storeRequest, type StoredKeyringRow } from '../browser-store/database.ts';

/** What was opened so long ago is opened anew: patients go, and their keys with them. */
const KEPT_MS = 30 * 86_400_000;

type Root = Pick<PersonKeys, 'root' | 'id'>;

/** Undefined when a lock has overwritten them: what is sealed under the rest, anybody opens. Never held on to. */
const keysOf = ({ root, id }: Root): DraftKeys | undefined =>
  root.every((byte) => byte === 0) ? undefined : draftKeys(root, id);

const slotOf = (keys: DraftKeys, name: string): Uint8Array => draftSlot(keys, `keyring/${name}`);

/** What lay here when each of these keys first asked. */
const found = new WeakMap<Root, Promise<ReadonlyMap<string, StoredKeyringRow>>>();

/** Keyrings of the patients of this person, sealed as her drafts are, in this browser only. */
export function browserKeyringCache(person: Root): KeyringCache {
  return {
    get: async (name) => {
      const keys = keysOf(person);
      if (keys === undefined) return undefined;
      const all = found.get(person) ?? allOf(toHex(keys.owner));
      found.set(person, all);
      const slot = slotOf(keys, name);
      const stored = (await all).get(toHex(slot));
      try {
        return stored && openDraft(keys, slot, stored.box);
      } catch {
        return undefined;
      }
    },
    keep: async (name, contents) => {
      const keys = keysOf(person);
      if (keys === undefined) return;
      try {
        const slot = slotOf(keys, name);
        const box = sealDraft(keys, slot, contents);
        const one: StoredKeyringRow = {
          slot: toHex(slot),
          owner: toHex(keys.owner),
          box,
          savedAtMs: Date.now(),
        };
        await storeRequest('keyrings', 'readwrite', (keyrings) => keyrings.put(one));
      } catch {
        // A browser that keeps nothing, and one that is too large: it is opened each time.
      }
    },
  };
}

/** Removes the keyrings that are sealed under these keys. */
export async function clearKeyringCache(person: Root): Promise<void> {
  const keys = keysOf(person);
  if (keys !== undefined) for (const slot of (await allOf(toHex(keys.owner))).keys()) await remove(slot);
}

const remove = (slot: string): Promise<unknown> =>
  storeRequest('keyrings', 'readwrite', (keyrings) => keyrings.delete(slot)).catch(() => undefined);

/** By slot; empty where a browser keeps nothing. */
async function allOf(owner: string): Promise<ReadonlyMap<string, StoredKeyringRow>> {
  const all = await storeRequest('keyrings', 'readonly', (keyrings) =>
    keyrings.index('owner').getAll(owner),
  ).catch(() => []);
  const isOld = ({ savedAtMs }: StoredKeyringRow): boolean => Date.now() - savedAtMs > KEPT_MS;
  const mine = all as StoredKeyringRow[];
  for (const { slot } of mine.filter(isOld)) void remove(slot);
  return new Map(mine.filter((one) => !isOld(one)).map((one) => [one.slot, one]));
}
