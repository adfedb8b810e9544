import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { EXIT, type CliIo, type Command, type ExitCode } from '#cli';
import { stopNodes } from '../processes/lifecycle.ts';
import { planDevnet, SEED_DEFAULT } from '../plan.ts';
import { findFreeBasePort } from '../ports.ts';
import { requireNotRunning } from '../prepare.ts';
import { DATA_DEFAULT, startDevnet } from '../commands/up.ts';
import { beginCapture, DEMO_STEPS, outcomeText, playSteps } from './run.ts';
import { DemoContext } from './context.ts';

/** The mission is written for these four. */
const NODES = 4;

export const demoCommand: Command = {
  name: 'demo',
  summary: 'run an end-to-end demo on four nodes and check every step',
  description: `
Starts four nodes with fresh data on free ports, runs twelve steps, and prints one line for each. The last step
sets the nodes' clocks a year ahead. The exit code is 0 only if all steps pass.`,
  options: {
    '--data <directory>': `where the data goes; deleted if all steps pass (default: ${join(DATA_DEFAULT, 'demo')})`,
    '--port <port>': 'first port to try',
    '--keep': 'keep the data even if all steps pass',
    '--verbose': 'show the progress of long steps',
  },
  async run({ options, io }) {
    const dataDir = resolve(io.cwd, options.text('data') ?? join(DATA_DEFAULT, 'demo'));
    return await playDemo({
      dataDir,
      io,
      port: options.integer('port', { min: 1024, max: 30_000 }),
      keep: options.flag('keep'),
      verbose: options.flag('verbose'),
    });
  },
};

interface DemoInit {
  dataDir: string;
  io: Pick<CliIo, 'out' | 'signal'>;
  keep: boolean;
  verbose: boolean;
  port: number | undefined;
}

/** Plays the demo. @returns 0 only when all steps are true; whatever happens, nothing is left running */
export async function playDemo({ dataDir, io, keep, verbose, port }: DemoInit): Promise<ExitCode> {
  const begun = performance.now();
  requireNotRunning(dataDir);
  const plan = planDevnet({
    seed: SEED_DEFAULT,
    nodes: NODES,
    basePort: await findFreeBasePort(NODES, port),
  });
  await startDevnet(dataDir, plan, { fresh: true, io });
  const demo = new DemoContext({
    dataDir,
    plan,
    signal: io.signal,
    progress: (text) => (verbose ? io.out(`      ${text}\n`) : undefined),
  });
  let allTrue = false;
  try {
    await beginCapture(demo);
    const outcomes = await playSteps(demo, DEMO_STEPS, (outcome) => io.out(`${outcomeText(outcome)}\n`));
    const count = outcomes.filter(({ kind }) => kind === 'true').length;
    allTrue = count === DEMO_STEPS.length;
    io.out(`${count} of ${DEMO_STEPS.length} true, ${((performance.now() - begun) / 1000).toFixed(0)} s\n`);
  } finally {
    await demo.capture?.end();
    await demo.endActors();
    await stopNodes(dataDir);
    if (allTrue && !keep) rmSync(dataDir, { recursive: true, force: true });
    else io.out(`data, logs and vaults are in ${dataDir}\n`);
  }
  return allTrue ? EXIT.ok : EXIT.error;
}
