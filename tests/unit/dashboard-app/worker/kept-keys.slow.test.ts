/** How long a browser keeps the keys with which a team reads in an outage. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { createClient } from '#client/sdk';
import { browserKeyringCache } from '../../../../dashboard/app/worker/cache/keyring-cache.ts';
import {
  deleteExpiredRows,
  keepDeletingExpiredRows,
} from '../../../../dashboard/app/worker/cache/keyring-rows.ts';
import { renewKeptKeys } from '../../../../dashboard/app/worker/cache/renew-keys.ts';
import { useBrowserStorage } from '../../sdk/scale/browser-storage.ts';
import { DAY_MS, openRegion, wait } from '../../sdk/support/region.ts';
import { until } from '../../../until.ts';

let region, storage, database;

beforeEach(async () => {
  region = await openRegion();
  database = useBrowserStorage((storage = new Map()));
  vi.setSystemTime(region.network.timeMs);
  await region.write(region.gp, 'Hip replacement');
});
afterEach(() => {
  database[Symbol.dispose]();
  vi.useRealTimers();
});

const rows = () => [...(storage.get('keyrings')?.values() ?? [])];
const keyRows = () => rows().filter(({ label }) => label);

function pass(days) {
  wait(region.network, days * DAY_MS);
  vi.setSystemTime(region.network.timeMs);
}

/** A page load and a sign-in in the shared browser. */
async function signIn({ keys: given }, state = 'active') {
  const { network } = region;
  const keys = { ...given };
  await deleteExpiredRows();
  const client = createClient({
    baseUrl: 'http://node.test',
    genesis: network.genesisBytes,
    nodeId: toHex(network.nodes[0].id),
    backend: network.backend,
    keys,
    fetch: network.fetchOf(),
    clock: { now: () => network.timeMs },
    keptKeyrings: async () => browserKeyringCache(keys),
    offlineStore: { list: async () => new Map(), put: async () => {}, delete: async () => {} },
  });
  const status = await client.status();
  if (network.tampering.isStopped)
    vi.spyOn(client, 'status').mockResolvedValue({ ...status, condition: 'stopped' });
  await renewKeptKeys({ client, person: { role: 'doctor', state } });
  return client;
}

const read = async (client) =>
  (await client.chart({ patient: region.patient }).search({ type: 'Procedure' })).entries.length;

async function unlock(person) {
  const before = keyRows().length;
  expect(await read(await signIn(person))).toBe(1);
  await until(() => expect(keyRows()).toHaveLength(before + 1));
}

async function readInOutage(person) {
  region.network.tampering.isStopped = true;
  try {
    return await read(await signIn(person));
  } finally {
    region.network.tampering.isStopped = false;
  }
}

const NEEDS_KEYS = { reason: 'no-quorum', facts: { needs: 'keys' } };

it('a patient who returns after months opens in an outage, if her doctor has kept signing in', async () => {
  await expect(readInOutage(region.gp)).rejects.toMatchObject(NEEDS_KEYS);
  await unlock(region.gp);
  await browserKeyringCache(region.gp.keys).keep('log', new Uint8Array(20_000));
  expect(JSON.stringify(rows().map(({ label = [] }) => Buffer.from(label).toString('latin1')))).not.toContain(
    toHex(region.patient),
  );
  for (const _ of [1, 2, 3]) {
    pass(29);
    await signIn(region.gp);
  }
  // Everything but the keys has expired, including both rows of the large log.
  expect(rows()).toEqual(keyRows());
  pass(29);
  expect(await readInOutage(region.gp)).toBe(1);
  // That sign-in was not connected.
  pass(2);
  await expect(readInOutage(region.gp)).rejects.toMatchObject(NEEDS_KEYS);
});

it('a page load deletes the keys of a colleague who has left, and nobody else’s', async () => {
  await unlock(region.partner);
  await browserKeyringCache(region.partner.keys).keep('log', new Uint8Array(20_000));
  pass(20);
  await unlock(region.gp);
  const own = rows().filter(({ savedAtMs }) => savedAtMs === Date.now());
  pass(11);
  await deleteExpiredRows();
  expect(rows()).toEqual(own);
  expect(await readInOutage(region.gp)).toBe(1);
});

it.each([
  ['a discharge', ({ consultant, patient, ward }) => consultant.carePeriods.end(patient, ward)],
  ['her removal', ({ consultant, ward, dayNurse }) => consultant.teams.removeMember(ward, dayNurse.keys.id)],
  ['the end of the stay', () => pass(3)],
])('a sign-in after %s deletes the keys', async (_, end) => {
  const { gp, dayNurse, patient, ward } = region;
  await gp.carePeriods.open({ patient, team: ward, untilMs: Date.now() + 2 * DAY_MS });
  await unlock(gp);
  const kept = keyRows().map(({ slot }) => slot);
  await unlock(dayNurse);
  await end(region);
  await signIn(dayNurse);
  await signIn(gp);
  expect(keyRows().map(({ slot }) => slot)).toEqual(kept);
});

it('a tab that is never reloaded deletes expired keys', async () => {
  await unlock(region.partner);
  const timer = vi.spyOn(globalThis, 'setInterval');
  keepDeletingExpiredRows();
  const [tick] = timer.mock.lastCall;
  clearInterval(timer.mock.results.at(-1).value);
  timer.mockRestore();
  await deleteExpiredRows();
  expect(keyRows()).toHaveLength(1);
  pass(31);
  tick();
  await until(() => expect(keyRows()).toHaveLength(0));
});

it('a suspended person’s sign-in renews nothing', async () => {
  await unlock(region.partner);
  pass(20);
  await signIn(region.partner, 'suspended');
  pass(11);
  await deleteExpiredRows();
  expect(rows()).toEqual([]);
});

it('keys that an earlier release stored open in an outage, and are renewed once they have been used', async () => {
  await unlock(region.gp);
  for (const row of rows()) delete row.label;
  expect(await readInOutage(region.gp)).toBe(1);
  await until(() => expect(keyRows()).toHaveLength(1));
  pass(29);
  await signIn(region.gp);
  pass(29);
  expect(await readInOutage(region.gp)).toBe(1);
});
