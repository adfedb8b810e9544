import {
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  readSync,
  statSync,
  unwatchFile,
  watchFile,
} from 'node:fs';
import { describeNetworkCondition, EXIT, JSON_OPTION, type Command, type ExitCode } from '#cli';
import { describeServers, hospitalVariables } from '../hospital/services.ts';
import { nodeFiles } from '../processes/spawn.ts';
import { requireNode } from '../processes/lifecycle.ts';
import type { DevnetPlan } from '../plan.ts';
import { genesisFile, sampleCardFile } from '../prepare.ts';
import { inspectNodes, type DevnetNodeState } from '../processes/readiness.ts';
import { accountTable, seededAccounts } from '../scenario/accounts.ts';
import { shellQuote } from '../shell-quote.ts';
import { requireDevnetState } from '../state-file.ts';
import { DATA_OPTION, dataDirOption } from './up.ts';

const LOG_LINES_DEFAULT = 40;
const FOLLOW_MS = 200;

export const devnetStatusCommand: Command = {
  name: 'status',
  summary: 'show the process, height and condition of each node',
  description: `
Shows the process, height and condition of each node.

Exit codes: 0 all nodes answer and agree, 3 some do not, 4 none answers.`,
  options: { ...DATA_OPTION, ...JSON_OPTION },
  async run({ options, io }) {
    const views = await inspectNodes(dataDirOption(options, io));
    if (options.flag('json')) {
      io.out(
        `${JSON.stringify(views.map((view) => ({ name: view.node.name, pid: view.pid ?? null, process: view.process, ...(view.answers ? { status: view.status } : { reason: view.reason }) })))}\n`,
      );
    } else {
      for (const view of views) io.out(`${statusRow(view)}\n`);
    }
    return exitCodeForNodes(views);
  },
};

export function exitCodeForNodes(views: readonly DevnetNodeState[]): ExitCode {
  if (!views.some((view) => view.answers)) return EXIT.unavailable;
  return views.every((view) => view.answers && view.status.condition === 'working') ? EXIT.ok : EXIT.degraded;
}

function statusRow(view: DevnetNodeState): string {
  const head =
    `${view.node.name.padEnd(6)} ${view.pid === undefined ? 'no process' : `pid ${view.pid}`}`.padEnd(20);
  if (!view.answers) return `${head} ${view.process === 'stopped' ? 'paused' : view.reason}`;
  const { height, stateRoot } = view.status;
  return `${head} height ${height}  root ${stateRoot.slice(0, 12)}  ${describeNetworkCondition(view.status)}  ${view.node.dashboardUrl}`;
}

export const envCommand: Command = {
  name: 'env',
  summary: 'print addresses and files as shell variables',
  description: 'Prints addresses and files as shell variables. Load them with eval "$(phr devnet env)".',
  options: DATA_OPTION,
  run({ options, io }) {
    const dataDir = dataDirOption(options, io);
    const { plan } = requireDevnetState(dataDir);
    const print = (name: string, value: string): void => io.out(`export ${name}=${shellQuote(value)}\n`);
    print('PHR_GENESIS', genesisFile(dataDir));
    for (const node of plan.nodes) print(`PHR_${node.name.toUpperCase()}_API`, node.apiUrl);
    for (const [name, value] of Object.entries(hospitalVariables(dataDir, plan))) print(name, value);
    return EXIT.ok;
  },
};

export const accountsCommand: Command = {
  name: 'accounts',
  summary: 'list the test accounts and their passphrases',
  description: `
Lists the administrators and the people of the scenario. Each signs in with account name and passphrase at their own
institution's dashboard. Their keys are computed from the public seed, and a real node refuses them.

For the clinic, the text also gives the card of a patient who has no account, and the addresses of its servers.`,
  options: { ...DATA_OPTION, ...JSON_OPTION },
  run({ options, io }) {
    const dataDir = dataDirOption(options, io);
    const { plan, scenario } = requireDevnetState(dataDir);
    const accounts = seededAccounts(plan, scenario ?? 'empty');
    if (options.flag('json')) io.out(`${JSON.stringify(accounts)}\n`);
    else
      io.out(
        `DEV ONLY: anybody can compute these.\n${accountTable(accounts)}${clinicDetails(dataDir, plan)}`,
      );
    return EXIT.ok;
  },
};

/** Empty for a devnet without the clinic. The clinics of earlier releases did not keep the card. */
function clinicDetails(dataDir: string, plan: DevnetPlan): string {
  const file = sampleCardFile(dataDir);
  const card = existsSync(file)
    ? `Erna Vogel has no account. Her card is ${readFileSync(file, 'utf8')}\n`
    : '';
  return [card, describeServers(dataDir, plan)].map((part) => part && `\n${part}`).join('');
}

export const logsCommand: Command = {
  name: 'logs',
  summary: 'print the latest log lines',
  arguments: { '[node]': 'name of a node (default: all)' },
  options: {
    '--lines <n>': `number of lines for each node (default: ${LOG_LINES_DEFAULT})`,
    '--follow': 'keep printing until Ctrl-C',
    ...DATA_OPTION,
  },
  async run({ options, positionals, io }) {
    const dataDir = dataDirOption(options, io);
    const lines = options.integer('lines', { min: 1, max: 100_000 }) ?? LOG_LINES_DEFAULT;
    const [only] = positionals;
    const nodes = only === undefined ? requireDevnetState(dataDir).plan.nodes : [requireNode(dataDir, only)];
    const files = nodes.map((node) => nodeFiles(dataDir, node.name).log);
    for (const file of files) {
      if (!existsSync(file)) continue;
      const text = readFileSync(file, 'utf8').trimEnd().split('\n').slice(-lines).join('\n');
      if (text !== '') io.out(`${text}\n`);
    }
    if (!options.flag('follow')) return EXIT.ok;
    for (const file of files) follow(file, (text) => io.out(text));
    await new Promise<void>((done) => {
      if (io.signal.aborted) done();
      else io.signal.addEventListener('abort', () => done(), { once: true });
    });
    for (const file of files) unwatchFile(file);
    return EXIT.ok;
  },
};

function follow(file: string, write: (text: string) => void): void {
  let at = existsSync(file) ? statSync(file).size : 0;
  watchFile(file, { interval: FOLLOW_MS }, (now) => {
    if (now.size < at) at = 0;
    const chunk = Buffer.alloc(now.size - at);
    if (chunk.length === 0) return;
    const descriptor = openSync(file, 'r');
    try {
      at += readSync(descriptor, chunk, 0, chunk.length, at);
    } finally {
      closeSync(descriptor);
    }
    write(chunk.toString('utf8'));
  });
}
