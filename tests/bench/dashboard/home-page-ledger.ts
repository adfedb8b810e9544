import { CHAIN_BLOCKS_MAX } from '#node/api';
import { openClinic, registerAndApprove } from '../../unit/sdk/support/clinic.ts';
import { HOME_PAGE_CALLS } from './home-page-calls.ts';
import { benchWorkerContext, browserLikeClient } from './worker-context.ts';

/**
 * Measures the cost of the home pages on a long ledger, with a browser's cryptography, in one process without
 * a network:
 *
 * node tests/bench/dashboard/home-page-ledger.ts [blocks, default 20000]
 *
 * It runs first with the lists that nodes keep, then from the blocks alone, which takes minutes. Times are
 * the processor times of node and client together.
 */
const BLOCKS = Number(process.argv[2] ?? 20_000);

const { network } = await openClinic();
await registerAndApprove(network, 'ada', 'auditor');
while (network.height < BLOCKS) network.commit([]);
while (network.directory.lists.newest() === undefined);

const print = (text: string): void => void process.stdout.write(`${text}\n`);
print(`${network.height} blocks`);
for (const isWithoutDirectory of [false, true]) {
  for (const [title, name, open] of HOME_PAGE_CALLS) {
    network.tampering = { isWithoutDirectory, chainBlocksMax: CHAIN_BLOCKS_MAX };
    const { client, spent } = browserLikeClient(network, name, { clock: { now: () => network.timeMs } });
    await client.signIn();
    const start = process.cpuUsage();
    await open(benchWorkerContext(client));
    const { user, system } = process.cpuUsage(start);
    const way = isWithoutDirectory ? 'without lists' : 'with lists';
    const megabytes = (spent.bytes / 1e6).toFixed(2);
    print(
      `${title}, ${way}: ${spent.requests} requests, ${megabytes} MB, ${((user + system) / 1e6).toFixed(2)} s`,
    );
  }
}
