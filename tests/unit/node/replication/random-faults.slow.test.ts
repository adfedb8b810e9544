import { expect, it } from 'vitest';
import { sha256, utf8 } from '#crypto';
import { HOLDER_TIMEOUT_MS } from '../../../../node/replication/replica-repair.ts';
import { ReplicationFixture, type Disk } from './replication-fixture.ts';

const MINUTE_MS = 60_000;
const ROUNDS = 4;
/** Set `COPY_SEEDS`, for example to 100, to run more sequences. */
const SEEDS = Number(process.env['COPY_SEEDS'] ?? 2);

/** A seeded generator of integers from 0 to `below` - 1. */
function drawing(seed: number): (below: number) => number {
  let state = sha256(utf8(`sequence ${seed}`));
  return (below) => {
    state = sha256(state);
    return new DataView(state.buffer, state.byteOffset).getUint32(0) % below;
  };
}

it.each(Array.from({ length: SEEDS }, (_, i) => i))(
  'records survive any sequence in which at most f institutions are offline or lose their disks at a time: %i',
  async (seed) => {
    const draw = drawing(seed);
    const size = [4, 7, 10][seed % 3]!;
    const world = new ReplicationFixture(size);
    world.write(40);
    await world.clock.pass(MINUTE_MS);
    for (let round = 0; round < ROUNDS; round += 1) {
      const away = new Set<Disk>();
      for (let i = draw((size - 1) / 3) + 1; i > 0; i -= 1) away.add(world.disks[draw(size)]!);
      for (const disk of away) await (draw(2) === 0 ? world.stop(disk) : world.lose(disk));
      for (let i = draw(4); i > 0; i -= 1) {
        world.write(draw(10));
        await world.clock.pass(draw(HOLDER_TIMEOUT_MS));
        const restarted = world.disks[draw(size)]!;
        if (away.has(restarted)) continue;
        await world.stop(restarted);
        world.start(restarted);
      }
      expect(world.fewestCopies()).toBeGreaterThan(0);
      for (const disk of away) {
        world.start(disk);
        await world.clock.pass(draw(MINUTE_MS));
      }
      await world.clock.pass(2 * MINUTE_MS);
      expect(world.fewestCopies()).toBeGreaterThanOrEqual(world.copies);
      for (const { repair } of world.disks)
        expect(repair.status).toMatchObject({ short: 0, away: 0, lost: 0 });
    }
    await world.close();
  },
);
