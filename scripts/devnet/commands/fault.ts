import { EXIT, type Command } from '#cli';
import { quorum } from '#consensus';
import {
  foreignProcessReport,
  requireNode,
  signalNode,
  startDevnetNode,
  stopNodes,
} from '../processes/lifecycle.ts';
import { removeDevnet } from '../prepare.ts';
import { inspectNodes, waitReady } from '../processes/readiness.ts';
import { aliveProcesses, requireDevnetState } from '../state-file.ts';
import { DATA_OPTION, dataDirOption } from './up.ts';

const FAULTS = ['kill', 'restart', 'pause', 'resume'] as const;
type Fault = (typeof FAULTS)[number];

export const faultCommand: Command = {
  name: 'fault',
  summary: 'kill, restart, pause or resume one node',
  description: `
Injects a fault. "kill" sends SIGKILL, so the node flushes nothing. "restart" starts the node again, killing it first if
it is running. "pause" sends SIGSTOP, so the node keeps its connections but does not answer. "resume" sends SIGCONT.
Windows cannot pause a node.`,
  arguments: { '<fault>': { description: 'what to do', choices: FAULTS }, '<node>': 'name of the node' },
  options: DATA_OPTION,
  async run({ options, positionals, io }) {
    const dataDir = dataDirOption(options, io);
    const [fault, name] = positionals as [Fault, string];
    requireNode(dataDir, name);
    io.out(`${name} ${await applyFault(dataDir, fault, name, io.signal)}\n`);
    return EXIT.ok;
  },
};

async function applyFault(dataDir: string, fault: Fault, name: string, signal: AbortSignal): Promise<string> {
  switch (fault) {
    case 'kill':
      return `killed (pid ${(await signalNode(dataDir, name, 'SIGKILL')).pid})`;
    case 'pause':
      return `paused (pid ${(await signalNode(dataDir, name, 'SIGSTOP')).pid})`;
    case 'resume':
      return `resumed (pid ${(await signalNode(dataDir, name, 'SIGCONT')).pid})`;
    case 'restart': {
      const running = aliveProcesses(requireDevnetState(dataDir)).map((alive) => alive.name);
      if (running.includes(name)) await signalNode(dataDir, name, 'SIGKILL');
      const id = startDevnetNode(dataDir, name);
      const nodes = await inspectNodes(dataDir);
      if (nodes.filter(({ process }) => process === 'running').length < quorum(nodes.length))
        return `is starting as pid ${id.pid}, but too few nodes are running for the network to work`;
      const [status] = await waitReady(dataDir, [name], { signal });
      return `restarted as pid ${id.pid}, height ${status?.height ?? 'not known'}`;
    }
  }
}

export const downCommand: Command = {
  name: 'down',
  summary: 'stop all nodes and keep their data',
  description: 'Asks each node to stop, and kills those that do not. The data is kept.',
  options: DATA_OPTION,
  async run({ options, io }) {
    const dataDir = dataDirOption(options, io);
    const foreign = foreignProcessReport(dataDir);
    const { ended, forced } = await stopNodes(dataDir);
    if (ended.length > 0) io.out(`ended ${ended.join(', ')}\n`);
    else if (foreign === '') io.out('nothing was running\n');
    io.out(foreign);
    if (forced.length > 0) io.out(`${forced.join(', ')} had to be killed\n`);
    return EXIT.ok;
  },
};

export const resetCommand: Command = {
  name: 'reset',
  summary: 'stop all nodes and delete their data',
  description:
    'Stops all nodes and deletes their data. Other files are kept, unless the directory is named .devnet.',
  options: DATA_OPTION,
  async run({ options, io }) {
    const dataDir = dataDirOption(options, io);
    io.out(foreignProcessReport(dataDir));
    await stopNodes(dataDir);
    removeDevnet(dataDir);
    io.out(`removed the devnet in ${dataDir}\n`);
    return EXIT.ok;
  },
};
