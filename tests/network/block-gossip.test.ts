import { expect, onTestFinished, test } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { sha256, toHex } from '#crypto';
import { BLOCK_BYTES_MAX } from '#consensus';
import { BLOCKS_TOPIC } from '../../node/consensus/block-gossip.ts';
import { createConsensusDriver } from '../../node/consensus/driver.ts';
import { CERTIFIED_BYTES_MAX, encodeCertified } from '../../node/consensus/messages.ts';
import type { ConsensusDriver } from '../../node/consensus/ports.ts';
import type { GossipVerdict } from '../../node/network/network.ts';
import { systemClock } from '../../node/runtime/clock.ts';
import { CHAIN, HashLedger, MemoryJournal } from '../sim/consensus/driver-cluster.ts';
import { untilTrue } from '../until.ts';
import { Mesh, recordingLogger, text, textOf, TOPIC } from './mesh.ts';

const backend = await createNativeBackend();
const [OLDER, PROPOSER, RELAY, FAR, CONTROL] = [0, 1, 2, 3, 4];

/**
 * Runs real consensus drivers on libp2p hosts connected in a line, with PROPOSER as the only validator.
 * RELAY, FAR and CONTROL receive no direct messages, so they cannot sync. OLDER and CONTROL do not subscribe
 * to the gossip topic, like earlier releases.
 */
test('a node with no link to the proposer keeps up through gossip alone', async () => {
  const drivers: ConsensusDriver[] = [];
  const verdicts: GossipVerdict[][] = [[], [], [], [], []];
  const gossiping = new Set([PROPOSER, RELAY, FAR]);
  let isMeshReady = false;
  const mesh = await Mesh.line(
    5,
    (network, index) => {
      const validate = (from: Uint8Array, bytes: Uint8Array): GossipVerdict => {
        if (textOf(bytes.subarray(0, 5)) === 'probe') {
          isMeshReady ||= index === FAR;
          return 'accept';
        }
        const verdict = drivers[index]!.receiveGossip(from, bytes);
        verdicts[index]!.push(verdict);
        return verdict;
      };
      if (gossiping.has(index)) network.gossip.subscribe(BLOCKS_TOPIC, validate, CERTIFIED_BYTES_MAX);
    },
    (index) => ({ topics: gossiping.has(index) ? [BLOCKS_TOPIC] : [TOPIC] }),
  );
  onTestFinished(async () => {
    for (const driver of drivers) await driver.stop();
    await mesh.stop();
  });
  const { gossip } = mesh.node(PROPOSER).network;
  let probes = 0;
  await untilTrue(async () => {
    await gossip.publish(BLOCKS_TOPIC, text(`probe ${probes++}`));
    return isMeshReady;
  });

  const keys = mesh.nodes.map(({ id }) => ({ id, ...backend.signatures.keyPair(id) }));
  const ledgers = keys.map(() => new HashLedger(() => [keys[PROPOSER]!]));
  for (const [index, { network, log }] of mesh.nodes.entries()) {
    const driver = createConsensusDriver({
      backend,
      identity: keys[index]!,
      chainId: CHAIN,
      clock: systemClock,
      journal: new MemoryJournal(),
      isNewKey: true,
      application: ledgers[index]!,
      transport: index <= PROPOSER ? network.direct : { send() {}, broadcast() {}, onMessage() {} },
      publishBlock: (bytes) => network.gossip.publish(BLOCKS_TOPIC, bytes),
      logger: recordingLogger(log),
    });
    drivers.push(driver);
    await driver.start();
  }
  const chainOf = (index: number): string[] =>
    ledgers[index]!.blocks.map(({ block }) => toHex(sha256(block)));
  const decide = async (transaction: Uint8Array): Promise<void> => {
    const { length } = ledgers[PROPOSER]!.blocks;
    ledgers[PROPOSER]!.pending.push(transaction);
    drivers[PROPOSER]!.notifyWork();
    await untilTrue(() => ledgers[FAR]!.blocks.length > length);
  };
  await decide(text('first'));
  await gossip.publish(
    BLOCKS_TOPIC,
    encodeCertified({ ...ledgers[PROPOSER]!.blocks[0]!, certificate: text('forged') }),
  );
  await decide(text('second'));
  await decide(new Uint8Array(BLOCK_BYTES_MAX - 1024));
  await untilTrue(() => ledgers[OLDER]!.blocks.length === 3);

  expect(mesh.node(FAR).network.connected()).not.toContainEqual(mesh.node(PROPOSER).id);
  expect(chainOf(FAR)).toEqual(chainOf(PROPOSER));
  expect(chainOf(OLDER)).toEqual(chainOf(PROPOSER));
  expect(chainOf(CONTROL)).toEqual([]);
  expect(verdicts[RELAY]).toEqual(['accept', 'reject', 'accept', 'accept']);
  expect(verdicts[FAR]).toEqual(['accept', 'accept', 'accept']);
});
