import { expect, test, vi } from 'vitest';
import { sha256 } from '#crypto';
import { ReplicaCensus } from '../../../../node/replication/replica-census.ts';
import { PeerInventory } from '../../../../node/replication/peer-inventory.ts';
import { RecordBitmap, SECTION_RECORDS } from '../../../../node/replication/record-bitmap.ts';
import { BandwidthLimiter } from '../../../../node/replication/repair-jobs.ts';
import { fc } from '../../../seeded.ts';

const RECORDS = 100;
const [NOW_MS, AWAY_MS] = [1_000, 100];
const self = Uint8Array.of(0);
const bits = fc.array(fc.boolean(), { minLength: RECORDS, maxLength: RECORDS });
const said = fc.record({
  held: bits,
  through: fc.oneof(fc.constant(RECORDS), fc.nat(RECORDS)),
  refuted: fc.array(fc.nat(RECORDS - 1), { maxLength: 6 }),
  isRecent: fc.boolean(),
  isNear: fc.boolean(),
});

function setOf(list: readonly boolean[]): RecordBitmap {
  const set = new RecordBitmap();
  for (const [number, isIn] of list.entries()) set.set(number, isIn);
  return set;
}

test('counting replicas with word-sized bit operations gives the same result as counting record by record', async () => {
  const world = fc.record({
    held: bits,
    gone: bits,
    to: fc.nat(RECORDS),
    copies: fc.integer({ min: 1, max: 4 }),
    members: fc.array(said, { maxLength: 5 }),
  });
  await fc.assert(
    fc.property(world, ({ held, gone, to, copies, members }) => {
      const others = members.map((one, i) => {
        const member = new PeerInventory(Uint8Array.of(1 + i), one.isRecent ? NOW_MS : 0);
        const summary = { marks: new Uint8Array(8), through: one.through };
        member.takeSection(0, setOf(one.held).section(0), summary);
        member.take(summary, RECORDS + 1, NOW_MS);
        for (const number of one.refuted) member.proved(number, false);
        return member;
      });
      const near = others.filter((_, i) => members[i]?.isNear);
      const own = { held: setOf(held), gone: setOf(gone) };
      const isInReach = (member: PeerInventory) => near.includes(member);
      const census = new ReplicaCensus({
        self,
        own,
        others,
        accepting: near,
        isInReach,
        copies,
        awayMs: AWAY_MS,
        nowMs: NOW_MS,
      });
      census.count(0, to);

      const lacksOf = (number: number): number =>
        copies -
        Number(held[number]) -
        others.filter(
          (one, i) => members[i]?.isRecent && !one.isDoubted && (number >= one.through || one.holds(number)),
        ).length;
      const holders = (number: number) => near.filter((one) => one.holds(number)).length;
      const short = [...Array(to).keys()].filter((number) => !gone[number] && lacksOf(number) > 0);
      const unheld = short.filter((number) => !held[number] && holders(number) === 0);
      const lost = unheld.filter((number) =>
        others.every((one) => isInReach(one) && number < one.through),
      ).length;
      const assumed = [...Array(to).keys()].filter(
        (number) => !gone[number] && lacksOf(number) <= 0 && Number(held[number]) + holders(number) < copies,
      ).length;
      expect(census.result).toEqual({ short: short.length, lost, away: unheld.length - lost, assumed });
      const mine = short.filter(
        (number) =>
          held[number] &&
          near.some((one) => number < one.through && !one.claims(number)) &&
          Math.floor(number / 64) % (1 + holders(number)) === 0,
      );
      expect(census.work).toEqual(mine.map((number) => ({ number, lacks: lacksOf(number) })));
    }),
    { numRuns: 300 },
  );
});

test('examines only as many individual records as it queues for repair, even if a million lack a copy', () => {
  const own = { held: new RecordBitmap(), gone: new RecordBitmap() };
  for (let i = 0; i < 16; i += 1) own.held.replace(i, new Uint8Array(SECTION_RECORDS / 8).fill(0xff));
  const member = new PeerInventory(Uint8Array.of(1), 0);
  member.take({ through: 16 * SECTION_RECORDS, marks: new Uint8Array() }, 0, NOW_MS);
  const asked = vi.spyOn(member, 'holds');
  const census = new ReplicaCensus({
    self,
    own,
    others: [member],
    accepting: [member],
    isInReach: () => true,
    copies: 2,
    awayMs: AWAY_MS,
    nowMs: NOW_MS,
  });
  census.count(0, 16 * SECTION_RECORDS);
  expect(census.result).toEqual({ short: 16 * SECTION_RECORDS, lost: 0, away: 0, assumed: 0 });
  expect(asked).toHaveBeenCalledTimes(census.work.length);
  expect(census.work).toHaveLength(1024);
});

test('records that no member can take do not hold up the repair of later ones', () => {
  const own = { held: setOf(Array<boolean>(5_000).fill(true)), gone: new RecordBitmap() };
  const member = new PeerInventory(Uint8Array.of(1), NOW_MS);
  for (let number = 0; number < 4_999; number += 1) member.signed(number);
  member.take({ through: 5_000, marks: [] }, 0, NOW_MS);
  const members = { others: [member], accepting: [member], isInReach: () => true };
  const census = new ReplicaCensus({ self, own, ...members, copies: 3, awayMs: AWAY_MS, nowMs: NOW_MS });
  census.count(0, 5_000);
  expect(census.work.at(-1)).toEqual({ number: 4_999, lacks: 2 });
});

test('setting the clock back does not pause the copying', () => {
  const clock = { now: () => NOW_MS, monotonicMs: () => 0, setTimeout: () => () => undefined };
  const limiter = new BandwidthLimiter(clock);
  clock.now = () => 0;
  expect(limiter.spend(0)).toBe(0);
});

test('rehashes an inventory section only when it has changed', () => {
  const set = setOf([true]);
  const changes = [() => set.set(9, true), () => set.replace(0, Uint8Array.of(6)), () => set.clear()];
  for (const change of changes) {
    expect(set.hashOf(0)).toBe(set.hashOf(0));
    change();
    expect(set.hashOf(0)).toEqual(sha256(set.section(0)));
  }
});
