import type { NodeStatus } from '#client/sdk';
import { RULES } from '#consensus/ledger';
import { allowsRestart, describeClock, namesOf, networkAdvice } from '#node/monitoring/network-advice.ts';
import { findProblems, FORK_ADVICE, type Problem } from '#node/monitoring/problems.ts';
import { describeDuration } from '#node/monitoring/time-text.ts';
import { nodeVersion } from '#node/version.ts';
import { DATA_LOSS_MESSAGES } from '../check/data-loss-messages.ts';
import { describeNetworkCondition, isNetworkWell } from '../status.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';
import { diagnoseNetworkKey } from './network-key.ts';

/** The kinds of problem in the node's status that no other check of `phr doctor` covers. */
const RELAYED_PARTS: ReadonlySet<Problem['part']> = new Set([
  'log',
  'pilot',
  'indexing',
  'line',
  'storage',
  'holders',
  'requests',
  'mail',
  'openid',
  'setting',
  'disk',
  'damage',
  'archive',
]);

/** Findings that need a running node: the network, the other members' clocks, releases and rules. */
export function diagnoseRunningNode(status: NodeStatus): Diagnostic[] {
  // Damaged files are left out, because `diagnoseStorage` names each of them.
  const disk = status.disk && { disk: { ...status.disk, damaged: 0, unrepaired: 0 } };
  return [
    networkDiagnostic(status),
    ...alarmDiagnostics(status),
    ...findProblems({ ...status, ...disk }).filter(({ part }) => RELAYED_PARTS.has(part)),
    ...(status.lost ?? []).map((part): Diagnostic => ({
      part: 'damage',
      state: 'warning',
      text: DATA_LOSS_MESSAGES[part],
    })),
    clockDiagnostic(status),
    releaseDiagnostic(status),
    ...runtimeDiagnostics(status),
    rulesDiagnostic(status),
    ...recoveryDiagnostics(status),
    ...diagnoseNetworkKey(status),
  ];
}

function networkDiagnostic(status: NodeStatus): Diagnostic {
  const text = describeNetworkCondition(status);
  const advice = networkAdvice(status);
  if (isNetworkWell(status))
    return advice === undefined
      ? okDiagnostic('network', text)
      : { part: 'network', state: 'warning', text, mend: advice };
  return {
    part: 'network',
    state: 'failed',
    text,
    safe: 'The records that this node holds can still be read.',
    mend:
      advice ??
      (status.condition === 'syncing'
        ? 'Wait. The node fetches what it missed, and votes again once the network has moved past its earlier votes.'
        : '"phr status" says more.'),
  };
}

function* alarmDiagnostics({ fork, copies }: NodeStatus): Generator<Diagnostic> {
  if (fork) {
    const text = `two certified blocks at height ${fork.height}: agreement is broken`;
    yield { part: 'network', state: 'failed', text, mend: FORK_ADVICE };
  }
  if (copies?.lost) {
    const text = `${copies.lost} records are lost: every institution was asked and none has them`;
    yield { part: 'network', state: 'failed', text, mend: 'Restore a backup that has them.' };
  }
}

function clockDiagnostic(status: NodeStatus): Diagnostic {
  const { futureBlock } = status;
  const problem = findProblems(status).find(({ part }) => part === 'clock');
  if (problem !== undefined) {
    const [text = '', ...advice] = problem.text.split('. ');
    const safe = "A block's time is accepted only if a quorum of clocks agree with it.";
    return { part: 'clock', state: problem.state, text, safe, mend: advice.join('. ') };
  }
  if (futureBlock !== undefined) {
    const text = `${describeDuration(futureBlock.aheadMs)} behind the newest block`;
    return { part: 'clock', state: 'failed', text, mend: 'Follow the advice under "network".' };
  }
  const offset = describeClock(status);
  return offset === undefined
    ? { part: 'clock', state: 'skipped', text: 'too few other members are connected to compare clocks' }
    : okDiagnostic('clock', offset);
}

/**
 * Checks that the network could be restarted after a disaster. This must be fixed in advance, because a
 * stopped network cannot vote.
 */
function recoveryDiagnostics(status: NodeStatus): Diagnostic[] {
  if (allowsRestart(status)) return [];
  const needed = RULES.networkRestart;
  const unready = status.validators.filter(({ rules }) => (rules ?? 0) < needed);
  const { next } = status.rules ?? {};
  let mend = `Update the programs under "clients" at every member, then have an administrator run "phr member adopt".`;
  if (unready.length > 0) mend = `First these members must run an updated node: ${namesOf(unready)}.`;
  if (next && next.version >= needed) mend = `Version ${next.version} applies from block ${next.fromHeight}.`;
  if (status.condition === 'stopped')
    mend = 'The members can vote for newer rules only once the network works again.';
  return [
    {
      part: 'recovery',
      state: 'warning',
      text: `disaster recovery needs version ${needed} of the ledger rules, which this network has not adopted`,
      safe: 'The network survives one lost disk at a time. If too many are lost at once, it stops permanently, even with backups.',
      mend,
    },
  ];
}

function releaseDiagnostic({ version }: NodeStatus): Diagnostic {
  if (version === nodeVersion) return okDiagnostic('release', version);
  return {
    part: 'release',
    state: 'failed',
    text: `the node runs release ${version}, but ${nodeVersion} is installed`,
    safe: 'Nodes with different releases can work together.',
    mend: 'Restart the node. If its release stays the same, its service runs another installation: renew the units with this "phr" (INSTALL.md, "Renew the units").',
  };
}

/** A unit names the path of one Node.js, so installing another changes `phr` but not the service. */
function runtimeDiagnostics({ nodejs }: NodeStatus): Diagnostic[] {
  if (nodejs === undefined) return [];
  const text = `the node runs on Node.js ${nodejs}`;
  const own = process.versions.node;
  if (own.localeCompare(nodejs, 'en', { numeric: true }) <= 0) return [okDiagnostic('nodejs', text)];
  const mend = 'Renew the units and restart the node, as "Update Node.js" in OPERATING.md describes.';
  return [{ part: 'nodejs', state: 'warning', text: `${text}, but ${own} is installed`, mend }];
}

function rulesDiagnostic({ rules, condition }: NodeStatus): Diagnostic {
  if (rules === undefined)
    return { part: 'rules', state: 'skipped', text: 'this release does not report it' };
  const { inForce, known, next } = rules;
  const text = `version ${inForce} in force, up to ${known} known`;
  // A version that other members merely know is not needed until they have voted for it.
  const needed = Math.max(inForce, next?.version ?? 0);
  if (known === needed) return okDiagnostic('rules', text);
  if (known > needed)
    return {
      part: 'rules',
      state: 'failed',
      text: `${text}, and the members have not voted for version ${known}`,
      safe: 'The data is intact, but the faults that newer rules cure remain (upgrading/older-networks.md).',
      mend:
        condition === 'stopped'
          ? 'Vote once the network works again.'
          : 'Update every node, and then have an administrator run "phr member adopt".',
    };
  return {
    part: 'rules',
    state: 'failed',
    text: `${text}, version ${needed} needed${next && known >= inForce ? ` from block ${next.fromHeight}` : ''}`,
    safe: 'The data is intact and can still be read.',
    mend: 'Install the newest release and start the node again.',
  };
}
