import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Disaster, Writer } from './support/disaster.ts';
import { FourNodes, NODE_NAMES, type NodeName } from './support/four-nodes.ts';

const permutations = <T>(items: readonly T[]): T[][] =>
  items.length === 0
    ? [[]]
    : items.flatMap((item, i) => permutations(items.toSpliced(i, 1)).map((rest) => [item, ...rest]));

describe('four nodes restored from backups of different ages, the oldest at north', () => {
  let nodes: FourNodes;
  let disaster: Disaster;
  beforeAll(async () => {
    nodes = await FourNodes.open('orders', 25_800);
    disaster = new Disaster(nodes);
  });
  afterAll(() => nodes.close(false));

  it.each(permutations(NODE_NAMES))(
    'the network resumes when the nodes start in the order %s, %s, %s, %s, and every record either opens or is reported as lost',
    async (...order: NodeName[]) => {
      const writer = new Writer(await nodes.admit(order.join(), 'patient', 'north'));
      for (const name of NODE_NAMES) {
        await writer.write(4);
        await expect
          .poll(() => nodes.status(name)?.height)
          .toBeGreaterThanOrEqual(writer.client.vault.newestHeight);
        await disaster.backUp(name);
      }
      await writer.write(4);
      await disaster.restart(await disaster.loseDisks(order), order);
      await writer.write(1);
      const reader = nodes.client(writer.client.keys, order[0]!);
      await expect
        .poll(async () => (await reader.head()).height)
        .toBeGreaterThanOrEqual(writer.client.vault.newestHeight);
      const { open, undone } = await writer.expectOpenOrReported(reader);
      expect(undone).toBe(4);
      // Only the last four records written before the newest backup can be missing from all backups.
      expect(open).toBeGreaterThanOrEqual(13);
    },
  );
});
