import { resolve } from 'node:path';
import { loadConfig } from '#node/config';
import { EXIT, flagOption, numberOption, requiredOption, type Command, type ExitCode } from '../command.ts';
import { describeCertificateExpiry } from './doctor/certificate.ts';
import { DATA_LOSS_MESSAGES } from './check/data-loss-messages.ts';
import { fetchNodeStatus, localApiUrl } from '../fetch-status.ts';
import type { CopyStatus, NodeStatus } from '#client/sdk';

const TIMEOUT_MS_DEFAULT = 5_000;

export const statusCommand: Command = {
  name: 'status',
  summary: 'show the status of the node and the network',
  usage: '--config <file> [--timeout <ms>] [--json]',
  help: `
Asks the node's HTTP API. Exit codes: 0 the network agrees, 3 degraded (no quorum in reach, or the node
catches up; nothing is lost; or ALARM: two certified blocks of one height, or records that no institution
has any more), 4 the node does not answer.

  --config <file>   the node's configuration
  --timeout <ms>    how long to wait for the answer (default ${TIMEOUT_MS_DEFAULT})
  --json            the API's answer as one line of JSON`,
  options: { config: { type: 'string' }, timeout: { type: 'string' }, json: { type: 'boolean' } },
  positionals: { min: 0, max: 0 },
  async run({ values, io }) {
    const timeoutMs = numberOption(values, 'timeout', { min: 1, max: 600_000 }) ?? TIMEOUT_MS_DEFAULT;
    const config = loadConfig(resolve(io.cwd, requiredOption(values, 'config')));
    const answer = await fetchNodeStatus(localApiUrl(config), timeoutMs, io.signal);
    if (!answer.ok) {
      if (flagOption(values, 'json'))
        io.out(`${JSON.stringify({ name: config.name, unavailable: answer.reason })}\n`);
      else io.err(`${config.name} does not answer on port ${config.api.port} (${answer.reason})\n`);
      return EXIT.unavailable;
    }
    io.out(flagOption(values, 'json') ? `${JSON.stringify(answer.status)}\n` : statusText(answer.status));
    return exitCodeForStatus(answer.status);
  },
};

/** What people have to know of the ledger's rules: the versions, what is to come, who can not go along. */
export function rulesRows(status: NodeStatus): [string, string][] {
  const { rules } = status;
  if (rules === undefined) return [];
  const next =
    rules.next === null ? '' : `; version ${rules.next.version} from height ${rules.next.fromHeight}`;
  const rows: [string, string][] = [['rules', `version ${rules.inForce}${next}`]];
  if (rules.inForce > rules.known)
    rows.push([
      'UPDATE',
      `this node's program knows rules up to version ${rules.known}, so it stopped voting. Nothing is lost, and what ` +
        'is here can be read. Install the newest release and start the node again.',
    ]);
  const { coming } = rules;
  if (coming === null) return rows;
  const unready = status.validators.filter((validator) => (validator.rules ?? 0) < coming);
  if (unready.length > 0)
    rows.push(['not ready', `for version ${coming}: ${unready.map(unreadyText).join(', ')}`]);
  else if (rules.next === null)
    rows.push(['ready', `every member knows version ${coming}: "phr member adopt" proposes it`]);
  return rows;
}

/** Of the certificate for TLS, where the node serves one itself. */
function certificateRows({ certificateExpiresAtMs }: NodeStatus): [string, string][] {
  if (certificateExpiresAtMs === undefined) return [];
  const { isGood, text, mend } = describeCertificateExpiry(certificateExpiresAtMs);
  return [
    isGood ? ['certificate', text] : ['CERTIFICATE', `${text}: browsers refuse the pages then. ${mend}`],
  ];
}

const unreadyText = ({ name, release, rules }: NodeStatus['validators'][number]): string =>
  rules === null || rules === undefined
    ? `${name} (has not said)`
    : `${name} (release ${release ?? 'unknown'})`;

export function exitCodeForStatus(status: NodeStatus): ExitCode {
  const isWhole = status.fork === undefined && (status.copies?.lost ?? 0) === 0;
  return status.condition === 'working' && isWhole ? EXIT.ok : EXIT.degraded;
}

/** The network's condition as one sentence. */
export function describeNetworkCondition(status: NodeStatus): string {
  const share = `${status.reachable} of ${status.validators.length} in reach, ${status.quorum} needed`;
  switch (status.condition) {
    case 'working':
      return `working (${share})`;
    case 'stopped':
      return `stopped, nothing is lost (${share})`;
    case 'syncing': {
      if (status.joining !== undefined) return `${syncText(status.joining)} (${share})`;
      const newest = Math.max(status.height, ...status.validators.map(({ height }) => height ?? 0));
      return `catching up, block ${status.height} of ${newest} (${share})`;
    }
  }
}

function statusText(status: NodeStatus): string {
  const rows: [string, string][] = [
    ['node', `${status.name} ${status.node.slice(0, 16)}`],
    [
      'network',
      `${status.network} ${status.chainId.slice(0, 16)}${status.devnet ? ' (development network)' : ''}`,
    ],
    ['condition', describeNetworkCondition(status)],
    ...(status.fork
      ? [
          ['ALARM', `two certified blocks at height ${status.fork.height}: agreement is broken`] as [
            string,
            string,
          ],
        ]
      : []),
    ['height', `${status.height} (round ${status.round}, ${status.phase})`],
    ['block', status.hash],
    ['state root', status.stateRoot],
    ['waiting', `${status.mempool} transactions`],
    ['copies', status.copies === undefined ? 'not counted yet' : replicationText(status.copies)],
    ...(status.copies?.lost
      ? [
          [
            'LOST',
            `${status.copies.lost} records: every institution was asked and none has them. Put back a backup of one that did`,
          ] as [string, string],
        ]
      : []),
    ...(status.lost ?? []).map((part): [string, string] => ['MISSING', DATA_LOSS_MESSAGES[part]]),
    ...certificateRows(status),
    ...rulesRows(status),
    ...status.validators.map((validator): [string, string] => [
      `  ${validator.name}`,
      validator.self
        ? 'this node'
        : `${validator.connected ? 'connected' : 'away'}, height ${validator.height ?? 'not known'}`,
    ]),
  ];
  return `${rows.map(([label, text]) => `${label.padEnd(12)} ${text}`).join('\n')}\n`;
}

function syncText({ part, done, all }: NonNullable<NodeStatus['joining']>): string {
  const share = `${Math.floor((100 * done) / Math.max(1, all))} % is here`;
  return part === 'state'
    ? `taking the ledger from the others, ${share}`
    : `decides with the others, and takes older blocks from them, ${share}`;
}

function replicationText({ records, short, away, lost, secondsLeft, attachments = 0 }: CopyStatus): string {
  if (short + attachments === 0) return `complete (${records} records)`;
  const parts = short === 0 ? [] : [`${short} of ${records} records have too few`];
  if (attachments > 0) parts.push(`${attachments} keyrings and key shares are on their way to this node`);
  if (away > 0) parts.push(`${away} are only with institutions that are away`);
  const isWorking = short > away + lost;
  if (isWorking && secondsLeft === null) parts.push('being made, time not known yet');
  if (isWorking && secondsLeft !== null)
    parts.push(`being made, about ${Math.ceil(secondsLeft / 60)} min left`);
  return parts.join('; ');
}
