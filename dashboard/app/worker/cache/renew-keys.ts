/**
 * Decides at a sign-in which patients' keys this browser keeps. A team's keys cannot be fetched in an outage, so
 * they stay while the care lasts and their holder keeps signing in here.
 */
import { fromHex, openDraft, toHex, type DraftKeys } from '#crypto';
import { readPerson, standing } from '#consensus/ledger';
import { currentCareIndex, followState, type PhrClient } from '#client/sdk';
import type { SealedRow } from '../browser-store/database.ts';
import type { SignedIn } from '../rpc/context.ts';
import { keysOf } from '../browser-store/sealed-rows.ts';
import { currentRows, labelSlot } from './keyring-cache.ts';
import { changeRows } from './keyring-rows.ts';

interface KeyRow {
  readonly slot: string;
  /** Hex. */
  readonly patient: string;
  readonly scope: string;
}

/**
 * Deletes the keys whose care has provably ended, and renews the date of the others. In an outage, and for a
 * suspended person, it renews nothing.
 * @throws ClientError
 */
export async function renewKeptKeys({ client, person }: SignedIn): Promise<void> {
  const keys = keysOf(client.keys);
  if (keys === undefined || person.state !== 'active') return;
  const owner = toHex(keys.owner);
  const rows = [...(await currentRows(owner)).values()].flatMap((row) => keyRowOf(keys, row) ?? []);
  if (rows.length === 0) return;
  const unlisted = person.role === 'patient' ? rows : await withoutListed(client, rows);
  const ended = new Set((await findEnded(client, unlisted)).map(({ slot }) => slot));
  await changeRows([], [...ended]);
  if ((await client.status()).condition === 'stopped') return;
  // The rows are read again, because another tab may have deleted them meanwhile.
  const current = await currentRows(owner);
  const renewed = rows.flatMap(({ slot }) => current.get(slot) ?? []);
  await changeRows(
    renewed.map((row) => ({ ...row, savedAtMs: Date.now() })),
    [],
  );
}

/** Undefined for a row that holds no keys, or whose label is damaged. Such a row expires. */
function keyRowOf(keys: DraftKeys, row: SealedRow): KeyRow | undefined {
  if (row.label === undefined) return undefined;
  try {
    const label = new TextDecoder().decode(openDraft(keys, labelSlot(keys, row), row.label));
    const [patient = '', scope = ''] = label.split(' ');
    return { slot: row.slot, patient, scope };
  } catch {
    return undefined;
  }
}

/** Leaves out the patients whom the care index proves to be in full care, which saves a proof for each. */
async function withoutListed(client: PhrClient, rows: readonly KeyRow[]): Promise<KeyRow[]> {
  const index = await currentCareIndex(client);
  return rows.filter(({ patient }) => {
    const listed = index.find(patient);
    if (listed === undefined || listed.facts.isErased) return true;
    const { own } = listed.facts;
    return index.fullPeriods(listed).length === 0 && !(own?.status === 'active' && own.hasKeys);
  });
}

const findEnded = (client: PhrClient, rows: readonly KeyRow[]): Promise<KeyRow[]> =>
  followState(client, (get, block) =>
    rows.filter((row) => {
      const patient = fromHex(row.patient);
      const { scope } = standing(get, patient, client.keys.id, block);
      return readPerson(get, patient)?.status === 'revoked' || (scope !== 'full' && scope !== row.scope);
    }),
  );
