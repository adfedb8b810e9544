import { describe, expect, test } from 'vitest';
import { emergencyServiceKeys, joinCommitments, toHex, type NodeKeys } from '#crypto';
import {
  epochAt,
  NODE_UPDATE_WINDOW_MS,
  readInstitution,
  readNetworkKey,
  readNetworkKeys,
  signNodeKeyChange,
  STATE,
  type Bodies,
} from '#consensus/ledger';
import { diagnoseNetworkKey } from '../../../../cli/commands/doctor/network-key.ts';
import { interpolateShares, lagrangeAtZero } from '../../../../crypto/grant/polynomial.ts';
import { invertScalar } from '../../../../crypto/scalar.ts';
import { networkKeyStatus } from '../../../../node/monitoring/network-key-status.ts';
import { NetworkKeyShares } from '../../../../node/proxy/network-key-shares.ts';
import { cancelHighestTerm } from '../cancelling-deal.ts';
import { backend, Consortium, genesisOf, id32, INSTITUTIONS, link, node, person } from '../consortium.ts';
import { dealerOf, runDealers, settleNetworkKey, signAsNode, unlockEvidence } from '../network-key.ts';

const THREE = ['north', 'east', 'south'];
const FIVE = [...INSTITUTIONS, 'fifth'];
const { generator } = backend.group;

const newChain = (names: readonly string[] = INSTITUTIONS, rules = 4) =>
  new Consortium(genesisOf('test', rules, names));
const keyOf = (chain: Consortium, number = 1) => readNetworkKey(chain.get, number)!;
const nextOf = (chain: Consortium, name: string) =>
  dealerOf(chain, node(name)).next(chain.get, chain.height + 1)!;
const dealOf = (chain: Consortium, name: string) => nextOf(chain, name).body as Bodies['key.deal'];
const send = (
  chain: Consortium,
  name: string,
  step: Parameters<typeof signAsNode>[2] = nextOf(chain, name),
) => chain.apply(signAsNode(chain, node(name), step));
const shareOf = (chain: Consortium, keys: NodeKeys, number = 1) =>
  new NetworkKeyShares({ backend, keys }).of(chain.get, keyOf(chain, number));
const publicKeyFrom = (shares: ReturnType<typeof shareOf>[]) =>
  backend.group.multiplyBase(interpolateShares(shares.map((share) => share!)));

const settled = new Map<readonly string[], Consortium>();
function withKey(names: readonly string[] = INSTITUTIONS): Consortium {
  if (!settled.has(names)) settleNetworkKey(settled.set(names, newChain(names)).get(names)!);
  return settled.get(names)!.fork();
}

function expectUsable(chain: Consortium, names: string[], number = 1): void {
  const shares = names.map((name) => shareOf(chain, node(name), number));
  expect(publicKeyFrom(shares)).toEqual(keyOf(chain, number).publicKey);
  expect(emergencyServiceKeys(shares[0]!.seed).publicKey).toEqual(keyOf(chain, number).seal);
}

function join(chain: Consortium, name: string, voters: readonly string[]): void {
  const fromHeight = chain.height + 20;
  chain.agree(
    chain.must(`${voters[0]}-admin-1`, 'membership.admit', chain.application(name, fromHeight)),
    ...voters,
  );
  chain.advance(fromHeight);
}

function decideRemoval(chain: Consortium, name: string, voters: readonly string[]): number {
  const { number: epoch } = epochAt(chain.get, chain.height + 1);
  if (epoch > 0) for (const voter of voters) send(chain, voter, { kind: 'reshare.finish', body: { epoch } });
  const body = { institution: node(name).id, fromHeight: chain.height + 50 };
  chain.agree(chain.must(`${voters[0]}-admin-1`, 'membership.remove', body), ...voters);
  return body.fromHeight;
}
const remove = (chain: Consortium, name: string, voters: readonly string[]) =>
  chain.advance(decideRemoval(chain, name, voters));

function diagnosis(chain: Consortium): string {
  const validators = FIVE.map((name) => ({
    id: toHex(node(name).id),
    name,
    self: false,
    connected: true,
    height: 0,
  }));
  const networkKey = networkKeyStatus(chain.get, chain.height + 1);
  return diagnoseNetworkKey({ networkKey, validators })
    .map(({ state, text }) => `${state}: ${text}`)
    .join();
}

describe('creating a network key', () => {
  test('any three of four members can use the network key and two cannot, even if every node restarts after every step', () => {
    const chain = newChain();
    for (const name of [...INSTITUTIONS, ...INSTITUTIONS]) expect(send(chain, name)).toBe('ok');
    for (const absent of INSTITUTIONS)
      expectUsable(
        chain,
        INSTITUTIONS.filter((name) => name !== absent),
      );
    expect(publicKeyFrom(['north', 'east'].map((name) => shareOf(chain, node(name))))).not.toEqual(
      keyOf(chain).publicKey,
    );
    expect(nextOf(chain, 'north')).toBeUndefined();
    expect(STATE.keyDeal.read(chain.get, keyOf(chain).deals[0]!)).toBeUndefined();
    expect(diagnosis(chain)).toMatch(/^ok/);
  });

  test('requires rules version 4 and at least two members', () => {
    for (const chain of [newChain(INSTITUTIONS, 3), newChain(['north'])])
      expect([nextOf(chain, 'north'), diagnosis(chain)]).toEqual([undefined, '']);
    expect(keyOf(withKey(['north', 'east'])).threshold).toBe(2);
  });

  test('the last dealer cannot choose the key, or copy a deal', () => {
    const chain = newChain();
    const deals = THREE.map((name) => dealOf(chain, name));
    for (const i of [0, 1]) expect(send(chain, THREE[i]!, { kind: 'key.deal', body: deals[i]! })).toBe('ok');
    const indices = THREE.map((name) => readInstitution(chain.get, node(name).id)!.index);
    const { numerators, denominator } = lagrangeAtZero(indices);
    const inverse = invertScalar(numerators[2]!);
    const constant = backend.group.sum([
      { coefficient: denominator * inverse, point: generator },
      ...[0, 1].map((i) => ({ coefficient: -numerators[i]! * inverse, point: deals[i]!.commitments[0]! })),
    ]);
    const rogue = { ...deals[2]!, commitments: deals[2]!.commitments.with(0, constant) };
    // If the ledger accepted this deal, the network's secret key would be 1.
    const subs = deals
      .with(2, rogue)
      .map(({ commitments }, i) => ({ from: indices[i]!, commitments: [commitments] }));
    expect(joinCommitments(backend, subs)[0]![0]).toEqual(generator);
    for (const body of [rogue, { ...rogue, newKey: null }, deals[0]!])
      expect(send(chain, 'south', { kind: 'key.deal', body })).toBe('commitments-wrong');
  });

  test('refuses deals and confirmations that are repeated, not due or incomplete', () => {
    const chain = newChain();
    const body = dealOf(chain, 'north');
    const deal = (change: object) => send(chain, 'north', { kind: 'key.deal', body: { ...body, ...change } });
    expect([{ number: 2 }, { epoch: 1 }, { boxes: body.boxes.slice(1) }, {}, {}].map(deal)).toEqual([
      'reshare-not-due',
      'reshare-not-due',
      'shares-wrong',
      'ok',
      'already-decided-by-sender',
    ]);
    for (const name of ['east', 'south']) send(chain, name);
    const good = nextOf(chain, 'north').body as Bodies['key.confirm'];
    const confirm = (change: object) =>
      send(chain, 'north', { kind: 'key.confirm', body: { ...good, ...change } });
    expect(
      [{ deals: good.deals.toReversed() }, { deals: good.deals.slice(1) }, { newKey: null }, {}, {}].map(
        confirm,
      ),
    ).toEqual(['reshare-unknown', 'threshold-wrong', 'malformed', 'ok', 'already-decided-by-sender']);
  });

  test('refuses a confirmation of deals that nobody made, before and after the key is ready', () => {
    const body = { number: 1, epoch: 0, deals: [id32('no deal')], newKey: null };
    for (const chain of [newChain(), withKey()])
      expect(send(chain, 'north', { kind: 'key.confirm', body })).toBe('reshare-unknown');
  });

  test('refuses a correctly proven deal with a lower threshold', () => {
    const chain = newChain();
    const pilot = newChain(['north', 'east']);
    const { body } = dealerOf(chain, node('north')).next(pilot.get, 1)!;
    const { boxes } = dealOf(chain, 'north');
    expect(send(chain, 'north', { kind: 'key.deal', body: { ...body, boxes } })).toBe('commitments-wrong');
  });

  test('a re-sharing cannot bring a new key, and a new member cannot confirm the earlier shares', () => {
    const chain = withKey();
    join(chain, 'fifth', THREE);
    const deal = { ...dealOf(chain, 'north'), newKey: dealOf(newChain(), 'north').newKey };
    expect(send(chain, 'north', { kind: 'key.deal', body: deal })).toBe('commitments-wrong');
    const body = { number: 1, epoch: 0, deals: keyOf(chain).deals, newKey: null };
    expect(send(chain, 'fifth', { kind: 'key.confirm', body })).toBe('not-a-holder');
  });

  test('a re-sharing does not settle on deals whose highest terms cancel', () => {
    const chain = withKey();
    join(chain, 'fifth', THREE);
    const honest = THREE.map((name) => dealOf(chain, name));
    const commitments = cancelHighestTerm(
      chain,
      THREE,
      honest.map((deal) => deal.commitments),
    );
    for (const [i, body] of honest.with(2, { ...honest[2]!, commitments }).entries())
      expect(send(chain, THREE[i]!, { kind: 'key.deal', body })).toBe('ok');
    const body = { number: 1, epoch: 1, deals: STATE.keyDealing.read(chain.get, 1)!.deals, newKey: null };
    const answers = FIVE.map((name) => send(chain, name, { kind: 'key.confirm', body }));
    expect(answers).toEqual(['ok', 'ok', 'ok', 'commitments-wrong', 'commitments-wrong']);
    expectUsable(chain, THREE);
  });

  test('a late member can accuse dealers only once', () => {
    const chain = newChain(FIVE);
    settleNetworkKey(chain, INSTITUTIONS);
    const body = { number: 1, epoch: 0, deals: keyOf(chain).deals.slice(1), newKey: null };
    expect(send(chain, 'fifth', { kind: 'key.confirm', body })).toBe('ok');
    expect(send(chain, 'fifth', { kind: 'key.confirm', body })).toBe('already-decided-by-sender');
  });

  test('the last member to confirm cannot substitute its own emergency key', () => {
    const chain = newChain();
    send(chain, 'west');
    settleNetworkKey(chain, THREE);
    const body = nextOf(chain, 'west').body as Bodies['key.confirm'];
    const newKey = { ...body.newKey!, seal: node('west').seal.publicKey };
    expect(send(chain, 'west', { kind: 'key.confirm', body: { ...body, newKey } })).toBe('ok');
    expect(keyOf(chain)).toBeUndefined();
  });

  test('three honest holders remain if a member deals an invalid share, confirms and then withholds its own share', () => {
    const chain = newChain();
    const body = dealOf(chain, 'west');
    const victim = epochAt(chain.get, 1).members.findIndex(({ id }) => toHex(id) === toHex(node('south').id));
    send(chain, 'west', {
      kind: 'key.deal',
      body: { ...body, boxes: body.boxes.with(victim, body.boxes[victim]!.toReversed()) },
    });
    // A quorum has confirmed, but only two of those members are honest and would answer, so the key is not
    // ready yet.
    expect(settleNetworkKey(chain, ['north', 'east', 'west'])).toBeUndefined();
    settleNetworkKey(chain);
    expectUsable(chain, THREE);
  });
});

describe('the network key with one member down', () => {
  test('creation of the first key waits for the offline member, and the operators are notified', () => {
    const chain = newChain();
    expect(settleNetworkKey(chain, THREE)).toBeUndefined();
    expect(diagnosis(chain)).toMatch(/^failed: there is no network key.*waiting for west\)/);
    expect(settleNetworkKey(chain).number).toBe(1);
  });

  test('a fifth member can replace the offline member immediately, and no other member can be removed first', () => {
    const chain = withKey();
    const alive = [...THREE, 'fifth'];
    join(chain, 'fifth', THREE);
    expect(() => remove(chain.fork(), 'west', alive)).toThrow('holders-too-few');
    const wrongShare = { kind: 'key.deal', body: dealOf(chain, 'east') } as const;
    expect(['north', 'fifth'].map((name) => send(chain, name, wrongShare))).toEqual([
      'commitments-wrong',
      'not-a-holder',
    ]);
    expect(settleNetworkKey(chain, alive).number).toBe(1);
    expect(() => remove(chain.fork(), 'north', alive)).toThrow('holders-too-few');
    expect(diagnosis(chain)).toMatch(/^failed: not every member.*waiting for west\)/);

    const revived = chain.fork();
    expect(send(revived, 'west')).toBe('ok');
    remove(revived, 'north', alive);

    remove(chain, 'west', alive);
    expect(settleNetworkKey(chain).number).toBe(2);
    for (const number of [1, 2]) expectUsable(chain, alive.slice(1), number);
    expect(keyOf(chain).publicKey).toEqual(keyOf(withKey()).publicKey);
  });

  test('the earlier holders keep serving when another of five members leaves and the re-sharing stalls', () => {
    const chain = withKey(FIVE);
    remove(chain, 'fifth', [...THREE, 'fifth']);
    expect(settleNetworkKey(chain, THREE).number).toBe(1);
    expectUsable(chain, THREE);
    expect(diagnosis(chain)).toMatch(/^failed: the network key has not been shared.*waiting for west\)/);
    join(chain, 'sixth', THREE);
    expect(settleNetworkKey(chain, [...THREE, 'sixth']).number).toBe(2);
    expectUsable(chain, ['north', 'east', 'sixth']);
  });

  test('a member that is about to leave cannot confirm in place of the offline member', () => {
    const chain = newChain(FIVE);
    decideRemoval(chain, 'fifth', INSTITUTIONS);
    expect(settleNetworkKey(chain, [...THREE, 'fifth'])).toBeUndefined();
    expect(settleNetworkKey(chain).number).toBe(1);
  });
});

describe.each([[['fifth']], [['fifth', 'sixth']]])('a dealer who leaves %j without a share', (victims) => {
  const honest = [...THREE, ...victims];

  test('the dealer must be removed before any other member can be, after which the cheated members receive their shares', () => {
    const chain = newChain([...INSTITUTIONS, ...victims]);
    const body = dealOf(chain, 'west');
    const boxes = epochAt(chain.get, 1).members.map(({ id }, i) =>
      victims.some((name) => toHex(node(name).id) === toHex(id))
        ? body.boxes[i]!.toReversed()
        : body.boxes[i]!,
    );
    send(chain, 'west', { kind: 'key.deal', body: { ...body, boxes } });
    settleNetworkKey(chain, INSTITUTIONS);
    expect(shareOf(chain, node('fifth'))).toBeUndefined();
    // A complaint from a member that holds a share is refused: it would not prove that one of the f faulty
    // members is outside the remaining holders.
    const complaint = { number: 1, epoch: 0, deals: keyOf(chain).deals.slice(1), newKey: null };
    expect(send(chain, 'north', { kind: 'key.confirm', body: complaint })).not.toBe('ok');
    expect(() => remove(chain.fork(), 'west', honest)).toThrow('holders-too-few');

    settleNetworkKey(chain, honest);
    expect(() => remove(chain.fork(), 'north', honest)).toThrow('holders-too-few');
    remove(chain, 'west', honest);
    expect(settleNetworkKey(chain).number).toBe(2);
    for (const number of [1, 2]) expectUsable(chain, honest.slice(-3), number);
  });
});

describe('former holders', () => {
  test('three former holders can reconstruct the first network key, but have no share of the newest key', () => {
    const chain = withKey(FIVE);
    const kept = THREE.map((name) => shareOf(chain, node(name)));
    let members = FIVE;
    for (const name of THREE) {
      if (members.length === 4) {
        join(chain, `after-${name}`, members);
        members = [...members, `after-${name}`];
        settleNetworkKey(chain);
      }
      members = members.filter((other) => other !== name);
      remove(chain, name, members);
      settleNetworkKey(chain);
    }
    const known = toHex(publicKeyFrom(kept));
    expect(readNetworkKeys(chain.get).map(({ publicKey }) => toHex(publicKey) === known)).toEqual([
      true,
      false,
      false,
      false,
    ]);
    expect(emergencyServiceKeys(kept[0]!.seed).publicKey).not.toEqual(keyOf(chain, 4).seal);
    for (const name of THREE) expect(shareOf(chain, node(name), 4)).toBeUndefined();
    for (const number of [1, 4]) expectUsable(chain, members.slice(1), number);
  });

  test('a replaced node key cannot decrypt later shares, and a second replacement waits for the re-sharing', () => {
    const chain = withKey();
    const renewed = (name: string) => ({ ...node(`new ${name}`), id: node(name).id });
    const [first, second] = ['west', 'south'].map((name) => {
      const change = signNodeKeyChange(backend, chain.chainId, renewed(name), {
        peerId: `new-${name}`,
        isLost: true,
      });
      const proposal = chain.must(`${name}-admin-1`, 'membership.update', {
        institution: node(name).id,
        change,
      });
      chain.agree(proposal, ...INSTITUTIONS);
      return () => chain.send(`${name}-admin-1`, 'membership.finish', { proposal });
    });
    chain.timeMs += NODE_UPDATE_WINDOW_MS;
    expect(first!()).toBe('ok');
    chain.advance(chain.height + 2);
    for (const name of THREE) send(chain, name, { kind: 'reshare.finish', body: { epoch: 1 } });
    expect(second!()).toBe('holders-too-few');
    expect(shareOf(chain, renewed('west'))).toBeUndefined();
    const withFormer = new NetworkKeyShares({ backend, keys: renewed('west'), formerKeys: [node('west')] });
    expect(withFormer.of(chain.get, keyOf(chain))).toBeDefined();
    runDealers(chain, [...THREE.map(node), renewed('west')], (keys, step) =>
      chain.apply(signAsNode(chain, keys, step)),
    );
    for (const number of [1, 2]) {
      expect(shareOf(chain, node('west'), number)).toBeUndefined();
      expect(shareOf(chain, renewed('west'), number)).toBeDefined();
    }
    expect(second!()).toBe('ok');
  });
});

test('only a false answer is accepted as evidence, only once, and only against the node that signed it', () => {
  const chain = withKey();
  chain.admit('alice', 'doctor', 'north');
  const id = id32('request');
  const items = [
    { patient: id, serial: 0, reader: id, scope: 'full', label: id, box: link('box'), E: generator },
  ] as const;
  const request = {
    id,
    requester: person('alice').id,
    requesterKey: id,
    height: chain.height,
    timeMs: chain.timeMs,
    networkKey: 1,
    items,
  };
  chain.state = chain.state.with([[STATE.keyRequest.key(id), STATE.keyRequest.encode(request)]]);
  const honest = unlockEvidence(chain, id, 'east', shareOf(chain, node('east'))!.share);
  const lie = unlockEvidence(chain, id, 'west');
  const report = (body: typeof lie) => chain.send('alice', 'evidence.unlock', body);
  for (const body of [honest, { ...honest, answer: lie.answer }, { ...lie, node: honest.node }])
    expect(report(body)).toBe('evidence-invalid');
  expect(chain.send('north-admin-1', 'evidence.unlock', lie)).toBe('evidence-invalid');
  expect([report(lie), report(lie)]).toEqual(['ok', 'evidence-known']);
  join(chain, 'fifth', THREE);
  settleNetworkKey(chain);
  expect(report(honest)).toBe('evidence-invalid');
});
