import { join, resolve } from 'node:path';
import { EXIT, type CliIo, type Command, type ExitCode } from '#cli';
import { CLINIC_COMMAND, DEVNET_COMMAND } from '../entry-points.ts';
import { stopNodes } from '../processes/lifecycle.ts';
import { planDevnet, SEED_DEFAULT } from '../plan.ts';
import { findFreeBasePort } from '../ports.ts';
import { DATA_DEFAULT, removeDevnet, requireNotRunning } from '../prepare.ts';
import { startDevnet } from '../commands/up.ts';
import { DEMO_STEPS, outcomeText, playSteps } from './run.ts';
import { DemoContext } from './context.ts';

/** The demo is written for four nodes. */
const NODES = 4;

const INTRODUCTION = `Four hospitals each run a node on this machine. These people use them:

  Ove, Tom    patients at North Hospital; Ove wears a heart monitor
  Dr Alice    Ove's doctor at North Hospital, who is about to go away
  Dr Bob      a doctor at East Hospital
  Rita        a researcher at East Hospital
  Mallory     a stranger who claims to be a doctor

Each step appears once it has been checked. This takes a minute or two.

`;

const NEXT_STEP = `
To try it in your browser, start the sample clinic:

  ${CLINIC_COMMAND}
`;

export const demoCommand: Command = {
  name: 'demo',
  summary: "play a patient's story on four nodes, and check every step",
  description: `
Starts four nodes with fresh data on free ports, and prints one line for each step of a story. Ove's heart monitor
sends readings. His doctor shares part of his record and goes offline, a colleague treats him, and a study gets its
data. Ove sees all of this, and ends their access. Then nodes crash, and the demo searches them for leaks.

For that search, the demo records the traffic of its own processes in the data directory. On Linux it also reads
their memory; where Linux forbids that, the step is reported as inconclusive.
The exit code is 0 only if no step fails.`,
  options: {
    '--data <directory>': `where the data goes; deleted unless a step fails (default: ${join(DATA_DEFAULT, 'demo')})`,
    '--port <port>': 'first port to try',
    '--keep': 'keep the data even if no step fails',
    '--verbose': 'show the evidence for each step',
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

/**
 * Runs the demo, and always stops every process afterwards.
 * @returns 0 only if no step fails
 */
export async function playDemo({ dataDir, io, keep, verbose, port }: DemoInit): Promise<ExitCode> {
  const begun = performance.now();
  requireNotRunning(dataDir);
  const plan = planDevnet({
    seed: SEED_DEFAULT,
    nodes: NODES,
    basePort: await findFreeBasePort(NODES, port),
  });
  const detail = (text: string): void => (verbose ? io.out(text) : undefined);
  io.out(INTRODUCTION);
  await startDevnet(dataDir, plan, {
    fresh: true,
    recordTraffic: true,
    io: { out: detail, signal: io.signal },
  });
  const demo = new DemoContext({
    dataDir,
    plan,
    signal: io.signal,
  });
  let hasFailed = true;
  try {
    const outcomes = await playSteps(demo, DEMO_STEPS, (outcome) =>
      io.out(`${outcomeText(outcome, verbose)}\n`),
    );
    hasFailed = outcomes.some(({ kind }) => kind === 'failed' || kind === 'skipped');
    const passed = outcomes.filter(({ kind }) => kind === 'passed').length;
    const seconds = ((performance.now() - begun) / 1000).toFixed(0);
    io.out(`\n${passed} of ${DEMO_STEPS.length} steps passed in ${seconds} s.\n`);
    if (!verbose) io.out(`To see the evidence, run "${DEVNET_COMMAND} demo --verbose".\n`);
  } finally {
    await demo.endActors();
    await stopNodes(dataDir);
    if (hasFailed || keep) io.out(`The data, logs and recorded traffic are in ${dataDir}\n`);
    else removeDevnet(dataDir);
  }
  if (hasFailed) return EXIT.error;
  io.out(NEXT_STEP);
  return EXIT.ok;
}
