import { describe, expect, test } from 'vitest';
import { grantIdOf } from '#crypto';
import { readReshared, readSchedule, RESHARE_WINDOW_MS } from '#consensus/ledger';
import { DAY_MS, GRANT_NONCE, node, person } from '../../ledger/consortium.ts';
import { ResharingFixture } from './resharing-fixture.ts';

const FOUR = ['north', 'east', 'south', 'west'] as const;
const FIVE = [...FOUR, 'fifth'] as const;
const NONCE = new Uint8Array(16).fill(GRANT_NONCE);
const OPENED = 'plaintext of vital';

/** Rules version 2 and a fifth institution that has just joined. The first four still hold the grant. */
async function grown(): Promise<ResharingFixture> {
  const scene = await ResharingFixture.create();
  scene.adoptRules();
  const { chain } = scene.world;
  // Revoke the fixture's other grant, whose boxes nobody can open.
  chain.must('alice', 'grant.revoke', { grant: grantIdOf(person('alice').id, person('maria').id, NONCE) });
  scene.join('fifth', 'west', 'north', 'east');
  return scene;
}

describe('a member’s removal waits for its shares to be re-shared', () => {
  test('the deciding vote is refused until a quorum has finished re-sharing, and the grant keeps working', async () => {
    const scene = await grown();
    expect(() => scene.leave('north', 'east', 'south', 'west', 'fifth')).toThrow('shares-waiting');
    expect(scene.world.chain.lastFacts).toEqual({ said: 0, needed: 4 });
    await scene.settle(...FIVE);
    expect(scene.answers.every((answer) => answer === 'ok')).toBe(true);
    const { number } = readSchedule(scene.world.chain.get).last;
    expect(readReshared(scene.world.chain.get, number)).toHaveLength(5);
    scene.leave('north', 'south', 'east', 'west', 'fifth');
    await scene.settle('east', 'south', 'west', 'fifth');
    expect(await scene.open('east', 'south', 'fifth')).toBe(OPENED);
  });

  test('control: under version 1, two departures in a row destroy the grant', async () => {
    const scene = await ResharingFixture.create();
    scene.join('fifth', 'west', 'north', 'east');
    scene.leave('north', 'east', 'south', 'west', 'fifth');
    scene.join('sixth', 'east', 'south', 'west', 'fifth');
    scene.leave('west', 'south', 'east', 'fifth', 'sixth');
    await scene.settle('south', 'east', 'fifth', 'sixth');
    expect(await scene.open('south', 'east', 'fifth')).not.toBe(OPENED);
  });

  test('an offline member cannot block its own removal, because a quorum without it is enough', async () => {
    const scene = await grown();
    const others = ['east', 'south', 'west', 'fifth'];
    await scene.settle(...others);
    scene.world.chain.timeMs += RESHARE_WINDOW_MS;
    await scene.settle(...others);
    scene.leave('north', ...others);
    expect(readSchedule(scene.world.chain.get).last.members).toHaveLength(4);
  });

  test('a node that lacks the first block of the epoch does not report that it has finished', async () => {
    const scene = await grown();
    scene.hasFirstBlock = false;
    await scene.turn('fifth');
    expect(readReshared(scene.world.chain.get, 1)).toHaveLength(0);
  });

  test('invalid shares delay a removal for at most a week', async () => {
    const scene = await grown();
    // Delete the share boxes, so that no holder can open its share.
    for (const { boxes } of scene.grant.shares)
      for (const box of boxes) scene.world.blocks.delete(box.toString());
    await scene.settle(...FIVE);
    expect(() => scene.leave('north', 'east', 'south', 'west', 'fifth')).toThrow('shares-waiting');
    scene.world.chain.timeMs += 6 * DAY_MS;
    await scene.settle(...FIVE);
    expect(() => scene.leave('north', 'south', 'east', 'west', 'fifth')).toThrow('shares-waiting');
    scene.world.chain.timeMs += 2 * DAY_MS;
    await scene.settle(...FIVE);
    scene.leave('north', 'west', 'south', 'east', 'fifth');
  });

  test('a node can report its re-sharing as finished only once, for the current epoch, and after the rules are in force', async () => {
    const early = await ResharingFixture.create();
    expect(early.send('north', 'reshare.finish', { epoch: 1 })).toBe('rules-not-in-force');
    const scene = await grown();
    expect(scene.send('north', 'reshare.finish', { epoch: 2 })).toBe('reshare-not-due');
    expect(scene.send('north', 'reshare.finish', { epoch: 1 })).toBe('ok');
    expect(scene.send('north', 'reshare.finish', { epoch: 1 })).toBe('already-decided-by-sender');
    expect(readReshared(scene.world.chain.get, 1)).toEqual([node('north').id]);
    expect(readReshared(scene.world.chain.get, 2)).toEqual([]);
  });
});
