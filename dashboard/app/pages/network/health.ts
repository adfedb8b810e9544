import type { NodeStatus } from '#client/sdk';
import { t } from '../../i18n/translate.ts';

/** The colour of the network status. The text never depends on it. */
export type HealthTone = 'waiting' | 'working' | 'stopped' | 'syncing';

export interface NetworkHealth {
  tone: HealthTone;
  headline: string;
  detail: string;
}

const NUMBERS = ['2', '3', '4', '5', '6', '7', '8', '9'] as const;
const PHASES = ['idle', 'proposing', 'preparing', 'committing', 'deciding'] as const;

/** The state of the network in plain words. */
export function networkHealth(status: NodeStatus): NetworkHealth {
  const total = status.validators.length;
  const { quorum, height } = status;
  // Nodes of earlier releases only report how many members are connected.
  const voting = status.voting ?? status.reachable;
  if (status.fork !== undefined)
    return {
      tone: 'stopped',
      headline: t('network.fork', { height: status.fork.height }),
      detail: t('network.fork.detail'),
    };
  const { rules } = status;
  if (rules !== undefined && rules.inForce > rules.known)
    return {
      tone: 'stopped',
      headline: t('network.outdated'),
      detail: t('network.outdated.detail', { inForce: rules.inForce, known: rules.known }),
    };
  if (status.condition === 'working' && status.isReady === false)
    return { tone: 'stopped', headline: t('network.not-ready'), detail: t('network.not-ready.detail') };
  switch (status.condition) {
    case 'working':
      return {
        tone: 'working',
        headline: t('network.working', { reachable: voting, total }),
        detail: [toleranceOf(status, voting - quorum), copiesOf(status)].join(' ').trim(),
      };
    case 'stopped': {
      const count = quorum - voting;
      return {
        tone: 'stopped',
        headline: t('network.stopped', { reachable: voting, total }),
        // Blocks can stop even though a quorum is voting. In that case there are no missing members to
        // report.
        detail:
          count > 0
            ? t('network.stopped.detail', { count, number: numberWord(count) })
            : t('shell.network.stopped'),
      };
    }
    case 'syncing': {
      const { joining } = status;
      if (joining !== undefined)
        return {
          tone: 'syncing',
          headline: t('network.syncing'),
          detail: t(`network.syncing.${joining.part}`, { percent: percentOf(joining) }),
        };
      const newest = Math.max(height, ...status.validators.map((one) => one.height ?? 0));
      return {
        tone: 'syncing',
        headline: t('network.syncing'),
        detail: height === 0 ? t('network.syncing.none') : t('network.syncing.block', { height, newest }),
      };
    }
  }
}

/** The health to show when the node is unreachable: its last report, marked as out of date. */
export function healthWhenDisconnected(last: NodeStatus | undefined): NetworkHealth {
  return {
    tone: 'waiting',
    headline: t('network.silent'),
    detail:
      last === undefined
        ? t('network.silent.never')
        : t('network.silent.last', { headline: networkHealth(last).headline }),
  };
}

/** A pilot's spare votes say nothing about its keys and copies, so no margin is promised until it has grown. */
function toleranceOf({ pilot }: NodeStatus, spare: number): string {
  if (pilot === undefined) return marginOf(spare);
  if (pilot.pending.length === 0) return `${marginOf(spare)} ${t('network.pilot.grown')}`;
  const limits = t(pilot.pending.includes('members') ? 'network.pilot' : 'network.pilot.growing');
  return spare > 0 ? limits : `${limits} ${marginOf(spare)}`;
}

function marginOf(spare: number): string {
  if (spare <= 0) return t('network.margin.none');
  return t('network.margin', { count: spare, number: numberWord(spare) });
}

const percentOf = ({ done, all }: { readonly done: number; readonly all: number }): number =>
  Math.floor((100 * done) / Math.max(1, all));

/** A warning about missing replicas of records; empty if none is missing. */
function copiesOf({ copies }: NodeStatus): string {
  if (copies === undefined || copies.short === 0) return '';
  const { records, short, away, lost } = copies;
  if (lost > 0) return t('network.copies.lost', { lost });
  return away > 0 ? t('network.copies.away', { away }) : t('network.copies.short', { short, records });
}

function numberWord(count: number): string {
  const known = NUMBERS.find((each) => Number(each) === count);
  return known === undefined ? String(count) : t(`network.number.${known}`);
}

/** Whether a member is connected and voting, as far as this node can tell. */
export function isVoting({
  self,
  connected,
  silence,
  isClockPaused,
  needsUpdate,
}: NodeStatus['validators'][number]): boolean {
  return (self || connected) && silence === undefined && !isClockPaused && !needsUpdate;
}

/** An institution's status, as this node sees it. */
export function institutionStatus(validator: NodeStatus['validators'][number], ownHeight: number): string {
  const { height } = validator;
  if (validator.self) return t('network.at', { height: ownHeight });
  if (height === null) return t(validator.connected ? 'network.at.connected' : 'network.at.never');
  if (!validator.connected) return t('network.at.last', { height });
  const behind = ownHeight - height;
  return behind > 0 ? t('network.at.behind', { height, behind }) : t('network.at', { height });
}

/** Describes the protocol's current phase. An unknown phase is shown by its name. */
export function phaseText(phase: string): string {
  const known = PHASES.find((each) => each === phase);
  return known === undefined ? phase : t(`network.phase.${known}`);
}

/** The first hex digits of an id or hash, grouped for readability. */
export function shortHash(hash: string): string {
  return `${hash.slice(0, 4)} ${hash.slice(4, 8)} ${hash.slice(8, 12)}`;
}
