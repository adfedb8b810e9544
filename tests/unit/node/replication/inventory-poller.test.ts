import { expect, test } from 'vitest';
import { InventoryPoller } from '../../../../node/replication/inventory-poller.ts';
import { SECTION_RECORDS, sectionCount } from '../../../../node/replication/record-bitmap.ts';
import {
  decodeRepairRequest,
  encodeRepairMessage,
  SECTION_DIGEST_BYTES,
} from '../../../../node/replication/repair-messages.ts';

const FULL_SECTION = encodeRepairMessage({ bits: new Uint8Array(SECTION_RECORDS / 8).fill(255) });

/** A member that claims to hold `through` records, and whose answers time out after `sectionsPerPoll`. */
function memberWith(through: number, sectionsPerPoll = Infinity) {
  const fetched: number[] = [];
  let left = 0;
  const poller = new InventoryPoller({
    rows: { get: () => undefined, writeSoon: () => undefined },
    now: () => 0,
    members: () => [Uint8Array.of(1)],
    record: () => undefined,
    lacking: async () => [],
    ask: async (_node, sent) => {
      const request = decodeRepairRequest(encodeRepairMessage(sent));
      if (request.kind !== 'section') {
        left = sectionsPerPoll;
        return encodeRepairMessage({
          through,
          marks: new Uint8Array(sectionCount(through) * SECTION_DIGEST_BYTES),
        });
      }
      if (left-- === 0) throw new Error('timeout');
      fetched.push(request.section);
      return FULL_SECTION;
    },
  });
  const member = poller.all()[0]!;
  return { member, fetched, poll: (own: number) => poller.follow(member, own, new AbortController().signal) };
}

test('syncs the inventory of a member with 300 million records, resuming after a timeout', async () => {
  const records = 300_000_000;
  const { member, fetched, poll } = memberWith(records, 3_000);
  await expect(poll(records)).rejects.toThrow('timeout');
  expect(member.holds(0)).toBe(false);
  await poll(records);
  expect([member.holds(records - 1), member.holds(records)]).toEqual([true, false]);
  expect(fetched).toHaveLength(sectionCount(records));
});

test('limits what it fetches from a member that claims far more records than exist', async () => {
  const { member, fetched, poll } = memberWith(2 ** 32);
  await poll(1_000);
  expect([member.holds(999), fetched.length]).toEqual([true, 17]);
});
