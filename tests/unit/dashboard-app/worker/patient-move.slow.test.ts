import { beforeEach, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { MOVE_WINDOW_MS } from '#consensus/ledger';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { areTagsOlder } from '../../../../dashboard/app/worker/administrator/people.ts';
import { CallError } from '../../../../dashboard/app/worker/rpc/call-error.ts';
import { serializeError } from '../../../../dashboard/app/worker/rpc/serialize-error.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { failureCode } from '../../sdk/support/clinic.ts';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';

const PROFILE = { ...emptyProfile, family: 'Sørensen', given: 'Pia', birthDate: '1961-03-09' };
const IDENTITY = { family: 'Sörensen', given: 'Pia', birthDate: '1961-03-09' };
const backend = await createNativeBackend();

function contextOf(client: PhrClient): WorkerContext {
  const person = { id: toHex(client.keys.id), role: 'patient', state: 'active', name: '' } as const;
  return {
    signedIn: () => ({ client, person }),
    signal: new AbortController().signal,
    progress: () => undefined,
  } as unknown as WorkerContext;
}

let network: FakeNetwork;
let pia: PhrClient;
let her: WorkerContext;
let north: WorkerContext;
let south: WorkerContext;
const south2 = (): string => toHex(network.nodes[2]!.id);

beforeEach(async () => {
  network = new FakeNetwork(backend);
  const clients = network.administrators.map(([keys], node) => network.client(keys, { node }));
  for (const client of clients) await client.identities.publishKey();
  [north, , south] = clients.map(contextOf) as [WorkerContext, WorkerContext, WorkerContext];
  pia = network.client(network.person('pia'));
  her = contextOf(pia);
  await pia.people.register({ role: 'patient', home: network.nodes[0]!.id, profile: PROFILE });
  network.identity.away = [1, 2, 3];
  await clients[0]!.people.approve(pia.keys.id);
  network.identity.away = [];
});

const viewOf = () => patientCalls['patient.getInstitution'](her);
const ask = () => patientCalls['patient.requestMove'](her, { home: south2(), profile: PROFILE });

it('the administrators are told about a patient who was approved without identity tags', async () => {
  const unfindable = async (id: string) =>
    (await administratorCalls['administrator.getPerson'](north, { id })).isUnfindable;
  expect(await unfindable(toHex(pia.keys.id))).toBe(true);
  const ole = network.client(network.person('ole'));
  await ole.people.register({ role: 'patient', home: network.nodes[0]!.id, profile: PROFILE });
  const id = toHex(ole.keys.id);
  const { identifiers } = await administratorCalls['administrator.findIdentityMatches'](north, {
    id,
    ...PROFILE,
  });
  await administratorCalls['administrator.voteOnAccount'](north, {
    id,
    decision: 'approve',
    reason: '',
    identifiers,
  });
  expect(await unfindable(id)).toBe(false);

  // Only a correction with new tags makes up for a lost node key.
  const { client } = north.signedIn();
  for (const tags of [undefined, { identifiers }]) {
    const { height } = await client.people.correct(ole.keys.id, PROFILE, tags);
    expect(await areTagsOlder(client, await client.people.acts(ole.keys.id), height, {})).toBe(!tags);
  }
});

it('tells an administrator of a new network why the duplicate registration check cannot run', async () => {
  const fresh = new FakeNetwork(backend);
  const ole = fresh.client(fresh.person('ole'));
  await ole.people.register({ role: 'patient', home: fresh.nodes[0]!.id, profile: PROFILE });
  const office = contextOf(fresh.client(fresh.administrators[0]![0]));
  const shown = await administratorCalls['administrator.findIdentityMatches'](office, {
    id: toHex(ole.keys.id),
    ...PROFILE,
  }).catch((error) => new CallError(serializeError(error)));
  expect(shown.what).toMatch(/^No other institution/);
  expect(shown.action).toMatch(/open their home page/);
});

describe("a patient's move in the dashboard", () => {
  it("the form is prefilled with the patient's current institution and details, and offers only the other members", async () => {
    const view = await viewOf();
    expect(view).toMatchObject({ home: { name: 'institution 0', isMember: true }, pendingMove: null });
    expect(view.profile).toEqual({ ...PROFILE, number: '', message: '' });
    expect(view.others.map(({ name }) => name)).toEqual(['institution 1', 'institution 2', 'institution 3']);
  });

  it('a move request has a three-day wait, is readable only by the new institution, and can be cancelled', async () => {
    const { height } = await ask();
    const askedMs = (await pia.chain.block(height)).header.time;
    expect((await viewOf()).pendingMove).toMatchObject({ name: 'institution 2', askedMs, isDue: false });
    const id = toHex(pia.keys.id);
    const { coming, leaving } = await administratorCalls['administrator.listPendingMoves'](south);
    expect(coming).toMatchObject([{ id, name: 'SØRENSEN, Pia', institution: 'institution 0', isDue: false }]);
    expect(leaving).toEqual([]);
    expect((await administratorCalls['administrator.countPeopleTasks'](south)).moves).toEqual({
      due: 0,
      later: 1,
    });
    expect(await administratorCalls['administrator.getMove'](south, { id })).toMatchObject({
      profile: PROFILE,
      destination: 'institution 2',
      isStopped: false,
    });
    const seen = await administratorCalls['administrator.listPendingMoves'](north);
    expect(seen).toMatchObject({ coming: [], leaving: [{ id, institution: 'institution 2' }] });
    expect(await failureCode(administratorCalls['administrator.getMove'](north, { id }))).toBe('not-found');
    expect(
      await failureCode(administratorCalls['administrator.acceptMove'](south, { id, identifiers: [] })),
    ).toBe('window-open');
    await patientCalls['patient.cancelMove'](her);
    expect((await viewOf()).pendingMove).toBeNull();
    expect((await administratorCalls['administrator.listPendingMoves'](south)).coming).toEqual([]);
    expect(await failureCode(patientCalls['patient.cancelMove'](her))).toBe('move-unknown');
  });

  it("adds the patient to the new institution's list, where her identity can then be found", async () => {
    await ask();
    network.timeMs += MOVE_WINDOW_MS;
    const id = toHex(pia.keys.id);
    const found = await administratorCalls['administrator.findIdentityMatches'](south, { id, ...IDENTITY });
    expect(found).toMatchObject({ matches: [], unchecked: [] });
    expect(found.identifiers.length).toBeGreaterThan(0);
    const { identifiers } = found;
    await administratorCalls['administrator.acceptMove'](south, { id, identifiers });
    expect((await viewOf()).home.name).toBe('institution 2');
    const { people } = await administratorCalls['administrator.listPeople'](south, { role: '', limit: 50 });
    expect(people.map((one) => one.id)).toContain(id);
    expect((await administratorCalls['administrator.listPendingMoves'](south)).coming).toEqual([]);

    const again = network.client(network.person('pia once more'), { node: 2 });
    await again.people.register({ role: 'patient', home: network.nodes[2]!.id, profile: PROFILE });
    const other = { id: toHex(again.keys.id), ...IDENTITY };
    const { matches } = await administratorCalls['administrator.findIdentityMatches'](south, other);
    expect(matches).toEqual([{ id, institution: 'institution 2' }]);
  });

  it("a suspended patient's move is blocked, and no administrator is offered the option to accept it", async () => {
    await ask();
    network.timeMs += MOVE_WINDOW_MS;
    const id = toHex(pia.keys.id);
    await administratorCalls['administrator.voteOnAccount'](north, { id, decision: 'suspend', reason: '' });
    expect(await administratorCalls['administrator.getMove'](south, { id })).toMatchObject({
      isStopped: true,
      isDue: true,
    });
    const [tasks, { leaving }] = [
      await administratorCalls['administrator.countPeopleTasks'](south),
      await administratorCalls['administrator.listPendingMoves'](north),
    ];
    expect([tasks.moves, leaving]).toMatchObject([{ due: 0, later: 1 }, [{ isStopped: true }]]);
    expect(
      await failureCode(administratorCalls['administrator.acceptMove'](south, { id, identifiers: [] })),
    ).toBe('person-not-active');
  });
});
