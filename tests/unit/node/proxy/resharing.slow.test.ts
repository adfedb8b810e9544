import { describe, expect, test } from 'vitest';
import { convert, DOMAIN, encode, signTagged, toHex, verifyConversion } from '#crypto';
import {
  decodeTransaction,
  readDeal,
  readInstitution,
  readItem,
  readResharing,
  RESHARE_WINDOW_MS,
  STATE,
} from '#consensus/ledger';
import type { UnverifiedProxyAnswer } from '#node/api';
import { cancelHighestTerm } from '../../ledger/cancelling-deal.ts';
import { backend, node, person } from '../../ledger/consortium.ts';
import { ResharingFixture } from './resharing-fixture.ts';

const FOUR = ['north', 'east', 'south', 'west'] as const;
const FIVE = [...FOUR, 'fifth'] as const;
const OPENED = 'plaintext of vital';
const names = (ids: readonly { node: Uint8Array }[]): string[] =>
  ids.map((one) => FIVE.find((name) => toHex(node(name).id) === toHex(one.node)) ?? 'nobody').toSorted();

async function grown(): Promise<ResharingFixture> {
  const scene = await ResharingFixture.create();
  scene.join('fifth', 'west', 'north', 'east');
  return scene;
}

describe('after a fifth institution has joined', () => {
  test('the new member serves an existing grant under the new threshold, and the commitments’ constant terms are unchanged', async () => {
    const scene = await grown();
    const before = scene.grant;
    expect(await scene.open('north', 'east', 'south')).toBe(OPENED);
    const banked = scene.world.access(['vital']);
    await scene.settle(...FIVE);
    expect(scene.answers.every((answer) => answer === 'ok')).toBe(true);
    const { grant } = scene;
    expect([before.threshold, grant.threshold]).toEqual([3, 4]);
    expect(names(grant.shares)).toEqual([...FIVE].toSorted());
    expect(grant.rekeys.map(({ X, commitments }) => [X, commitments[0]])).toEqual(
      before.rekeys.map(({ X, commitments }) => [X, commitments[0]]),
    );
    for (const [j, { commitments }] of grant.rekeys.entries()) {
      expect(commitments).toHaveLength(4);
      expect(commitments[1]).not.toEqual(before.rekeys[j]?.commitments[1]);
    }
    expect(readResharing(scene.world.chain.get, grant.id)).toBeUndefined();
    expect(await scene.open('fifth', 'east', 'south', 'west')).toBe(OPENED);
    expect(await scene.open('north', 'fifth', 'west', 'east')).toBe(OPENED);
    // The old threshold of three is no longer enough, and earlier requests must be repeated.
    expect(await scene.open('north', 'east', 'south')).toBe('not the threshold');
    for (const name of FIVE) expect(await scene.world.ask(name, banked)).toBe('access-too-old');
  });

  test('a holder refuses if a dealer’s box is damaged or a dealer is unknown, and fails if a box is missing', async () => {
    const scene = await grown();
    await scene.settle(...FIVE);
    const { grant, world } = scene;
    const access = world.access(['vital']);
    const links = grant.shares.map(({ boxes }) => String(boxes[0]));
    for (const link of links) world.blocks.set(link, world.blocks.get(link)!.toReversed());
    expect(await world.ask('fifth', access)).toBe('share-invalid');
    for (const link of links) world.blocks.delete(link);
    await expect(world.ask('fifth', access)).rejects.toThrow('no such block');
    const dealers = grant.dealers.map((dealer) => ({ ...dealer, node: node('stranger').id }));
    world.chain.patch(STATE.grant, [grant.id], { dealers });
    expect(await world.ask('fifth', access)).toBe('no-share');
  });

  test("a holder's old share gives an invalid conversion, and its new share a valid one", async () => {
    const scene = await grown();
    const [old] = [scene.shares('north')];
    await scene.settle(...FIVE);
    const { grant, world } = scene;
    const access = world.access(['vital']);
    const answer = await world.ask('north', access);
    if (typeof answer === 'string') throw new Error(answer);
    const E = answer.items[0]!.E;
    const context = {
      chainId: world.chain.chainId,
      grantId: grant.id,
      rekey: world.rekey,
      recordId: world.recordId('vital'),
      slot: 0,
      delegate: person('bob').id,
      accessId: access,
      height: world.chain.height,
    };
    const rekey = grant.rekeys[world.rekey]!;
    const index = scene.index('north');
    const proven = (share: Uint8Array): boolean => {
      const conversion = convert(backend, { share, E, index, context });
      return verifyConversion(backend, { rekey, E, conversion, context });
    };
    expect(proven(old[world.rekey]!)).toBe(false);
    const { point, proof } = answer.items[0]!;
    expect(verifyConversion(backend, { rekey, E, conversion: { index, point, proof }, context })).toBe(true);
  });

  test('an honest earlier answer is not evidence of misbehaviour, but an invalid new answer is', async () => {
    const scene = await grown();
    const { world } = scene;
    const report = (answer: Pick<UnverifiedProxyAnswer, 'payload' | 'signature'>): string => {
      const { payload, signature } = answer;
      return world.chain.send('bob', 'evidence.proxy', { payload, signature, item: 0 });
    };
    const answerOf = async (name: 'north' | 'east'): Promise<UnverifiedProxyAnswer> => {
      const answer = await world.ask(name, world.access(['vital']));
      if (typeof answer === 'string') throw new Error(answer);
      return answer;
    };
    const before = await answerOf('north');
    expect(report(before)).toBe('evidence-invalid');
    await scene.settle(...FIVE);
    // The earlier answer's proof fails against the new commitments, which says nothing about the node that
    // gave it.
    expect(report(before)).toBe('evidence-invalid');
    const { access, node: id, index, height, items } = await answerOf('east');
    const wrong = items.map(({ item, E, point, proof }) => ({ item, E, point, proof: proof.toReversed() }));
    const payload = encode({ access, node: id, index, height, items: wrong });
    const signature = signTagged(backend, DOMAIN.proxyResponse, payload, node('east').validator.secretKey);
    expect(report({ payload, signature })).toBe('ok');
  });

  test('a quorum finishes without an offline holder after the objection window, and that holder still gets its share', async () => {
    const scene = await grown();
    await scene.settle('east', 'south', 'west', 'fifth');
    expect(scene.grant.threshold).toBe(3);
    expect(readResharing(scene.world.chain.get, scene.grant.id)?.confirmations).toHaveLength(4);
    // Until then, the old holders serve the grant.
    expect(await scene.open('east', 'south', 'west')).toBe(OPENED);
    scene.world.chain.timeMs += RESHARE_WINDOW_MS;
    await scene.settle('fifth');
    expect(scene.grant.threshold).toBe(4);
    expect(names(scene.grant.dealers)).toEqual(['east', 'south', 'west']);
    expect(await scene.open('north', 'fifth', 'south', 'west')).toBe(OPENED);
  });

  test('a dealer that gives one member an invalid box is excluded by all members', async () => {
    const scene = await grown();
    const shares = scene.shares('north');
    const [honest, other] = [scene.deal('north', shares), scene.deal('north', shares)];
    const isFifth = ({ node: id }: { node: Uint8Array }): boolean => toHex(id) === toHex(node('fifth').id);
    const boxes = honest.boxes.map((box) => (isFifth(box) ? other.boxes.find(isFifth)! : box));
    expect(scene.send('north', 'reshare.deal', { ...honest, boxes })).toBe('ok');
    await scene.settle('east', 'south', 'west', 'north', 'fifth');
    expect(scene.grant.threshold).toBe(4);
    expect(names(scene.grant.dealers)).toEqual(['east', 'south', 'west']);
    expect(await scene.open('fifth', 'east', 'south', 'west')).toBe(OPENED);
  });

  test('a member that objects to an honest dealer can change which deals are chosen, but cannot block the re-sharing', async () => {
    const scene = await grown();
    await scene.turn(...FOUR);
    const { deals = [] } = readResharing(scene.world.chain.get, scene.grant.id) ?? {};
    expect(deals).toHaveLength(4);
    const named = deals.slice(1);
    const { number } = { number: readDeal(scene.world.chain.get, deals[0]!)!.epoch };
    expect(
      scene.send('west', 'reshare.confirm', { owner: scene.grant.id, epoch: number, deals: named }),
    ).toBe('ok');
    await scene.settle(...FOUR.slice(0, 3), 'fifth');
    scene.world.chain.timeMs += RESHARE_WINDOW_MS;
    await scene.settle('east');
    expect(scene.grant.threshold).toBe(4);
    expect(await scene.open('fifth', 'east', 'south', 'north')).toBe(OPENED);
  });

  test('a dealer that was killed resumes from the ledger, deals only once, and confirms', async () => {
    const scene = await grown();
    await scene.turn('north', 'east');
    scene.kill('north');
    scene.kill('east');
    await scene.settle(...FIVE);
    const { get } = scene.world.chain;
    const dealt = [0, 1, 2, 3, 4].map((i) => readItem(get, 'deals-of', scene.grant.id, i));
    expect(dealt.filter((id) => id !== undefined)).toHaveLength(4);
    expect(scene.answers.filter((answer) => answer !== 'ok')).toEqual([]);
    expect(await scene.open('fifth', 'north', 'south', 'west')).toBe(OPENED);
  });
});

describe('the ledger', () => {
  test('refuses a deal that has the wrong shares, is a repeat, comes from a non-holder, names another epoch or follows no membership change', async () => {
    const still = await ResharingFixture.create();
    const early = {
      owner: still.grant.id,
      epoch: 1,
      commitments: [[node('west').id]],
      boxes: [{ node: node('west').id, box: still.grant.terms }],
    };
    expect(still.send('north', 'reshare.deal', early)).toBe('reshare-not-due');
    const scene = await grown();
    const [mine, others] = [scene.shares('north'), scene.shares('east')];
    expect(scene.send('north', 'reshare.deal', scene.deal('north', others))).toBe('commitments-wrong');
    const deal = scene.deal('north', mine);
    const short = deal.commitments.map((list) => list.slice(1));
    expect(scene.send('north', 'reshare.deal', { ...deal, commitments: short })).toBe('commitments-wrong');
    expect(scene.send('north', 'reshare.deal', { ...deal, commitments: deal.commitments.slice(1) })).toBe(
      'commitments-wrong',
    );
    expect(scene.send('north', 'reshare.deal', { ...deal, boxes: deal.boxes.slice(1) })).toBe('shares-wrong');
    expect(scene.send('north', 'reshare.deal', { ...deal, epoch: 2 })).toBe('reshare-not-due');
    // Another node cannot submit north's deal, because its constant commitments belong to north's index.
    expect(scene.send('east', 'reshare.deal', deal)).toBe('commitments-wrong');
    expect(scene.send('fifth', 'reshare.deal', scene.deal('fifth', mine))).toBe('not-a-holder');
    expect(scene.send('stranger', 'reshare.deal', deal)).toBe('sender-unknown');
    expect(scene.send('north', 'reshare.deal', deal)).toBe('ok');
    expect(scene.send('north', 'reshare.deal', scene.deal('north', mine))).toBe('already-decided-by-sender');
    scene.world.chain.must('maria', 'grant.revoke', { grant: scene.grant.id });
    expect(scene.send('east', 'reshare.deal', scene.deal('east', others))).toBe('reshare-not-due');
  });

  test('does not settle on deals whose highest terms cancel', async () => {
    const scene = await grown();
    const [{ chain }, dealers, owner] = [scene.world, FOUR.slice(0, 3), scene.grant.id];
    const honest = dealers.map((name) => scene.deal(name, scene.shares(name)));
    const cancelling = cancelHighestTerm(
      chain,
      dealers,
      honest.map(({ commitments }) => commitments[0]!),
    );
    const last = { ...honest[2]!, commitments: honest[2]!.commitments.with(0, cancelling) };
    for (const [i, deal] of honest.with(2, last).entries())
      expect(scene.send(dealers[i]!, 'reshare.deal', deal)).toBe('ok');
    const { deals } = readResharing(chain.get, owner)!;
    const answers = FIVE.map((name) => scene.send(name, 'reshare.confirm', { owner, epoch: 1, deals }));
    expect(answers).toEqual(['ok', 'ok', 'ok', 'ok', 'commitments-wrong']);
    expect(await scene.open(...dealers)).toBe(OPENED);
  });

  test('refuses a confirmation that lists the wrong number of deals, lists unknown or unordered deals, or repeats an earlier one', async () => {
    const scene = await grown();
    const grant = scene.grant.id;
    const say = (deals: Uint8Array[]): string =>
      scene.send('west', 'reshare.confirm', { owner: grant, epoch: 1, deals });
    expect(say([grant])).toBe('reshare-unknown');
    for (const name of FOUR)
      expect(scene.send(name, 'reshare.deal', scene.deal(name, scene.shares(name)))).toBe('ok');
    const { deals } = readResharing(scene.world.chain.get, grant)!;
    expect(say(deals.slice(0, 2))).toBe('threshold-wrong');
    expect(say(deals)).toBe('threshold-wrong');
    expect(say([deals[1]!, deals[0]!, deals[2]!])).toBe('reshare-unknown');
    expect(say([deals[0]!, deals[0]!, deals[2]!])).toBe('reshare-unknown');
    expect(say([deals[0]!, deals[1]!, grant])).toBe('reshare-unknown');
    expect(say(deals.slice(1))).toBe('ok');
    expect(say(deals.slice(1))).toBe('already-decided-by-sender');
    expect(say(deals.slice(0, 3))).toBe('ok');
    expect(readResharing(scene.world.chain.get, grant)!.confirmations).toHaveLength(1);
  });

  test("refuses a person posing as a node, and a person's transaction in a node's name", async () => {
    const scene = await grown();
    const { chain } = scene.world;
    const body = { owner: scene.grant.id, epoch: 1, deals: [scene.grant.id] };
    expect(chain.send('north-admin-1', 'reshare.confirm', body)).toBe('role-not-allowed');
    const forged = chain.sign('maria', 'reshare.confirm', body, { sender: node('north').id, nonce: 0 });
    expect(decodeTransaction(forged).transaction.sender).toEqual(node('north').id);
    expect(chain.apply(forged)).toBe('signature-invalid');
    expect(
      chain.send('maria', 'grant.revoke', { grant: scene.grant.id }, { sender: node('north').id, nonce: 0 }),
    ).toBe('sender-unknown');
  });
});

describe('after an institution has left', () => {
  test('the remaining members hold the grant’s shares, and a delegate can use the grant with one of them down', async () => {
    const scene = await grown();
    await scene.settle(...FIVE);
    scene.leave('north', 'west', 'east', 'south', 'fifth');
    const staying = FIVE.filter((name) => name !== 'north');
    await scene.settle(...staying);
    const { grant } = scene;
    expect(grant.threshold).toBe(3);
    expect(names(grant.shares)).toEqual([...staying].toSorted());
    for (const down of staying) {
      const up = staying.filter((name) => name !== down);
      expect(await scene.open(...up)).toBe(OPENED);
    }
    // The former member holds no valid share.
    expect(await scene.open('north')).toBe('no-share');
    expect(readInstitution(scene.world.chain.get, node('north').id)?.untilHeight).not.toBeNull();
  });

  test('the institution that replaces it serves the same grants, even if the former member’s disk is lost', async () => {
    const scene = await ResharingFixture.create();
    scene.join('fifth', 'west', 'south', 'east');
    scene.leave('north', 'west', 'south', 'east', 'fifth');
    // North never dealt, and the three other holders meet the threshold.
    await scene.settle('east', 'south', 'west', 'fifth');
    expect(scene.grant.threshold).toBe(3);
    expect(names(scene.grant.shares)).toEqual(['east', 'fifth', 'south', 'west']);
    expect(await scene.open('fifth', 'east', 'west')).toBe(OPENED);
  });

  test('the deals of an interrupted re-sharing are not valid in the next epoch', async () => {
    const scene = await grown();
    await scene.turn('north', 'east', 'south');
    const early = readResharing(scene.world.chain.get, scene.grant.id)!;
    expect(early.deals).toHaveLength(3);
    scene.leave('north', 'west', 'east', 'south', 'fifth');
    const body = { owner: scene.grant.id, epoch: 1, deals: early.deals };
    expect(scene.send('west', 'reshare.confirm', body)).toBe('reshare-not-due');
    expect(scene.send('west', 'reshare.confirm', { ...body, epoch: 2 })).toBe('reshare-unknown');
    await scene.settle('east', 'south', 'west', 'fifth');
    expect(scene.grant).toMatchObject({ threshold: 3, epoch: 2 });
    expect(await scene.open('fifth', 'east', 'west')).toBe(OPENED);
  });
});
