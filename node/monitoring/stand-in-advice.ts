/** Why a stand-in is not ready, and what the operator can do about it. */
import type { NodeStatus } from '#node/api';

const FAULTS = {
  starting: [
    'has not been given its list yet, because this node is starting or catching up',
    'Wait a minute.',
  ],
  'not-a-member': [
    'is refused: it is not the name of exactly one other member',
    'Set standIn to the name or the id of another member, as "phr member list" shows them.',
  ],
  'too-few-members': [
    'is refused: in a network of two, no third member is left to check a passphrase',
    'Remove standIn until a third member has joined. Staff can use their recovery codes at the other member.',
  ],
  silent: ['does not answer', 'Ask its operator. It keeps the last list that it got.'],
  'no-consent': [
    'has not consented',
    'Ask its operator to add the name of this institution to standsInFor, and to restart the node.',
  ],
  'not-stored': ['could not store the list of your staff', 'Ask its operator to check the disk.'],
  'pages-down': ['does not serve its pages', 'Ask its operator to run "phr doctor".'],
  'no-public-address': [
    'serves its pages only on its own machine',
    'Ask its operator to set api.publicOrigin, and to restart the node.',
  ],
  'addresses-unknown': [
    'cannot tell where a request comes from, so staff.standInNetworks admits nobody',
    'Ask its operator to make the proxy write X-Forwarded-For, to set api.behindProxy, and to restart the node.',
  ],
  failed: [
    'was not given the list of your staff, because of an unexpected error',
    'Run "phr doctor" at both nodes.',
  ],
} as const satisfies Record<string, readonly [problem: string, remedy: string]>;

export type StandInFault = keyof typeof FAULTS;

type StandInStatus = NonNullable<NodeStatus['standIn']>;

/** Whether the setting itself cannot work. The members can change while a node runs, so this never stops it. */
export const isStandInRefused = ({ fault }: StandInStatus): boolean =>
  fault === 'not-a-member' || fault === 'too-few-members';

/** What this node does for a member whose stand-in it is. */
export function describeGuests({
  name,
  isActive,
  hasPassphrases,
}: NonNullable<NodeStatus['standsInFor']>[number]): string {
  if (!isActive) return `this node has the list of ${name}, and stands in if it is away`;
  return hasPassphrases
    ? `${name} is away, and its staff can sign in here`
    : `${name} is away, but its list has no valid passphrase, so its staff need their recovery codes`;
}

/** The state of the stand-in as a clause, and the remedy if it is not ready. */
export function describeStandIn({ name, url, fault, ready, staff }: StandInStatus): {
  text: string;
  mend?: string;
} {
  if (fault === undefined)
    return { text: `${name} is ready at ${url}, for the passphrases of ${ready} of ${staff} staff` };
  const [problem, mend] = Object.hasOwn(FAULTS, fault)
    ? FAULTS[fault as StandInFault]
    : [`is not ready (${fault})`];
  return { text: `${name} ${problem}`, ...(mend && { mend }) };
}
