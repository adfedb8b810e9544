/** The limits of a pilot, and the progress of its growth to four members (docs/PILOT.md). */
import { epochAt, isPilotKey, MEMBERS_MIN, readNetworkKeys, type Get } from '#consensus/ledger';
import type { CopyStatus, NodeStatus } from '#node/api';

interface Growth {
  readonly get: Get;
  /** The height of the next block. */
  readonly height: number;
  readonly copies: CopyStatus | undefined;
  readonly resharer: { readonly hasMovedAll: boolean };
  readonly identityLog: { hasSingleWitnesses(): boolean };
}

const PENDING_TEXTS: Readonly<Record<string, string>> = {
  'network-key': 'The nodes have yet to renew the network key, which needs all of them running.',
  shares: 'Shares and deposits have not all moved to the present members.',
  copies: 'Records are not all known to have enough copies.',
  names:
    'Some patients can be found by name only while one particular member runs: an administrator must finish their duplicate checks.',
};

/** A fourth member alone is not enough: everything that was dealt among fewer must be dealt again. */
export function pendingGrowth({ get, height, copies, resharer, identityLog }: Growth): string[] {
  if (epochAt(get, height).members.length < MEMBERS_MIN) return ['members'];
  const keys = readNetworkKeys(get);
  const isDone = {
    'network-key':
      keys.some((key) => !isPilotKey(get, key)) && keys.every(({ holders }) => holders.length >= MEMBERS_MIN),
    shares: resharer.hasMovedAll,
    copies: copies !== undefined && copies.short + (copies.attachments ?? 0) === 0,
    names: !identityLog.hasSingleWitnesses(),
  };
  return Object.entries(isDone).flatMap(([part, done]) => (done ? [] : [part]));
}

/** The price of having two or three members, as sentences. */
export function pilotLimits(members: number): string[] {
  return [
    `This is a pilot of ${members} members. It tolerates no dishonest member.`,
    'Two members together can open what otherwise takes three.',
    ...(members === 2
      ? ['It stops while either member is down, and a lost node key cannot be replaced.']
      : []),
  ];
}

/** The warning for a pilot, or for a network that has yet to outgrow one at this node. */
export function pilotWarning({ pilot, validators }: NodeStatus): string | undefined {
  if (pilot === undefined) return undefined;
  if (pilot.pending.includes('members')) return pilotLimits(validators.length).join(' ');
  const left = pilot.pending.map((part) => PENDING_TEXTS[part] ?? `Unfinished: ${part}.`);
  if (pilot.passphrases)
    left.push(
      `Some passphrases (${pilot.passphrases}) work only while one particular member runs, until their owners sign in again.`,
    );
  if (left.length === 0) return undefined;
  return ['This network began as a pilot, and cannot spare a member yet.', ...left].join(' ');
}
