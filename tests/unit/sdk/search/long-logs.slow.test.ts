import { beforeAll, describe, expect, it } from 'vitest';
import { encode, toHex } from '#crypto';
import { RECENT_WRITERS_MAX, stateKeys } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import type { RealisticWorld } from '../scale/realistic-world.ts';
import { openWard } from '../scale/saved-worlds.ts';
import {
  adoptNewestRules,
  openClinic,
  registerAndApprove,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { DAY_MS } from '../support/region.ts';

let serial = 0;

async function write({ network, maria }: Clinic, by: PhrClient, count = 1): Promise<Uint8Array[]> {
  const records = wearableReadings(count, network.timeMs, ++serial);
  return (await by.records.upload({ patient: maria.keys.id, records })).map(({ recordId }) => recordId);
}

async function addDoctor({ network, maria, administrators }: Clinic): Promise<PhrClient> {
  const doctor = await registerAndApprove(network, `doctor ${++serial}`, 'doctor');
  await administrators[0].care.assign(maria.keys.id, doctor.keys.id);
  await maria.care.acceptAssignment(doctor.keys.id);
  return doctor;
}

/**
 * Creates a device for Alice. `unlock` starts a session on it, and `search` returns what one search found and
 * requested.
 */
function deviceOf({ network, alice, maria }: Clinic) {
  const stored = new Map<string, Uint8Array>();
  const cache = {
    get: (name: string) => Promise.resolve(stored.get(name)),
    keep: (name: string, bytes: Uint8Array) => Promise.resolve(void stored.set(name, bytes.slice())),
  };
  const unlock = () => {
    const asked = new Set<string>();
    const wire: typeof fetch = (url, init) => {
      if (fetchUrl(url).endsWith('/state')) for (const key of JSON.parse(init.body).keys) asked.add(key);
      return network.fetchOf(0)(url, init);
    };
    const client = network.clientOver(alice.keys, wire, 0, { keptKeyrings: () => Promise.resolve(cache) });
    return async (more = {}) => {
      let anchors = 0;
      asked.clear();
      network.tampering.log ??= (all) => ((anchors += all.length), all);
      const query = { patient: maria.keys.id, categories: CATEGORIES, keywords: '*', ...more };
      const { hits, complete } = await client.records.search(query).finally(() => (network.tampering = {}));
      const counted = ({ keys }: PhrClient) => asked.has(toHex(stateKeys.lane(maria.keys.id, keys.id)));
      await new Promise((resolve) => setTimeout(resolve));
      return { found: hits.length, complete, anchors, counted, hits };
    };
  };
  return { unlock, stored };
}

describe('the log of a chart with many writers', () => {
  it('requests proofs only for lanes with new records, or for all lanes if more changed than the log head can list', async () => {
    const clinic = await openClinic();
    const doctors = [];
    for (let i = 0; i < 6; i++) doctors.push(await addDoctor(clinic));
    for (const doctor of doctors) await write(clinic, doctor);
    const search = deviceOf(clinic).unlock();
    expect(await search()).toMatchObject({ found: 6, complete: true });

    await write(clinic, doctors[0]);
    const next = await search();
    expect(next).toMatchObject({ found: 7, complete: true, anchors: 1 });
    expect(doctors.slice(0, 3).map(next.counted)).toEqual([true, false, false]);

    await write(clinic, doctors[1]);
    const others = [clinic.maria, clinic.alice, doctors[0], ...doctors.slice(2)];
    while (others.length < RECENT_WRITERS_MAX) others.push(await addDoctor(clinic));
    for (const writer of others) await write(clinic, writer);
    expect(await search()).toMatchObject({ found: 8 + RECENT_WRITERS_MAX, complete: true });
  });

  it('a recent search checks the record counts of recent writers only, and a full search checks those of all writers', async () => {
    const clinic = await openClinic();
    const { network, maria, alice } = clinic;
    await write(clinic, maria, 2);
    network.timeMs += 30 * DAY_MS;
    await write(clinic, alice);
    const search = deviceOf(clinic).unlock();
    const recent = await search({ sinceMs: network.timeMs - DAY_MS });
    expect([recent.found, recent.complete, recent.counted(maria)]).toEqual([1, true, false]);
    expect(await search()).toMatchObject({ found: 3, complete: true });
  });

  it('finds records written just before the rules upgrade, which no log head lists', async () => {
    const clinic = await openClinic(4);
    const { network, maria, alice } = clinic;
    const sinceMs = network.timeMs;
    const open = deviceOf(clinic).unlock();
    expect(await open()).toMatchObject({ found: 0 });
    await write(clinic, maria);
    await adoptNewestRules(network);
    await write(clinic, alice);
    expect(await open()).toMatchObject({ found: 2, complete: true });
    expect(await deviceOf(clinic).unlock()({ sinceMs })).toMatchObject({ found: 2, complete: true });
  });

  it('detects a node that withholds a lane’s newest anchor', async () => {
    const clinic = await openClinic();
    await write(clinic, clinic.maria);
    const search = deviceOf(clinic).unlock();
    await search();
    await write(clinic, clinic.maria);
    clinic.network.tampering.log = () => [];
    await expect(search()).rejects.toMatchObject({ code: 'proof-invalid' });
  });
});

describe('a long log that the device has cached', () => {
  it('the cached log is not fetched again after the device was locked, and reflects what was written and erased meanwhile', async () => {
    const clinic = await openClinic();
    const { maria, alice } = clinic;
    const [first, second] = await write(clinic, maria, 70);
    await maria.submit('record.erase', { patient: maria.keys.id, records: [first] });
    const device = deviceOf(clinic);
    const before = await device.unlock()();
    expect(before).toMatchObject({ found: 69, anchors: 3 });
    expect(await device.unlock()()).toMatchObject({ hits: before.hits, complete: true, anchors: 0 });

    await write(clinic, alice, 3);
    await maria.submit('record.erase', { patient: maria.keys.id, records: [second] });
    expect(await device.unlock()()).toMatchObject({ found: 71, complete: true, anchors: 2 });
  });

  it('the log is fetched again if a cached part is missing or a network restart has rolled back its blocks', async () => {
    const clinic = await openClinic();
    const { network, maria } = clinic;
    await write(clinic, maria);
    const restart = network.backUp();
    await write(clinic, maria, 64);
    const device = deviceOf(clinic);
    await device.unlock()();
    const part = [...device.stored.keys()].find((name) => name.startsWith('log/') && name.endsWith('/0'));
    expect(device.stored.delete(part)).toBe(true);
    expect(await device.unlock()()).toMatchObject({ found: 65, anchors: 2 });

    restart();
    for (let i = 0; i < 10; i++) network.commit([]);
    expect(await device.unlock()()).toMatchObject({ found: 1, complete: true });
  });
});

describe('the log of more writers than one request can name', () => {
  let world: RealisticWorld;
  beforeAll(async () => void (world = await openWard({ patients: 1, years: 3.5 })), 300_000);

  /** Answers the log's first request with `fault`, while the second is still on its way. */
  function searchWith(fault: (answer: Response) => Response) {
    const { network, patients } = world;
    const firstHandled = Promise.withResolvers<void>();
    const seen = { requests: 0, running: 0, runningMax: 0 };
    const wire: typeof fetch = async (url, init) => {
      if (!fetchUrl(url).endsWith('/log')) return await network.fetchOf(0)(url, init);
      const place = (seen.requests += 1);
      seen.runningMax = Math.max(seen.runningMax, (seen.running += 1));
      const answer = await network.fetchOf(0)(url, init);
      if (place === 1) setTimeout(firstHandled.resolve, 20);
      if (place === 2) await firstHandled.promise;
      seen.running -= 1;
      return place === 1 ? fault(answer) : answer;
    };
    const { records } = network.clientOver(network.person('gp'), wire, 0);
    const query = { patient: patients[0], categories: ['laboratory'], keywords: '*' };
    return { seen, search: () => records.search(query) };
  }
  const WHOLE = { complete: true, matched: 'device', hits: { length: 7 * 30 } };

  it('is fetched in concurrent requests', async () => {
    const { seen, search } = searchWith((answer) => answer);
    expect(await search()).toMatchObject(WHOLE);
    expect(seen).toMatchObject({ requests: 2, runningMax: 2 });
  });

  it('loses no writer and takes no range twice, if one request fails before the other ends', async () => {
    const { seen, search } = searchWith(() => new Response(encode([])));
    await expect(search()).rejects.toMatchObject({ code: 'proof-invalid' });
    expect(seen.running).toBe(0);
    expect(await search()).toMatchObject(WHOLE);
  });
});
