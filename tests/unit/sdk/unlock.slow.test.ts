import { ml_kem768_x25519 as xWing } from '@noble/post-quantum/hybrid.js';
import { describe, expect, test, vi } from 'vitest';
import {
  concatBytes,
  DOMAIN,
  equalBytes,
  hashToScalar,
  kdf,
  linkOf,
  openUnlockAnswer,
  sealUnlockAnswer,
  toHex,
  type OpenedUnlockAnswer,
} from '#crypto';
import {
  EMERGENCY_READER,
  KEY_REQUEST_LIFETIME_MS,
  readCount,
  readInstitution,
  readNetworkKey,
  STATE,
  unlockContextOf,
  type KeyRequest,
} from '#consensus/ledger';
import { Connection } from '../../../client/sdk/network/connection.ts';
import { unlock } from '../../../client/sdk/keys/threshold/unlock.ts';
import { ReencryptionProxy, type ReencryptionProxyInit } from '../../../node/proxy/reencryption-proxy.ts';
import { encodeUnlockQuery, Unlocker } from '../../../node/proxy/unlocker.ts';
import { collectKeyAnswers } from '../../../node/services/conversion-collector.ts';
import { backend, id32 } from '../ledger/consortium.ts';
import { failureCode, registerAndApprove } from './support/clinic.ts';
import { FakeNetwork } from './support/fake-network.ts';
import { administratorOf, admitFifthNode, fifthNode } from './support/membership-changes.ts';
import { createNetworkKey } from './support/network-key.ts';
import { createTeam, DAY_MS, ERNA } from './support/region.ts';

const { group } = backend;
const { signal } = new AbortController();

/** A doctor's request for a team's box and three boxes of the emergency service, written straight into the state. */
async function createScene(size = 4) {
  const network = new FakeNetwork(backend, size);
  const get = (key: Uint8Array) => network.state.get(key);
  const { publicKey, seal } = await createNetworkKey(network);
  const alice = await registerAndApprove(network, 'alice', 'doctor');
  const { keys } = alice;
  // Nodes check the doctor's rights when they answer, so she needs a team's care period and an open
  // emergency.
  const team = await createTeam(network, 'Ward', 0, [
    alice,
    await registerAndApprove(network, 'bob', 'doctor'),
  ]);
  const { patient } = await alice.cards.enrol({ profile: ERNA, team, emergency: true });
  const { hash: emergency } = await alice.submit('emergency.request', {
    patient,
    reason: 'ETREAT',
    text: null,
    textCommitment: new Uint8Array(32),
    lifetimeMs: DAY_MS,
  });
  await administratorOf({ network }, 0, 0).submit('emergency.countersign', { emergency });
  network.requests.length = 0;
  const boxes = [0, 1, 2, 3].map((i) => {
    const label = id32(`label ${i}`);
    const r = hashToScalar(DOMAIN.devnet, label);
    const { cipherText, sharedSecret } = xWing.encapsulate(seal, concatBytes(label, r));
    const bytes = concatBytes(new Uint8Array(40 + 16), cipherText, label);
    const box = linkOf('raw', bytes);
    network.blocks.set(box.toString(), bytes);
    const w = i === 0 ? [] : [kdf(DOMAIN.lockInner, sharedSecret, [label, cipherText], 32)];
    const reader = i === 0 ? team : EMERGENCY_READER;
    const item = {
      patient,
      serial: 0,
      reader,
      scope: i === 0 ? 'full' : 'summary',
      label,
      box,
      E: group.multiplyBase(r),
    } as const;
    return { item, secret: concatBytes(group.multiply(r, publicKey), ...w) };
  });
  const request: KeyRequest = {
    id: id32('request'),
    requester: keys.id,
    requesterKey: keys.sign.publicKey,
    height: network.height + 1,
    timeMs: network.timeMs,
    networkKey: 1,
    items: boxes.map(({ item }) => item),
  };
  const store = (entry: KeyRequest) => {
    network.state = network.state.with([[STATE.keyRequest.key(entry.id), STATE.keyRequest.encode(entry)]]);
    network.commit([]);
  };
  store(request);
  const open = (item: number, point: Uint8Array, w: Uint8Array = new Uint8Array()) =>
    equalBytes(concatBytes(point, w), boxes[item]!.secret) ? point : undefined;
  return {
    network,
    request,
    store,
    /** Returns which items can be opened. */
    run: async (fetch = network.fetchOf()) => {
      const connection = new Connection({
        baseUrl: 'http://node.test',
        genesis: network.genesisBytes,
        nodeId: toHex(network.nodes[0]!.id),
        backend,
        keys,
        fetch,
        clock: { now: () => network.timeMs },
      });
      return (await unlock(connection, request.id, open, {})).map((secret) => secret !== undefined);
    },
    lie: (liar: number, change: (answer: OpenedUnlockAnswer) => Partial<OpenedUnlockAnswer>) => {
      network.tampering.answer = (bytes, node) => {
        if (node !== network.nodes[liar]) return bytes;
        const context = unlockContextOf(network.chainId, request, readNetworkKey(get, 1)!);
        const honest = openUnlockAnswer(
          backend,
          context,
          readInstitution(get, node.id)!,
          keys.seal,
          bytes.subarray(32),
        )!;
        return concatBytes(
          node.id,
          sealUnlockAnswer(
            backend,
            context,
            { ...honest, ...change(honest) },
            { id: node.id, ...node.validator },
            keys.seal.publicKey,
          ),
        );
      };
    },
    evidence: () => network.nodes.map(({ id }) => readCount(get, 'evidence-of', id)),
    rounds: () => network.requests.filter(({ path }) => path === '/key-answers').length,
  };
}

const ALL = [true, true, true, true];

/** Two errors that would cancel out in an unweighted sum. */
const swapPoints = ({ answer }: OpenedUnlockAnswer) => ({
  answer: concatBytes(
    answer.subarray(0, 64),
    answer.subarray(96, 128),
    answer.subarray(64, 96),
    answer.subarray(128),
  ),
});

describe('a client that unlocks key boxes', () => {
  test('needs one round when any one node is down, and fails if two are down', async () => {
    const { network, run, rounds } = await createScene();
    for (const dead of network.nodes) {
      network.tampering.isLate = (node) => node === dead;
      expect(await run()).toEqual(ALL);
    }
    expect(rounds()).toBe(4);
    network.tampering.isLate = (node) => network.nodes.indexOf(node) < 2;
    expect(await failureCode(run())).toBe('not-enough-conversions');
  });

  test('skips and reports a lying node while another is down, and never blames the box for a false answer', async () => {
    const { network, run, lie, evidence } = await createScene(5);
    network.tampering.isLate = (node) => node === network.nodes[2];
    lie(0, swapPoints);
    expect(await run()).toEqual(ALL);
    lie(1, ({ answer }) => ({ answer: answer.map(() => 255) }));
    expect(await run()).toEqual(ALL);
    expect(evidence()).toEqual([1, 1, 0, 0, 0]);
    network.tampering.isLate = (node) => network.nodes.indexOf(node) > 2;
    expect(await failureCode(run())).toBe('not-enough-conversions');
  });

  test('tolerates false or withheld inner keys, and an answer that cannot be decrypted', async () => {
    const { network, run, lie } = await createScene();
    for (const liar of [0, 1, 2]) {
      lie(liar, () => ({ innerKeys: [id32('w'), id32('w'), null, null] }));
      expect(await run()).toEqual(ALL);
    }
    network.tampering.answer = (bytes, node) => (node === network.nodes[0] ? bytes.subarray(0, 99) : bytes);
    expect(await run()).toEqual(ALL);
  });

  test('opens the other items when a box is missing or malformed', async () => {
    const { network, request, run, evidence, rounds } = await createScene();
    network.blocks.delete(request.items[1]!.box.toString());
    for (const length of [5, 1208]) {
      network.blocks.set(request.items[2]!.box.toString(), new Uint8Array(length));
      expect(await run()).toEqual([true, false, false, true]);
    }
    expect([evidence(), rounds()]).toEqual([[0, 0, 0, 0], 2]);
  });

  test('asks the new holders when the key is re-shared meanwhile', async () => {
    const scene = await createScene();
    const { network } = scene;
    await admitFifthNode(scene, fifthNode(scene));
    network.tampering.isLate = (node) => network.nodes.indexOf(node) < 2;
    const opened = await scene.run(async (input, init) => {
      if ((input as string).endsWith('/key-answers')) await createNetworkKey(network);
      return await network.fetchOf()(input, init);
    });
    expect(opened).toEqual(ALL);
  });
});

describe('a node that is asked to unlock', () => {
  /** Creates a proxy's dependencies with a fake clock, whose timers fire immediately and advance the time. */
  function nodeOf(network: FakeNetwork, change: Partial<ReencryptionProxyInit> = {}): ReencryptionProxyInit {
    let nowMs = 0;
    const setTimeout = (run: () => void, ms: number) => {
      const timer = setImmediate(() => {
        nowMs += ms;
        run();
      });
      return () => clearImmediate(timer);
    };
    return {
      backend,
      chainId: network.chainId,
      keys: network.nodes[0]!,
      head: () => network.view(),
      fresh: () => true,
      clock: { now: () => nowMs, setTimeout },
      accessWindowHeights: 32,
      fetchBlock: async (cid) => network.blocks.get(cid.toString())!,
      ...change,
    };
  }

  test('refuses an unknown or expired request, the wrong keys, a stale view of the chain, and a requester suspended meanwhile', async () => {
    const { network, request, store } = await createScene();
    const ask = (change = {}, query = request) => new Unlocker(nodeOf(network, change)).answer(query, signal);
    await expect(ask({}, { ...request, id: id32('other') })).rejects.toThrow('access-unknown');
    await expect(ask({ fresh: () => false })).rejects.toThrow('stale-view');
    for (const change of [
      { timeMs: network.timeMs - KEY_REQUEST_LIFETIME_MS },
      { requesterKey: id32('former') },
    ]) {
      store({ ...request, ...change });
      await expect(ask()).rejects.toThrow('not-unlockable');
    }
    store(request);
    await expect(ask()).resolves.toBeDefined();
    let suspension: Promise<unknown> | undefined;
    const fetchBlock = async () => {
      await (suspension ??= administratorOf({ network }, 0, 0).submit('person.suspend', {
        person: request.requester,
        reason: null,
      }));
      return new Uint8Array();
    };
    await expect(ask({ fetchBlock })).rejects.toThrow('not-unlockable');
    const proxy = new ReencryptionProxy(nodeOf(network, {}));
    await proxy.answer(encodeUnlockQuery(request), signal);
    expect(proxy.refusals({ id: request.items[0]!.patient, role: 'patient' })).toMatchObject([
      { code: 'not-unlockable', about: { delegate: request.requester } },
    ]);
    const faulty = new ReencryptionProxy(nodeOf(network, { isForked: () => true }));
    await faulty.answer(encodeUnlockQuery(request), signal);
    expect(faulty.refusals({ id: request.items[0]!.patient, role: 'patient' })).toEqual([]);
  });

  test('collects three answers although one holder is down, one is a block behind and a box never arrives', async () => {
    const { network, request: earlier, store } = await createScene();
    const before = network.view();
    const request = { ...earlier, id: id32('later'), height: network.height + 1 };
    store(request);
    const changes: Partial<ReencryptionProxyInit>[] = [
      {},
      { head: vi.fn<() => typeof before>(() => network.view()).mockReturnValueOnce(before) },
      {
        fetchBlock: (_, until) => new Promise((_resolve, reject) => until.addEventListener('abort', reject)),
      },
    ];
    const proxies = changes.map(
      (change, i) => new ReencryptionProxy(nodeOf(network, { keys: network.nodes[i]!, ...change })),
    );
    const collector = {
      nodeId: network.nodes[0]!.id,
      proxy: proxies[0]!,
      state: () => network.state,
      request: (node: Uint8Array, _: string, bytes: Uint8Array) =>
        proxies[network.nodes.findIndex(({ id }) => equalBytes(id, node))]?.answer(bytes, signal) ??
        new Promise<never>(() => undefined),
      ...nodeOf(network).clock,
    };
    const collect = (requester: Uint8Array) =>
      collectKeyAnswers(collector, { request: request.id, requester, without: [] }, signal);
    expect((await collect(request.requester)).answers).toHaveLength(3);
    await expect(collect(id32('stranger'))).rejects.toMatchObject({ code: 'not-found' });
  });
});
