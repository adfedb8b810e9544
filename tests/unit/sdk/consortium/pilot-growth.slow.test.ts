import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import {
  readGrant,
  readLockedBoxes,
  readNetworkKeys,
  readRecoverySharing,
  type Get,
} from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { pendingGrowth } from '#node/monitoring/pilot.ts';
import { IDENTITY_SEARCHES_PER_DAY } from '#node/services';
import { finishCheck } from '../../../../dashboard/app/worker/administrator/untagged.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { failureCode, registerAndApprove } from '../support/clinic.ts';
import { textsOpenedBy } from '../support/coalition.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import { newestSerial } from '../support/generations.ts';
import { administratorOf, admitNextNode, FakeResharing } from '../support/membership-changes.ts';
import { createNetworkKey } from '../support/network-key.ts';
import { createTeam, DAY_MS, ERNA, wait } from '../support/region.ts';

const backend = await createNativeBackend();
const COPIED = { records: 2, short: 0, away: 0, lost: 0, secondsLeft: 0 };
const NAMES = { familyName: ERNA.family, givenNames: ERNA.given, birthDate: ERNA.birthDate };
const IDENTITY = { ...NAMES, number: { country: 'DE', value: 'A123456789' } };
const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });

describe('a pilot of two', () => {
  const network = new FakeNetwork(backend, 2);
  const get: Get = (key) => network.state.get(key);
  const resharing = new FakeResharing(network);
  const office = (node = 0) => administratorOf({ network }, node, 0);
  const written = new Map<string, string>();
  let gp: PhrClient, bob: PhrClient, maria: PhrClient;
  let patient: Uint8Array, grant: Uint8Array, card: string;

  async function write(text: string): Promise<void> {
    written.set(String((await gp.createResource(allergy(text), { patient })).header), text);
  }
  /** The entries that the card opens with this many members' shares of the pilot's network key. */
  const openedBy = (nodes: number) => textsOpenedBy({ network, patient, written }, { cards: [card], nodes });
  const pending = (copies = COPIED) =>
    pendingGrowth({
      get,
      height: network.height + 1,
      copies,
      resharer: resharing.of(network.nodes[0]!),
      identityLog: network.identity.logOf(network.nodes[0]!),
    });

  beforeAll(async () => {
    await createNetworkKey(network);
    for (const node of [0, 1]) await office(node).identities.ensureKey();
    gp = await registerAndApprove(network, 'gp', 'doctor');
    bob = await registerAndApprove(network, 'bob', 'doctor', 1);
    maria = await registerAndApprove(network, 'maria', 'patient');
    const team = await createTeam(network, 'Practice', 0, [
      gp,
      await registerAndApprove(network, 'nurse', 'staff'),
    ]);
    const { identifiers } = await gp.identities.check(gp.keys.id, IDENTITY);
    ({ patient, card } = await gp.cards.enrol({ profile: ERNA, team, emergency: true, identifiers }));
    await write('Latex');
    await maria.chart().create(allergy('Penicillin'));
    await maria.recoveries.deposit({ passphrase: null });
    const expiresAtMs = network.timeMs + 30 * DAY_MS;
    ({ grant } = await maria.chart().share({ delegate: bob.keys.id, categories: ['allergy'], expiresAtMs }));
  });

  it('opens nothing to one member, even with the card', async () => {
    expect(await openedBy(1)).toEqual([]);
    expect(await openedBy(2)).toEqual(['Latex']);
  });

  it('refunds the whole check of an enrolment, and asks for no second one', async () => {
    for (let i = 0; i < IDENTITY_SEARCHES_PER_DAY / 2; i++)
      expect((await gp.identities.find(IDENTITY)).limit).toBeUndefined();
    // Maria gave no date of birth.
    expect(await office().identities.untagged()).toEqual([maria.keys.id]);
  });

  it('has not grown until its key, shares, deposits and copies have followed the vote', async () => {
    await admitNextNode({ network });
    expect((await createNetworkKey(network)).number).toBe(1);
    expect(pending()).toEqual(['members']);
    await admitNextNode({ network });
    await createNetworkKey(network, network.nodes.slice(0, 3));
    expect(pending({ ...COPIED, short: 1 })).toEqual(['network-key', 'shares', 'copies', 'names']);
    await createNetworkKey(network);
    await resharing.settle();
    expect(pending()).toEqual(['names']);
    const dealt = [...readNetworkKeys(get), readGrant(get, grant), readRecoverySharing(get, maria.keys.id)];
    expect(dealt.map((one) => one?.threshold)).toEqual([3, 3, 3, 3]);
    expect((await bob.chart({ grant }).search()).entries).toHaveLength(1);
  });

  it('keeps later entries from the holders of its first key', async () => {
    wait(network, DAY_MS);
    await write('Peanut');
    const { boxes } = readLockedBoxes(get, patient, newestSerial(network, patient));
    expect(new Set(boxes.map(({ networkKey }) => networkKey))).toEqual(new Set([2]));
    expect(await openedBy(4)).toEqual(['Latex']);
    const chart = network.client(gp.keys).chart({ patient });
    expect((await chart.search({ type: 'AllergyIntolerance' })).entries).toHaveLength(2);
  });

  it('says that a search may miss its patients without the other founder, until they are checked again', async () => {
    const findWithoutFounder = async () => {
      network.identity.away = [1];
      return await gp.identities.find(NAMES).finally(() => (network.identity.away = []));
    };
    const check = () => finishCheck(benchWorkerContext(office(), 'administrator'), { id: toHex(patient) });
    // The newcomers cannot be witnesses before they have published their keys.
    await check();
    expect(await office().identities.untagged()).toEqual([maria.keys.id, patient]);
    for (const node of [2, 3]) await office(node).identities.ensureKey();
    const missed = await findWithoutFounder();
    expect(missed.matches).toEqual([]);
    expect(missed.unchecked).toContainEqual({ institution: network.nodes[0]!.id, code: 'witnesses-away' });

    await check();
    expect(pending()).toEqual([]);
    expect((await findWithoutFounder()).matches).toMatchObject([{ person: patient }]);
    const renamed = await gp.identities.find({ ...IDENTITY, familyName: 'Holm' });
    expect(renamed.matches).toMatchObject([{ person: patient, basis: 'number' }]);
  });
});

it.each([
  { rules: 5, newestKey: 1, removal: 'nothing thrown' },
  { rules: 6, newestKey: 2, removal: 'too-few-members' },
])(
  'a grown pilot of three renews its key and cannot shrink, from version 6: $rules',
  async ({ rules, newestKey, removal }) => {
    const network = new FakeNetwork(backend, 3, rules);
    await createNetworkKey(network);
    await admitNextNode({ network });
    expect((await createNetworkKey(network)).number).toBe(newestKey);
    const body = { institution: network.nodes[3]!.id, fromHeight: network.height + 12 };
    expect(await failureCode(administratorOf({ network }, 0, 0).consortium.remove(body))).toBe(removal);
  },
);
