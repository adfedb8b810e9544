import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { listCountKey, type Grant } from '#consensus/ledger';
import { reuse, stateMark, usableGrants, type PhrClient } from '#client/sdk';
import { careIndex } from '../care-index.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { loadReadMarks, saveReadMarks } from '../browser-store/read-marks.ts';

/** Only shares this recent count as new, so that old ones do not reappear if the read marks are lost. */
const NEW_MS = 7 * DAY_MS;

/**
 * The grants of one share have the same parties and expiry, so the share can be counted once without
 * decrypting anything.
 */
const markOf = ({ issuer, patient, expiresAtMs }: Grant): string =>
  `share ${toHex(issuer)} ${toHex(patient)} ${expiresAtMs}`;

/** The number of recent shares that this doctor has not opened. */
export async function newShares(context: WorkerContext): Promise<number> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const [{ version }, marks] = await Promise.all([careIndex(context), loadReadMarks(client)]);
  const isNew = (one: Grant): boolean =>
    one.timeMs > Date.now() - NEW_MS &&
    Date.now() < one.expiresAtMs &&
    one.height > (marks.get(markOf(one))?.height ?? 0);
  const { unseen } = await reuse<{ listed: string; unseen: Grant[] }>(
    client,
    { name: 'new shares', mark: `${version}` },
    async (last) => {
      const listed = await stateMark(client, [listCountKey('grants-to', client.keys.id)]);
      if (last?.listed === listed && !last.unseen.some(isNew)) return last;
      const received = await client.sharing.currentReceived(options);
      return { listed, unseen: await usableGrants(client, received.filter(isNew), options) };
    },
  );
  return new Set(unseen.filter(isNew).map(markOf)).size;
}

/** @param parts the grants of the share that is on the screen */
export async function markShareSeen(client: PhrClient, parts: readonly Grant[]): Promise<void> {
  const marks = parts
    .filter(({ timeMs }) => timeMs > Date.now() - NEW_MS)
    .toSorted((a, b) => a.height - b.height)
    .map((one) => [markOf(one), { height: one.height, records: 0, unread: 0, newestMs: null }] as const);
  if (marks.length > 0) await saveReadMarks(client, new Map(marks));
}
