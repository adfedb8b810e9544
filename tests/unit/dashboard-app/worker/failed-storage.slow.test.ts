import { expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { STATE } from '#consensus/ledger';
import { ClientError, createClient, emptyVault, flushCachedViews, loadCachedView } from '#client/sdk';
import { browserOfflineStore } from '../../../../dashboard/app/worker/browser-store/offline-store.ts';
import { draftCalls } from '../../../../dashboard/app/worker/browser-store/drafts.ts';
import {
  loadVault,
  saveVerifiedHeight,
} from '../../../../dashboard/app/worker/browser-store/verified-heights.ts';
import { addNote } from '../../../../dashboard/app/worker/doctor/notes.ts';
import { deleteExpiredRows } from '../../../../dashboard/app/worker/cache/keyring-rows.ts';
import { listKeptEnrolments } from '../../../../dashboard/app/worker/desk/kept-enrolments.ts';
import { rememberRequestedPatient } from '../../../../dashboard/app/worker/doctor/known-patients.ts';
import { listAllergens } from '../../../../dashboard/app/worker/entry/entries.ts';
import { openBrowserJournal } from '../../../../dashboard/app/worker/patient/import-journal.ts';
import { outboxCalls } from '../../../../dashboard/app/worker/record/outbox.ts';
import { useBrowserStorage } from '../../sdk/scale/browser-storage.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { allergyFixture, fakeWorkerContext } from './helpers.ts';

const signIn = (network, { keys, backend }, fetch = network.fetchOf()) =>
  createClient({
    baseUrl: 'http://node.test',
    genesis: network.genesisBytes,
    fetch,
    nodeId: toHex(network.nodes[0].id),
    clock: { now: () => network.timeMs },
    keys,
    backend,
    offlineStore: browserOfflineStore,
  });

/** Fails every listing until it is disposed of. Writes still succeed, so they could destroy what was not read. */
const failReads = () =>
  vi.spyOn(IDBKeyRange, 'bound').mockImplementation(() => {
    throw new DOMException('failed', 'DataError');
  });

it('saves without storage, but never takes an unread outbox for an empty one', async () => {
  const { network, maria } = await openClinic();
  const client = signIn(network, maria);
  const page = fakeWorkerContext(client);
  const entry = { patient: maria.keys.id, resources: [allergyFixture('Latex')] };
  expect(await client.outbox.create(entry)).toMatchObject({ kind: 'stored' });
  await expect(outboxCalls['outbox.list'](page)).rejects.toThrow('storage');
  await expect(outboxCalls['outbox.count'](page)).rejects.toThrow('storage');
  expect(await listAllergens(page, { patient: '' })).toMatchObject({ allergies: [{}], isComplete: false });

  using _ = useBrowserStorage(new Map());
  expect(await outboxCalls['outbox.list'](page)).toEqual([]);
  expect(await listAllergens(page, { patient: '' })).toMatchObject({ isComplete: true });
});

it('neither settles nor clears a restart while its journal is unreadable', async () => {
  using _ = useBrowserStorage(new Map());
  const { network, maria, bob } = await openClinic();
  const client = signIn(network, maria);
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: network.timeMs + 86_400_000 };
  const { grant } = await maria.chart().share(terms);
  const restore = network.backUp();
  await client.chart().revoke(grant);
  restore();
  {
    using _failure = failReads();
    await client.chart().create(allergyFixture('Latex'));
    await expect(client.restarts.check()).rejects.toThrow('storage');
    await expect(client.restarts.dismiss({ term: network.term })).rejects.toThrow('storage');
  }
  expect(await client.restarts.check()).toMatchObject({ repeated: [{ kind: 'grant.revoke' }] });
  expect(STATE.grant.read((key) => network.state.get(key), grant)!.revokedHeight).not.toBeNull();
});

it('reports a restart in a browser that forbids storage', async () => {
  using _ = useBrowserStorage(new Map());
  vi.spyOn(indexedDB, 'open').mockImplementation(() => {
    throw new DOMException('forbidden', 'SecurityError');
  });
  const { network, maria } = await openClinic();
  const [client, restore] = [signIn(network, maria), network.backUp()];
  await client.createResource(allergyFixture('Latex'));
  restore();
  expect(await client.restarts.check()).toMatchObject({ lostRecords: [{ reason: 'undone' }] });
});

it('keeps the audit lines and reminders that it cannot read', async () => {
  using _ = useBrowserStorage(new Map());
  const { network, maria, alice } = await openClinic();
  const client = signIn(network, alice);
  const page = fakeWorkerContext(client, 'doctor');
  {
    using _failure = failReads();
    for (const id of ['01', '02']) {
      await client.records.printed(maria.keys.id, []).catch(() => undefined);
      await outboxCalls['outbox.beginWrite'](page, { id, change: id, patient: '' });
    }
    await expect(client.records.pendingReports()).rejects.toThrow('storage');
    await expect(outboxCalls['outbox.listWrites'](page)).rejects.toThrow('storage');
  }
  expect(await client.records.pendingReports()).toBe(2);
  expect(await outboxCalls['outbox.listWrites'](page)).toHaveLength(2);
});

it('does not replace an undo journal that it cannot read', async () => {
  using _ = useBrowserStorage(new Map());
  const { maria } = await openClinic();
  const lines = Array.from({ length: 3001 }, (_line, i) => String(i));
  await (await openBrowserJournal(maria, 'export.zip', true)).append(lines);
  using _failure = failReads();
  await expect(openBrowserJournal(maria, 'export.zip', true)).rejects.toThrow('storage');
});

const keepCards = (page, id: string, cards: object[]) =>
  draftCalls['draft.save'](page, {
    form: 'desk/enrolments',
    id,
    values: { enrolments: JSON.stringify(cards) },
  });

it('keeps the cards of enrolments that it cannot read', async () => {
  using _ = useBrowserStorage(new Map());
  const page = fakeWorkerContext((await openClinic()).alice, 'doctor');
  const kept = [{ cardRoot: '01', startedAtMs: Date.now() }];
  await keepCards(page, 'a', kept);
  {
    using _failure = failReads();
    await listKeptEnrolments(page);
  }
  expect(await listKeptEnrolments(page)).toEqual(kept);
});

it('deletes a draft without clinical content after 14 days, even if its author never returns', async () => {
  const aged = (slot: string, days: number, expires?: true) =>
    [slot, { slot, owner: 'ab', savedAtMs: Date.now() - days * 86_400_000, expires }] as const;
  const drafts = new Map([aged('new share', 13, true), aged('old share', 15, true), aged('old note', 15)]);
  using _ = useBrowserStorage(new Map([['drafts', drafts]]));
  await deleteExpiredRows();
  expect([...drafts.keys()]).toEqual(['new share', 'old note']);
});

it('keeps the cards of enrolments from home and from a stand-in', async () => {
  using _ = useBrowserStorage(new Map());
  const page = fakeWorkerContext((await openClinic()).alice, 'doctor');
  const kept = ['01', '02'].map((cardRoot) => ({ cardRoot, startedAtMs: Date.now() }));
  for (const card of kept) await keepCards(page, card.cardRoot, [card]);
  for (let reads = 0; reads < 2; reads += 1)
    expect(new Set(await listKeptEnrolments(page))).toEqual(new Set(kept));
});

it('does not replace the names of requested patients that it cannot fetch', async () => {
  const { network, bob } = await openClinic();
  const atNode = new Map();
  vi.spyOn(bob.account, 'keepView').mockImplementation(async (name, view) => void atNode.set(name, view));
  await rememberRequestedPatient(bob, '01', 'Maria Keller');
  await flushCachedViews(bob);
  const tab = network.client(bob.keys);
  vi.spyOn(tab.account, 'lastView')
    .mockImplementation(async (name) => atNode.get(name))
    .mockRejectedValueOnce(new ClientError('unreachable'));
  await rememberRequestedPatient(tab, '02', 'Erna Berg');
  expect(await loadCachedView(tab, 'asked 1')).toContainEqual(['01', { name: 'Maria Keller', born: '' }]);
});

it('keeps the newer of two heights that are stored at the same moment', async () => {
  using _storage = useBrowserStorage(new Map());
  await Promise.all(
    [9, 8].map((newestHeight) => saveVerifiedHeight('ab', { ...emptyVault(), newestHeight })),
  );
  expect((await loadVault('ab')).newestHeight).toBe(9);
});

it('leaves a note in the outbox if the connection fails before the doctor’s rights are known', async () => {
  using _storage = useBrowserStorage(new Map());
  const { network, maria, alice } = await openClinic();
  const page = fakeWorkerContext(
    signIn(network, alice, () => Promise.reject(new TypeError('offline'))),
    'doctor',
  );
  const saved = await addNote(page, { patient: toHex(maria.keys.id), title: 'Visit', text: 'Well.' });
  expect(saved).toMatchObject({ pending: { content: { texts: ['Well.'] } } });
}, 60_000);
