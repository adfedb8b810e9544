import { toHex } from '#crypto';
import type { Grant } from '#consensus/ledger';
import { usableGrants, type PhrClient } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { loadReadMarks, saveReadMarks } from '../browser-store/read-marks.ts';

/** Where marks were lost, a share that was looked at long ago is not new again. */
const NEW_MS = 7 * 86_400_000;

/** The grants of one share have the same parties and the same end, so nothing is opened to count it once. */
const markOf = ({ issuer, patient, expiresAtMs }: Grant): string =>
  `share ${toHex(issuer)} ${toHex(patient)} ${expiresAtMs}`;

/** Shares of the last days that this doctor has not looked at. */
export async function newShares({ signedIn, signal }: WorkerContext): Promise<number> {
  const { client } = signedIn();
  const [received, marks] = await Promise.all([client.sharing.received({ signal }), loadReadMarks(client)]);
  const nowMs = Date.now();
  const unseen = received.filter(
    (one) => one.timeMs > nowMs - NEW_MS && one.height > (marks.get(markOf(one))?.height ?? 0),
  );
  return new Set((await usableGrants(client, unseen, { signal })).map(markOf)).size;
}

/** @param parts the grants of the share that is on the screen */
export async function markShareSeen(client: PhrClient, parts: readonly Grant[]): Promise<void> {
  const marks = parts
    .filter(({ timeMs }) => timeMs > Date.now() - NEW_MS)
    .toSorted((a, b) => a.height - b.height)
    .map((one) => [markOf(one), { height: one.height, records: 0, unread: 0, newestMs: null }] as const);
  if (marks.length > 0) await saveReadMarks(client, new Map(marks));
}
