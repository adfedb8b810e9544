import { resolve } from 'node:path';
import type { Backend } from '#crypto';
import { EXIT, flagOption, requiredOption, type Command, type ExitCode } from '../../command.ts';
import { diagnoseCertificate } from './certificate.ts';
import { diagnoseFiles } from './files.ts';
import { diagnosePeers } from './peers.ts';
import { diagnoseRunningNode } from './running-node.ts';
import type { Diagnostic } from './diagnostic.ts';

/** Without these no node starts. */
const REQUIRED_PARTS: ReadonlySet<Diagnostic['part']> = new Set(['config', 'genesis', 'key']);

export const doctorCommand: Command = {
  name: 'doctor',
  summary: "find what is wrong with a node's surroundings, and how to mend it",
  usage: '--config <file> [--json]',
  help: `
Looks at files and their rights, disk, ports, the names under which the pages are reached, the other members, the
clock, release and rules, whether the node runs or not. Changes nothing, and contacts only addresses that the
configuration and the genesis name. Run it as the node's user.

Exit codes: 0 all is well, 1 the node cannot start like this, 3 something else is wrong, 4 the node does not answer.

  --config <file>   the node's configuration
  --json            the points as one line of JSON`,
  options: { config: { type: 'string' }, json: { type: 'boolean' } },
  positionals: { min: 0, max: 0 },
  async run({ values, io }) {
    const { createNativeBackend } = await import('#crypto/native');
    const configFile = resolve(io.cwd, requiredOption(values, 'config'));
    const symptoms = await diagnoseNode(configFile, await createNativeBackend());
    io.out(
      flagOption(values, 'json') ? `${JSON.stringify(symptoms)}\n` : symptoms.map(formatDiagnostic).join(''),
    );
    return exitCodeForDiagnostics(symptoms);
  },
};

async function diagnoseNode(configFile: string, backend: Backend): Promise<Diagnostic[]> {
  const { symptoms, config, genesis, self } = await diagnoseFiles(configFile, backend);
  if (config === undefined) return symptoms;
  // Node's part for HTTP takes a third of the time in which every other command has begun.
  const { diagnoseApi, diagnoseDashboard, diagnosePorts } = await import('./endpoints.ts');
  const { symptom, status } = await diagnoseApi(config, self);
  const around = await Promise.all([
    diagnosePorts(config, status !== undefined),
    status === undefined ? [] : diagnoseDashboard(config, status.node),
    diagnosePeers(config, genesis, self, status),
    status === undefined ? [] : diagnoseRunningNode(status),
  ]);
  return [...symptoms, symptom, ...diagnoseCertificate(config), ...around.flat()];
}

function formatDiagnostic({ part, state, text, safe, mend }: Diagnostic): string {
  const more = [safe, mend].filter((sentence) => sentence !== undefined);
  const end = more.length === 0 ? '' : `. ${more.join(' ')}`;
  return `${state.padEnd(8)} ${part.padEnd(8)} ${text}${end}\n`;
}

function exitCodeForDiagnostics(symptoms: readonly Diagnostic[]): ExitCode {
  const failed = symptoms.filter(({ state }) => state === 'failed').map(({ part }) => part);
  if (failed.some((part) => REQUIRED_PARTS.has(part))) return EXIT.error;
  if (failed.includes('api')) return EXIT.unavailable;
  return failed.length > 0 ? EXIT.degraded : EXIT.ok;
}
