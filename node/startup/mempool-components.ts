import { join } from 'node:path';
import { equalBytes } from '#crypto';
import { BatchLinger } from '../mempool/batch-linger.ts';
import { TransactionRelay, TRANSACTIONS_TOPIC } from '../mempool/transaction-relay.ts';
import { SubmissionLog } from '#storage';
import type { NodeContext } from './node-context.ts';
import type { NodeComponents } from './components.ts';

/** The ways of a transaction from where it is submitted to the block that takes it. */
export function openTransactionRelay(
  { clock, config, keys }: NodeContext,
  parts: Pick<NodeComponents, 'store' | 'application' | 'network' | 'driver' | 'roster' | 'files'> & {
    gathering: BatchLinger;
  },
): TransactionRelay {
  const { files, store, application, network, driver, roster, gathering } = parts;
  const relay = new TransactionRelay({
    self: keys.id,
    mempool: application.mempool,
    log: files.adopt(new SubmissionLog(join(config.dataDir, 'submissions.log')), (it) => it.close()),
    store,
    clock,
    link: network.handover,
    openBlock: () => driver.openBlock(),
    isGathering: () => gathering.isOn(),
    hashOf: (wire) => application.decode(wire).hash,
    publish: (bytes) => network.gossip.publish(TRANSACTIONS_TOPIC, bytes),
    reachesAll: () => {
      const others = roster.peers().filter(({ id }) => !equalBytes(id, keys.id));
      return network.connected().length === others.length;
    },
    notifyWork: (from) => driver.notifyWork(from),
  });
  network.handover.onMessage((from, bytes) => relay.handover.receive(bytes, from));
  driver.onLock(({ transactions }) => relay.handover.locked(transactions));
  driver.onCommit(() => relay.handover.committed());
  return relay;
}

/** Lets a block wait for those who send one transaction after the other. */
export function openBatchLinger(
  { clock }: NodeContext,
  { application, files }: Pick<NodeComponents, 'application' | 'files'>,
  notifyWork: () => void,
): BatchLinger {
  const hasSender = (sender: string): boolean => application.mempool.hasSender(sender);
  const gathering = files.adopt(new BatchLinger({ clock, hasSender, notifyWork }), (it) => it.stop());
  application.onCommit(({ events }) => gathering.committed(events));
  return gathering;
}
