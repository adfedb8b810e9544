import { draftSlot, openDraft, sealDraft, toHex, utf8, type DraftKeys, type PersonKeys } from '#crypto';
import { VIEW_PREFIX, type CachedKeys, type KeyringCache } from '#client/sdk';
import type { SealedRow } from '../browser-store/database.ts';
import {
  apartSlot,
  getRow,
  keysOf,
  openRowBytes,
  putRow,
  removeRow,
  rowsOf,
  sealRow,
} from '../browser-store/sealed-rows.ts';
import { changeRows, isExpired } from './keyring-rows.ts';

/**
 * All of a user's rows are read at once. A larger row is listed with an empty box, and loaded separately when
 * needed.
 */
const LISTED_BYTES_MAX = 16 * 1024;

type Root = Pick<PersonKeys, 'root' | 'id'>;

const rowName = (keyring: string): string => `keyring/${keyring}`;

export const labelSlot = (keys: DraftKeys, row: SealedRow): Uint8Array =>
  draftSlot(keys, `label/${row.slot}`);

const labelled = (keys: DraftKeys, row: SealedRow, { patient, scope }: CachedKeys): SealedRow => ({
  ...row,
  label: sealDraft(keys, labelSlot(keys, row), utf8(`${toHex(patient)} ${scope}`)),
});

/** For each set of keys: the rows found at first use, plus those stored since. */
const found = new WeakMap<Root, Promise<Map<string, SealedRow>>>();

/** Caches the keyrings of the user's patients in this browser, encrypted like drafts. */
export function browserKeyringCache(person: Root): KeyringCache {
  const store = async (row: SealedRow, ...apart: SealedRow[]): Promise<void> => {
    await changeRows([row, ...apart], []);
    (await found.get(person))?.set(row.slot, row);
  };
  return {
    get: async (name, about) => {
      const keys = keysOf(person);
      if (keys === undefined) return undefined;
      // Views do not expire, and other tabs replace them.
      if (name.startsWith(VIEW_PREFIX))
        return (await openRowBytes('marks', keys, name).catch(() => undefined))?.bytes;
      const all = found.get(person) ?? currentRows(toHex(keys.owner));
      found.set(person, all);
      const slot = draftSlot(keys, rowName(name));
      const stored = (await all).get(toHex(slot));
      if (stored === undefined) return undefined;
      try {
        // Releases before 0.6.0 stored keys without a label.
        if (about && !stored.label) store(labelled(keys, stored, about)).catch(() => undefined);
        const box =
          stored.box.length === 0 ? (await getRow('keyrings', apartSlot(stored.slot)))?.box : stored.box;
        return box && openDraft(keys, slot, box);
      } catch {
        return undefined;
      }
    },
    keep: async (name, contents, about) => {
      const keys = keysOf(person);
      if (keys === undefined) return;
      try {
        if (name.startsWith(VIEW_PREFIX)) {
          await putRow('marks', sealRow(keys, name, contents));
          return;
        }
        const sealed = sealRow(keys, rowName(name), contents);
        const row = about ? labelled(keys, sealed, about) : sealed;
        if (row.box.length <= LISTED_BYTES_MAX) await store(row);
        else
          await store({ ...row, box: new Uint8Array() }, { ...sealed, slot: apartSlot(row.slot), owner: '' });
      } catch {
        // Without storage, or if the keyring is too large, it is simply opened each time.
      }
    },
  };
}

/** Whether this browser holds any patient's keys for this person. */
export async function holdsKeys(person: Root): Promise<boolean> {
  const keys = keysOf(person);
  return (
    keys !== undefined && [...(await currentRows(toHex(keys.owner))).values()].some(({ label }) => label)
  );
}

/** Removes the keyrings, read marks and lists that are sealed under these keys. */
export async function clearKeyringCache(person: Root): Promise<void> {
  const keys = keysOf(person);
  if (keys === undefined) return;
  for (const store of ['keyrings', 'marks'] as const)
    for (const { slot } of await rowsOf(store, toHex(keys.owner)).catch(() => []))
      await removeRow(store, slot).catch(() => undefined);
}

/** Loads an owner's rows that have not expired, keyed by slot; empty if the browser has no storage. */
export async function currentRows(owner: string): Promise<Map<string, SealedRow>> {
  const mine = await rowsOf('keyrings', owner).catch(() => []);
  return new Map(mine.filter((one) => !isExpired(one)).map((one) => [one.slot, one]));
}
