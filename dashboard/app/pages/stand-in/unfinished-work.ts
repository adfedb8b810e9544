/**
 * Moves guests' drafts, outbox entries and unsent audit lines from a stand-in's origin to that of their own institution.
 * A browser's storage belongs to one origin, and their passphrases stop working here when their node is back, so this
 * needs no keys: the rows travel sealed, in a link's fragment, which no server receives.
 */
import { DAY_MS } from '#base';
import type { StoreStep } from '#client/sdk';
import { WORK_FRAGMENT, type SealedRow } from '../../worker/browser-store/database.ts';
import { pageRequest } from '../../worker/browser-store/page-database.ts';
import type { Guest } from '../../worker/rpc/protocol.ts';

/** The storage keys, at the stand-in, of this browser's guests and of the parcels that it has sent. */
const GUESTS = 'phr-guests';
const SENT = 'phr-parcels-sent';
/** The storage key, at home, of the ids of the parcels that have arrived. */
const RECEIVED = 'phr-parcels-received';
/** A link may never arrive, so a parcel goes with every later one. After this time it may make room for others. */
const RECENT_MS = 14 * DAY_MS;
/** Firefox refuses an address of more than a million characters. */
const FRAGMENT_LENGTH_MAX = 900_000;
const RECEIVED_MAX = 200;
const STORAGE_KEY = /^[\da-f][\da-f-]{0,127}$/;
const DURABLE = { durability: 'strict' } as const;

interface Parcel {
  id: string;
  home: string;
  atMs: number;
  drafts: (Omit<SealedRow, 'box' | 'label'> & { box: string })[];
  reports: { name: string; box: string }[];
}

export function rememberGuest(guest: Guest): void {
  const others = stored<Guest>(GUESTS).filter(({ draftOwner }) => draftOwner !== guest.draftOwner);
  localStorage.setItem(GUESTS, JSON.stringify([...others, guest]));
}

/** Whether somebody of this institution has worked in this browser, and may have left something. */
export const hasHadGuests = (home: string): boolean =>
  [...stored<Guest>(GUESTS), ...sentParcels().filter(isRecent)].some((one) => one.home === home);

/**
 * Takes the work of an institution's guests out of this origin's database.
 * @returns the fragment to open at that institution; empty if there is no work
 * @throws Error if the storage fails, or the work is too large. Nothing is lost then.
 */
export async function packWork(home: string): Promise<string> {
  const guests = stored<Guest>(GUESTS);
  const parcel = await readParcel(home, guests);
  const parcels = [...sentParcels(), ...(parcel.drafts.length + parcel.reports.length > 0 ? [parcel] : [])];
  const own = fitIntoLink(parcels.filter((one) => one.home === home));
  localStorage.setItem(SENT, JSON.stringify([...parcels.filter((one) => one.home !== home), ...own]));
  // A copy that stayed here could be sent a second time in the next outage.
  await pageRequest('drafts', deletions(parcel.drafts.map(({ slot }) => slot)));
  await pageRequest('reports', deletions(parcel.reports.map(({ name }) => name)));
  localStorage.setItem(GUESTS, JSON.stringify(guests.filter((guest) => guest.home !== home)));
  return fragmentOf(own);
}

/**
 * Stores the work in a fragment from `packWork`. Each parcel is stored once, however often its link is opened.
 * @returns whether anything was new
 * @throws Error if the fragment is damaged, or the storage fails
 */
export async function unpackWork(fragment: string): Promise<boolean> {
  if (fragment.length > FRAGMENT_LENGTH_MAX) throw new RangeError('too much work for one link');
  const parcels = JSON.parse(decodeURIComponent(fragment.slice(WORK_FRAGMENT.length))) as Parcel[];
  if (parcels.length > RECEIVED_MAX || !parcels.every(isWellFormed)) throw new TypeError('damaged link');
  const fresh = parcels.filter(({ id }) => !stored<string>(RECEIVED).includes(id));
  for (const { id, drafts, reports } of fresh) {
    for (const { slot, owner, savedAtMs, box, expires } of drafts)
      await keepDraft({
        slot,
        owner,
        savedAtMs: Math.min(savedAtMs, Date.now()),
        box: fromText(box),
        ...(expires && { expires: true }),
      });
    for (const { name, box } of reports)
      if ((await pageRequest('reports', [{ kind: 'get', key: name }])) === undefined)
        await pageRequest('reports', [{ kind: 'put', row: { name, box: fromText(box) } }], DURABLE);
    localStorage.setItem(RECEIVED, JSON.stringify([...stored<string>(RECEIVED), id].slice(-RECEIVED_MAX)));
  }
  return fresh.length > 0;
}

async function readParcel(home: string, guests: readonly Guest[]): Promise<Parcel> {
  const parcel: Parcel = { id: crypto.randomUUID(), home, atMs: Date.now(), drafts: [], reports: [] };
  for (const { draftOwner, prefixes } of guests.filter((guest) => guest.home === home)) {
    const owned = { kind: 'range', index: 'owner', first: draftOwner, last: draftOwner } as const;
    for (const row of await pageRequest<SealedRow[]>('drafts', [owned]))
      parcel.drafts.push({ ...row, box: toText(row.box) });
    for (const prefix of prefixes) {
      const named = { kind: 'range', first: prefix, last: `${prefix}g` } as const;
      for (const { name, box } of await pageRequest<{ name: string; box: Uint8Array }[]>('reports', [named]))
        parcel.reports.push({ name, box: toText(box) });
    }
  }
  return parcel;
}

/** Replaces no row. A key without a draft's id is never taken, because an open tab may store its own draft there. */
async function keepDraft(arrived: SealedRow): Promise<void> {
  const rows = await pageRequest<SealedRow[]>('drafts', [
    { kind: 'range', first: arrived.slot, last: `${arrived.slot}0` },
  ]);
  if (rows.some(({ box }) => toText(box) === toText(arrived.box))) return;
  const taken = new Set(rows.map(({ slot }) => slot));
  let { slot } = arrived;
  while (taken.has(slot) || !/[-/]/.test(slot)) slot += '/spare';
  await pageRequest('drafts', [{ kind: 'put', row: { ...arrived, slot } }], DURABLE);
}

/** Any site can make a link, so it must not bring a row without a time, or an id that fills the storage. */
const isWellFormed = ({ id, drafts, reports }: Parcel): boolean =>
  new Set(drafts.map(({ slot }) => slot)).size === drafts.length &&
  drafts.every(({ savedAtMs }) => Number.isFinite(savedAtMs)) &&
  [id, ...drafts.flatMap(({ slot, owner }) => [slot, owner]), ...reports.map(({ name }) => name)].every(
    (key: unknown) => typeof key === 'string' && STORAGE_KEY.test(key),
  );

/** Old parcels have probably arrived, so they make room for recent ones. @param parcels oldest first */
function fitIntoLink(parcels: Parcel[]): Parcel[] {
  if (parcels.length <= RECEIVED_MAX && fragmentOf(parcels).length <= FRAGMENT_LENGTH_MAX) return parcels;
  if (parcels.slice(0, 1).some(isRecent)) throw new RangeError('too much work for one link');
  return fitIntoLink(parcels.slice(1));
}

const sentParcels = (): Parcel[] => stored<Parcel>(SENT);
const isRecent = ({ atMs }: Parcel): boolean => Date.now() - atMs < RECENT_MS;
const fragmentOf = (parcels: readonly Parcel[]): string =>
  parcels.length === 0 ? '' : WORK_FRAGMENT + encodeURIComponent(JSON.stringify(parcels));
const stored = <Item>(key: string): Item[] => JSON.parse(localStorage.getItem(key) ?? '[]') as Item[];
const deletions = (keys: readonly string[]): StoreStep[] => keys.map((key) => ({ kind: 'delete', key }));
const toText = (bytes: Uint8Array): string =>
  btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
const fromText = (text: string): Uint8Array => Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
