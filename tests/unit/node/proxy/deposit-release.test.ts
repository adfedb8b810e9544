import { beforeEach, describe, expect, test } from 'vitest';
import { createSharing, emergencySecret, equalBytes } from '#crypto';
import {
  COUNTERSIGN_WINDOW_MS,
  hashTransaction,
  nodesOf,
  SEATS_MAX,
  readCare,
  STATE,
} from '#consensus/ledger';
import {
  decodeReleaseAnswer,
  encodeReleaseAnswer,
  encodeReleaseRequest,
  verifyReleaseAnswer,
  type ReleaseItem,
} from '#node/api';
import { decodeProxyReply } from '../../../../node/proxy/reencryption-proxy.ts';
import { backend, INSTITUTIONS, node, person, type InstitutionName } from '../../ledger/consortium.ts';
import { ProxyFixture } from './proxy-fixture.ts';

const signal = new AbortController().signal;

describe('a node asked to release its share', () => {
  let world: ProxyFixture;
  let emergency: Uint8Array;

  beforeEach(async () => {
    world = await ProxyFixture.create();
    deposit(3);
    const wire = world.chain.sign('bob', 'emergency.request', world.chain.emergency('maria'));
    world.chain.apply(wire);
    emergency = hashTransaction(wire);
    world.chain.must('east-admin-1', 'emergency.countersign', { emergency });
    world.nowMs = world.chain.timeMs;
  });

  function deposit(nonce: number, ground = 'emergency', keys = 'maria'): void {
    const { genesis } = world.chain;
    const sharing = createSharing(backend, {
      issuer: { ...person(keys), id: person('maria').id },
      patient: person('maria').id,
      secret: ground === 'emergency' ? emergencySecret(world.vitals) : { bytes: new Uint8Array(32) },
      threshold: 3,
      holders: nodesOf(genesis).map(({ id, index, sealKey }) => ({ id, index, seal: sealKey })),
      nonce: new Uint8Array(16).fill(nonce),
    });
    const wire = world.chain.signWith(keys, 'maria', `${ground}.share`, {
      patient: person('maria').id,
      nonce: sharing.nonce,
      threshold: 3,
      commitments: sharing.commitments,
      lock: sharing.lock,
      sealed: world.put(sharing.sealed),
      shares: nodesOf(genesis).map(({ id }) => ({
        node: id,
        box: world.put(sharing.boxes.find((one) => equalBytes(one.id, id))!.box),
      })),
    });
    expect(world.chain.apply(wire)).toBe('ok');
  }

  const itemOf = (name: string, slot = 0): ReleaseItem => ({ record: world.recordId(name), slot });

  async function ask(name: InstitutionName, items: ReleaseItem[], id = emergency) {
    const request = encodeReleaseRequest({ ground: 'emergency', id, items });
    const reply = decodeProxyReply(await world.proxy(name).answer(request, signal));
    return 'refused' in reply ? reply.refused : decodeReleaseAnswer(reply.answer);
  }

  test('signs its release for the person whom the ledger names, with the block that authorized it', async () => {
    const answer = await ask('south', [itemOf('vital')]);
    if (typeof answer === 'string') throw new Error(answer);
    expect(verifyReleaseAnswer(backend, answer, node('south').validator.publicKey)).toBe(true);
    expect(verifyReleaseAnswer(backend, answer, node('west').validator.publicKey)).toBe(false);
    expect(answer).toMatchObject({ ground: 'emergency', id: emergency, node: node('south').id });
    expect(answer.view.height).toBe(world.chain.height);
    expect(answer.height).toBe(world.chain.height);
  });

  test('can answer with the highest share index that the ledger assigns', async () => {
    const answer = await ask('south', []);
    if (typeof answer === 'string') throw new Error(answer);
    const bytes = encodeReleaseAnswer({ ...answer, index: SEATS_MAX }, () => answer.signature);
    expect(decodeReleaseAnswer(bytes).index).toBe(SEATS_MAX);
  });

  test('refuses an unknown emergency, an unknown or erased record, another patient’s record and an unknown slot', async () => {
    expect(await ask('north', [], new Uint8Array(32).fill(1))).toBe('emergency-unknown');
    expect(await ask('north', [itemOf('toms')])).toBe('other-patient');
    expect(await ask('north', [itemOf('nothing')])).toBe('record-unknown');
    expect(await ask('north', [itemOf('vital', 9)])).toBe('slot-unknown');
    world.chain.must('maria', 'record.erase', {
      patient: person('maria').id,
      records: [world.recordId('vital')],
    });
    expect(await ask('north', [itemOf('vital')])).toBe('record-unknown');
  });

  test('refuses an emergency that nobody countersigned, before and after it lapses', async () => {
    const waiting = world.chain.must('carol', 'emergency.request', world.chain.emergency('maria'));
    expect(await ask('north', [], waiting)).toBe('not-countersigned');
    world.chain.timeMs += COUNTERSIGN_WINDOW_MS;
    expect(await ask('north', [], waiting)).toBe('not-countersigned');
  });

  test('names the end of an emergency, rather than a later opt-out, as its reason', async () => {
    world.chain.must('maria', 'emergency.end', { emergency });
    world.chain.must('maria', 'emergency.unshare', { patient: person('maria').id });
    expect(await ask('north', [])).toBe('emergency-over');
  });

  test.each(INSTITUTIONS)(
    '%s releases nothing if its view of the chain is stale or becomes stale',
    async (name) => {
      world.onFetch = () => void (world.fresh = false);
      expect(await ask(name, [itemOf('vital')])).toBe('stale-view');
      expect(world.fetched.length).toBeGreaterThan(0);
      world.fetched.length = 0;
      expect(await ask(name, [])).toBe('stale-view');
      expect(world.fetched).toEqual([]);
    },
  );

  test('fetches nothing once the ledger has forked, or if its view lapses just after it was confirmed', async () => {
    world.forked = true;
    expect(await ask('north', [])).toBe('ledger-forked');
    world.forked = false;
    let asked = 0;
    world.confirmView(() => (asked += 1) === 1);
    expect(await ask('north', [])).toBe('stale-view');
    expect(world.fetched).toEqual([]);
  });

  test.each([
    ['a fork', 'ledger-forked', () => (world.forked = true)],
    [
      'the patient’s suspension under version 1',
      'emergency-over',
      () => world.chain.must('north-admin-1', 'person.suspend', { person: person('maria').id, reason: null }),
    ],
    [
      'the end of the emergency',
      'emergency-over',
      () => world.chain.must('maria', 'emergency.end', { emergency }),
    ],
    [
      'an opt-out',
      'sharing-off',
      () => world.chain.must('maria', 'emergency.unshare', { patient: person('maria').id }),
    ],
    ['the emergency’s expiry', 'emergency-over', () => (world.chain.timeMs += 3_600_000)],
    [
      'the departure of the doctor’s institution',
      'delegate-not-active',
      () => world.chain.patch(STATE.person, [person('bob').id], { home: node('former').id }),
    ],
    ['a replacement deposit', 'sharing-off', () => deposit(4)],
    [
      'the doctor’s suspension',
      'delegate-not-active',
      () => world.chain.must('east-admin-2', 'person.suspend', { person: person('bob').id, reason: null }),
    ],
  ])('respects %s that is committed while the node is fetching data', async (_what, code, commit) => {
    let done = false;
    world.onFetch = () => {
      if (!done) commit();
      done = true;
    };
    expect(await ask('west', [itemOf('vital')])).toBe(code);
    expect(done).toBe(true);
  });

  test('from version 5, refuses a record whose closure under earlier rules left its deposit', async () => {
    const { chain } = world;
    const { id } = person('maria');
    chain.patch(STATE.care, [id], {
      ...readCare(chain.get, id),
      closure: { reason: 'death', survivor: null },
    });
    expect(await ask('north', [])).toMatchObject({ id: emergency });
    const fromHeight = chain.height + 20;
    chain.agree(chain.must('north-admin-1', 'rules.propose', { version: 5, fromHeight }), ...INSTITUTIONS);
    chain.advance(fromHeight);
    expect(await ask('north', [])).toBe('emergency-over');
  });

  test('refuses a recovery whose deposit is replaced while the node is fetching data', async () => {
    deposit(5, 'recovery');
    world.chain.recover('maria', 'new keys');
    const request = encodeReleaseRequest({ ground: 'recovery', id: person('maria').id, items: [] });
    const release = async (name: string) => decodeProxyReply(await world.proxy(name).answer(request, signal));
    expect(await release('east')).toHaveProperty('answer');
    let nonce = 6;
    world.onFetch = () => deposit(nonce++, 'recovery', 'new keys');
    expect(await release('north')).toEqual({ refused: 'sharing-off' });
  });

  test.each([
    [
      'is followed by another',
      'north-admin-1',
      'recovery.start',
      () => ({ person: person('maria').id, ...world.chain.keyChange('maria', 'other keys') }),
    ],
    [
      'is followed by a suspension',
      'north-admin-1',
      'person.suspend',
      () => ({ person: person('maria').id, reason: null }),
    ],
    [
      'installed keys that were replaced since',
      'maria',
      'person.rotate-keys',
      () => world.chain.keyChange('maria', 'other keys'),
    ],
    ['has had its deposit withdrawn', 'maria', 'recovery.unshare', () => ({})],
  ])('refuses a recovery that %s', async (_case, sender, kind, bodyOf) => {
    const { chain } = world;
    deposit(5, 'recovery');
    chain.recover('maria', 'new keys');
    const request = encodeReleaseRequest({ ground: 'recovery', id: person('maria').id, items: [] });
    const release = async () => decodeProxyReply(await world.proxy('east').answer(request, signal));
    expect(await release()).toHaveProperty('answer');
    expect(
      chain.apply(chain.signWith(sender === 'maria' ? 'new keys' : sender, sender, kind, bodyOf())),
    ).toBe('ok');
    expect(await release()).toEqual({ refused: 'not-recoverable' });
  });

  test('refuses a box that was sealed to another node, and malformed requests', async () => {
    const asked = encodeReleaseRequest({ ground: 'emergency', id: emergency, items: [] });
    const [cid] = [...world.blocks.keys()].slice(-1);
    const foreign = world.blocks.get([...world.blocks.keys()].at(-2)!)!;
    world.blocks.set(cid!, foreign);
    const last = nodesOf(world.chain.genesis).at(-1)!.id;
    const name = INSTITUTIONS.find((one) => equalBytes(node(one).id, last))!;
    expect(decodeProxyReply(await world.proxy(name).answer(asked, signal))).toEqual({
      refused: 'share-invalid',
    });
    const rubbish = await world.proxy('north').answer(asked.slice(0, -1), signal);
    expect(decodeProxyReply(rubbish)).toEqual({ refused: 'malformed' });
    const ofRecovery = encodeReleaseRequest({ ground: 'recovery', id: person('maria').id, items: [] });
    expect(decodeProxyReply(await world.proxy('north').answer(ofRecovery, signal))).toEqual({
      refused: 'not-recoverable',
    });
  });
});
