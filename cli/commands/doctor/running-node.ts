import type { NodeStatus } from '#client/sdk';
import { CLOCK_OFFSET_MS_MAX } from '#node/consensus/head-statements.ts';
import { networkAdvice } from '#node/monitoring/problems.ts';
import { nodeVersion } from '#node/version.ts';
import { describeNetworkCondition, isNetworkWell } from '../status.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';
import { diagnoseNetworkKey } from './network-key.ts';

/** What only a running node knows: the network, the clocks of the others, releases and rules. */
export function diagnoseRunningNode(status: NodeStatus): Diagnostic[] {
  return [
    networkDiagnostic(status),
    clockDiagnostic(status),
    releaseDiagnostic(status),
    rulesDiagnostic(status),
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
        ? 'Wait: the node fetches what it missed, and votes again when it is past what it may have signed.'
        : '"phr status" says more.'),
  };
}

function clockDiagnostic({ othersAheadMs, validators }: NodeStatus): Diagnostic {
  const heard = validators.filter(({ connected, self }) => connected && !self).length;
  if (othersAheadMs === undefined || heard < 2)
    return { part: 'clock', state: 'skipped', text: 'two others must be connected to compare clocks' };
  const text = `${Math.abs(othersAheadMs) / 1000} s ${othersAheadMs > 0 ? 'behind' : 'ahead of'} the others`;
  if (Math.abs(othersAheadMs) <= CLOCK_OFFSET_MS_MAX) return okDiagnostic('clock', text);
  return {
    part: 'clock',
    state: 'failed',
    text,
    safe: 'No wrong data is committed: this node and the others reject each other’s blocks because of their timestamps.',
    mend: 'Turn on NTP: "timedatectl set-ntp true".',
  };
}

function releaseDiagnostic({ version }: NodeStatus): Diagnostic {
  if (version === nodeVersion) return okDiagnostic('release', version);
  return {
    part: 'release',
    state: 'failed',
    text: `the node runs release ${version}, installed is ${nodeVersion}`,
    safe: 'Releases work side by side.',
    mend: 'Start the node again to run what is installed.',
  };
}

function rulesDiagnostic({ rules }: NodeStatus): Diagnostic {
  if (rules === undefined) return { part: 'rules', state: 'skipped', text: 'this release does not say' };
  const { inForce, known, coming } = rules;
  const text = `version ${inForce} in force, up to ${known} known`;
  if (known >= (coming ?? inForce)) return okDiagnostic('rules', text);
  return {
    part: 'rules',
    state: 'failed',
    text: `${text}, version ${coming ?? inForce} needed`,
    safe: 'The data is intact and can still be read.',
    mend: 'Install the newest release and start the node again.',
  };
}
