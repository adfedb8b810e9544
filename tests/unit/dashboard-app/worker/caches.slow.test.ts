import { beforeAll, expect, it, vi } from 'vitest';
import { draftKeys, toHex, utf8, wipe, type PersonKeys } from '#crypto';
import { HEART_RATE, measure } from '#client/clinical';
import { createClient, resourceRecord, type OpenedRecord, type PhrClient } from '#client/sdk';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { draftCalls } from '../../../../dashboard/app/worker/browser-store/drafts.ts';
import type { KeyInformationView } from '../../../../dashboard/app/worker/record/key-information.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import type { DoctorHome } from '../../../../dashboard/app/worker/doctor/home.ts';
import { SEALED_STORES, type SealedRow } from '../../../../dashboard/app/worker/browser-store/database.ts';
import { browserKeyringCache } from '../../../../dashboard/app/worker/cache/keyring-cache.ts';
import { Account } from '../../../../client/sdk/people/account/account.ts';
import { beginReplacement } from '../../../../dashboard/app/worker/account/key-replacement.ts';
import { saveReadMarks } from '../../../../dashboard/app/worker/browser-store/read-marks.ts';
import { checkCheckpointIfDue } from '../../../../dashboard/app/worker/record/checkpoint-check.ts';
import { useBrowserStorage } from '../../sdk/scale/browser-storage.ts';
import { openClinic, wearableReadings } from '../../sdk/support/clinic.ts';
import { NETWORK_START_MS, type FakeNetwork } from '../../sdk/support/fake-network.ts';
import { until } from '../../../until.ts';
import { fakeWorkerContext } from './helpers.ts';

const rows = new Map<string, SealedRow>();
beforeAll(() => useBrowserStorage(new Map(SEALED_STORES.map((name) => [name, rows])))[Symbol.dispose]);

const dropKeyrings = ({ root, id }: PersonKeys) =>
  draftCalls['draft.dropAll']({} as WorkerContext, { owner: toHex(draftKeys(root, id).owner) });

/** The cached views that the node stores for the user's other devices. These tests have only one user. */
const atNode = new Map<string, string>();
const withViews =
  (network: FakeNetwork): typeof fetch =>
  async (input, init) => {
    const url = input as string;
    const [, view] = /\/views(?:\/([0-9a-f]{64}))?$/.exec(url) ?? [];
    if (view !== undefined) return Response.json({ box: atNode.get(view) ?? null });
    if (!url.endsWith('/views')) return await network.fetchOf()(input, init);
    const body = JSON.parse(init?.body as string) as { view: string; box: string };
    atNode.set(body.view, body.box);
    return new Response(null, { status: 204 });
  };

/** A client with the caches that a browser has. */
const browser = (network: FakeNetwork, keys: PersonKeys): PhrClient =>
  createClient({
    baseUrl: 'http://node.test',
    genesis: network.genesisBytes,
    nodeId: toHex(network.nodes[0]!.id),
    backend: network.backend,
    keys,
    fetch: withViews(network),
    clock: { now: () => network.timeMs },
    keptKeyrings: () => Promise.resolve(browserKeyringCache(keys)),
  });

it("a doctor's second visit decrypts no keyring again, and no other user can decrypt her browser cache", async () => {
  const { network, maria, alice, bob } = await openClinic();
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(3, NETWORK_START_MS) });
  const visit = async (
    keys = network.person('alice'),
  ): Promise<[PhrClient, hits: number, fetched: number]> => {
    const client = browser(network, keys);
    const before = network.requests.length;
    const { hits } = await client.records.search({ patient, categories: ['vital-signs'], keywords: '*' });
    const fetched = network.requests.slice(before).filter(({ path }) => path.startsWith('/store/'));
    return [client, hits.length, fetched.length];
  };

  const [first, ...found] = await visit();
  expect(found).toEqual([3, 1]);
  await until(() => expect(rows.size).toBe(1));
  expect((await visit()).slice(1)).toEqual([3, 0]);

  const [[slot, kept]] = [...rows] as [[string, SealedRow]];
  const { seed } = first.vault.keyrings[0]!.seeds[0]!;
  expect(toHex(kept.box)).not.toContain(toHex(seed));
  // A cache entry cannot be opened under another account, or in another box's slot.
  rows.set(slot, { ...kept, box: kept.box.with(40, (kept.box[40] ?? 0) ^ 1) });
  expect((await visit()).slice(1)).toEqual([3, 1]);
  await dropKeyrings(bob.keys);
  expect(rows.size).toBe(1);
  await dropKeyrings(alice.keys);
  expect(rows.size).toBe(0);

  // Views computed from a record are cached too. The patient's audit list shows when the record was decrypted
  // to compute them.
  const read = vi.fn(([one]: readonly OpenedRecord[]) => Promise.resolve(one!.resource.slice(0, 9)));
  const look = async (): Promise<Uint8Array> => {
    const [client] = await visit();
    const init = { patient, categories: ['vital-signs'], keywords: '*' };
    const [hit] = (await client.records.search(init)).hits;
    return await client.records.digest([hit!], read);
  };
  const seen = await look();
  await until(() => expect(rows.size).toBe(2));
  expect([await look(), read.mock.calls.length]).toEqual([seen, 1]);
  const { lines } = await maria.audit.whoHasSeen(patient);
  expect(lines.filter(({ action }) => action === 'open')).toHaveLength(1);
  await dropKeyrings(alice.keys);
  expect(rows.size).toBe(0);

  // Keys that were wiped by a lock cannot encrypt anything.
  const keys = network.person('alice');
  const keeper = browserKeyringCache(keys);
  wipe(keys.root);
  await keeper.keep('box', seed);
  expect(rows.size).toBe(0);
});

it('overwrites the digest of an erased record', async () => {
  rows.clear();
  const { network, maria, alice } = await openClinic();
  const written = await maria.createResource({ resourceType: 'Appointment', description: 'zqclinic' });
  const client = browser(network, alice.keys);
  const digest = async () => {
    const { hits } = await client.searchResources({ patient: maria.keys.id, type: 'Appointment' });
    await client.records.digest(hits, async ([one]) => one?.resource ?? utf8('none'), { slot: 'next' });
  };
  const stored = async () =>
    new TextDecoder().decode(await browserKeyringCache({ ...alice.keys }).get('digest/next'));
  await digest();
  await until(async () => expect(await stored()).toContain('zqclinic'));
  await maria.chart().erase(written);
  await digest();
  await until(async () => expect(await stored()).toMatch(/none$/));
});

/** Loads a doctor's home page, and returns every partial result and the final one. */
async function homeOf(network: FakeNetwork): Promise<DoctorHome[]> {
  const client = browser(network, network.person('alice'));
  const views: DoctorHome[] = [];
  const context = {
    signedIn: () => ({ client, person: { role: 'doctor' } }),
    signal: new AbortController().signal,
    progress: () => undefined,
    part: (view: DoctorHome) => views.push(view),
  } as unknown as WorkerContext;
  views.push(await doctorCalls['doctor.getDoctorHome'](context));
  return views;
}

it("a doctor's home page loads pending tasks first, and shows the cached list on the next visit", async () => {
  rows.clear();
  const { network } = await openClinic();
  const visit = async (): Promise<[patients: number | undefined, isLooking: boolean][]> =>
    (await homeOf(network)).map(({ patients, isLooking }) => [patients, isLooking]);
  expect(await visit()).toEqual([
    [0, true],
    [1, false],
  ]);
  // With a cached view, the patient is counted in every result.
  const whole = [
    [1, true],
    [1, false],
  ];
  await until(async () => expect(await visit()).toEqual(whole));
  // A new device gets the cached view from the node, which cannot read it.
  rows.clear();
  await until(async () => expect(await visit()).toEqual(whole));
  // A damaged view is treated as missing.
  rows.clear();
  for (const [view, box] of atNode) atNode.set(view, (box.startsWith('A') ? 'B' : 'A') + box.slice(1));
  expect((await visit())[0]).toEqual([0, true]);
});

it("a patient's key information is served from the cache if nothing has changed, and is reloaded otherwise", async () => {
  rows.clear();
  atNode.clear();
  const { network } = await openClinic();
  // The stored page is valid for one calendar day, so the clock must not pass midnight.
  vi.setSystemTime(network.timeMs);
  const keys = network.person('maria');
  const write = async (text: string): Promise<void> => {
    const resource = utf8(JSON.stringify({ resourceType: 'AllergyIntolerance', code: { text } }));
    const keywords = ['type:AllergyIntolerance'];
    const record = { resource, category: 'allergy', month: 'all', keywords };
    await browser(network, keys).records.upload({ patient: keys.id, records: [record] });
  };
  /** Returns every result that the page receives, and whether the log was read to produce it. */
  const visit = async (): Promise<[said: string[], isRead: boolean]> => {
    const client = browser(network, keys);
    const views: KeyInformationView[] = [];
    const context = {
      signedIn: () => ({ client, person: { role: 'patient' } }),
      signal: new AbortController().signal,
      progress: () => undefined,
      part: (view: KeyInformationView) => views.push(view),
    } as unknown as WorkerContext;
    const before = network.requests.length;
    views.push(await recordCalls['record.getKeyInformation'](context, { patient: '' }));
    const isRead = network.requests.slice(before).some(({ path }) => path === '/log');
    const allergies = ({ sections }: KeyInformationView): string => {
      const found = sections.find(({ section }) => section === 'allergies');
      return found?.gap ?? JSON.stringify(found?.lines.map(({ text }) => text));
    };
    const said = (view: KeyInformationView): string =>
      view.isOutdated ? 'outdated' : (/Penicillin|Latex/.exec(allergies(view)) ?? [allergies(view)])[0];
    return [views.map(said), isRead];
  };
  await write('Penicillin');
  expect(await visit()).toEqual([['coming', 'Penicillin'], true]);
  const same = [['Penicillin', 'Penicillin'], false];
  await until(async () => expect(await visit()).toEqual(same));
  rows.clear();
  expect(await visit()).toEqual(same);
  await write('Latex');
  const [said, isRead] = await visit();
  expect([said.length, isRead]).toEqual([2, true]);
  expect(said[0]).toBe('outdated');
  expect(said[1]).not.toBe('outdated');
});

it("a patient's cached readings are marked as outdated once a newer one has arrived", async () => {
  rows.clear();
  atNode.clear();
  const { network, maria } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const write = (value: number, agoMs: number) => {
    const effective = new Date(Date.now() - agoMs).toISOString();
    const pulse = measure(HEART_RATE, { value }, { subject: `Patient/${toHex(maria.keys.id)}`, effective });
    return maria.records.upload({ patient: maria.keys.id, records: [resourceRecord(pulse)] });
  };
  const visit = async () => {
    const views = [];
    const context = {
      ...fakeWorkerContext(browser(network, maria.keys), 'patient'),
      part: (view) => views.push(view),
    };
    views.push(await recordCalls['record.getLatestMeasurements'](context, { patient: '', isRecent: true }));
    return views.map(
      ({ vitals, isOutdated }) => `${vitals[0].reading.value}${isOutdated ? ', outdated' : ''}`,
    );
  };
  await write(148, 60_000);
  await until(async () => expect(await visit()).toEqual(['148', '148']));
  await write(162, 0);
  expect(await visit()).toEqual(['148, outdated', '162']);
});

it("a doctor's home page searches a chart for changes only after somebody has written to it", async () => {
  rows.clear();
  const { network, maria } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const isSearched = async (): Promise<boolean> => {
    const before = network.requests.length;
    await browser(network, network.person('alice')).news.list();
    return network.requests.slice(before).some(({ path }) => path.startsWith('/log'));
  };
  for (const seed of [1, 2]) {
    await maria.records.upload({
      patient: maria.keys.id,
      records: wearableReadings(2, network.timeMs, seed),
    });
    expect(await isSearched()).toBe(true);
    await until(async () => expect(await isSearched()).toBe(false));
  }
  vi.useRealTimers();
});

it('deletes a large keyring with its owner’s other rows', async () => {
  const { keys } = (await openClinic()).bob;
  await browserKeyringCache(keys).keep('large', new Uint8Array(20_000));
  const boxes = () => [...rows.values()].filter(({ owner }) => owner === '').length;
  const before = boxes();
  await dropKeyrings(keys);
  expect(boxes()).toBe(before - 1);
});

it('stores no marks under the zeros that a lock leaves of the root', async () => {
  const patient = new Uint8Array(32).fill(3);
  const keys = { root: new Uint8Array(32).fill(1), id: new Uint8Array(32).fill(2) };
  const account = { lastView: () => Promise.resolve(), keepView: () => Promise.resolve() };
  const client = { keys, account } as never;
  const saving = saveReadMarks(client, new Map([[toHex(patient), { height: 2, records: 1, unread: 0 }]]));
  wipe(keys.root);
  await Promise.all([saving, checkCheckpointIfDue({ client, patient } as never)]);
  const owner = toHex(draftKeys(keys.root, keys.id).owner);
  expect([...rows.values()].filter((row) => row.owner === owner)).toHaveLength(0);
});

it('gives no recovery code for the zeros that a lock leaves of the root', async () => {
  const keys = { root: new Uint8Array(32).fill(1), id: new Uint8Array(32).fill(2) };
  const account = new Account({ keys, api: { get: () => Promise.resolve({ wraps: [] }) } } as never);
  const client = { keys, account, backend: { random: () => new Uint8Array(32).fill(3) } };
  const begin = () => beginReplacement({ signedIn: () => ({ client }) } as never);
  expect(account.isRecoveryCode((await begin()).oldCode)).toBe(true);
  const interrupted = begin();
  wipe(keys.root);
  await expect(interrupted).rejects.toMatchObject({ code: 'no-keys' });
});
