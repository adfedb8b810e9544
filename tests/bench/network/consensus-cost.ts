/**
 * Processor time of one small transaction, on all nodes together. Linux only.
 *
 *   node tests/bench/network/consensus-cost.ts [nodes, default 4] [rounds, default 5]
 *
 * The warm-up counts transactions, not seconds, so that a slow machine compiles as much code as a fast one.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startDevnet } from '../../../scripts/devnet/commands/up.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { readDevnetState } from '../../../scripts/devnet/state-file.ts';
import { admitPatients, type TransactionSender } from '../../e2e/support/transaction-sender.ts';
import { UnitSampler } from '../jobs/unit-sampler.ts';
import { devnetCpuSeconds } from './cpu-time.ts';
import { leanFetch } from './lean-fetch.ts';

const LOADS = [
  { senders: 64, warmUp: 1920, round: 640 },
  { senders: 1, warmUp: 300, round: 80 },
];
const [nodes, rounds] = [Number(process.argv[2] ?? 4), Number(process.argv[3] ?? 5)];
const folder = mkdtempSync(join(tmpdir(), 'phr-bench-consensus-'));
const plan = planDevnet({ seed: 'bench', nodes, basePort: await findFreeBasePort(nodes, 20_000) });

async function send(senders: readonly TransactionSender[], count: number): Promise<void> {
  let left = count;
  await Promise.all(
    senders.map(async (sender) => {
      while (left-- > 0) await sender.submit(sender.report());
    }),
  );
}

async function cleanUp(): Promise<void> {
  if (readDevnetState(folder) !== undefined) await stopNodes(folder);
  rmSync(folder, { recursive: true, force: true });
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void cleanUp().finally(() => process.exit(1)));
try {
  using sampler = new UnitSampler();
  await startDevnet(folder, plan, {
    fresh: true,
    io: { out: () => undefined, signal: new AbortController().signal },
  });
  const patients = await admitPatients(plan, new Uint8Array(readFileSync(genesisFile(folder))), 64, {
    fetch: leanFetch,
  });
  for (const { senders, warmUp } of LOADS) await send(patients.slice(0, senders), warmUp);
  for (const { senders, round } of LOADS) {
    const units: string[] = [];
    for (let i = 0; i < rounds; i++) {
      const [fromMs, before] = [Date.now(), devnetCpuSeconds(folder)];
      await send(patients.slice(0, senders), round);
      const eachMs = ((devnetCpuSeconds(folder) - before) * 1000) / round;
      units.push((eachMs / sampler.between(fromMs, Date.now())).toFixed(1));
    }
    console.log(`${nodes} nodes, ${senders} sending: ${units.join(', ')} units a transaction`);
  }
} finally {
  await cleanUp();
}
process.exit();
