import type { NodeStatus } from '#client/sdk';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';

/** Reports nothing for a network whose rules have no network key yet. */
export function diagnoseNetworkKey({
  networkKey,
  validators,
}: Pick<NodeStatus, 'networkKey' | 'validators'>): Diagnostic[] {
  if (networkKey === undefined) return [];
  const { settled, pending, waitingFor } = networkKey;
  if (pending === 0 && waitingFor.length === 0)
    return [okDiagnostic('shares', `every member holds a share of network key ${settled}`)];
  const names = validators.filter(({ id }) => waitingFor.includes(id)).map(({ name }) => name);
  const problem =
    settled === 0
      ? 'there is no network key yet, so teams and cards cannot be used'
      : pending > 0
        ? 'the network key has not been shared among the present members yet'
        : 'not every member has confirmed its share of the network key';
  return [
    {
      part: 'shares',
      state: 'failed',
      text: `${problem} (waiting for ${names.join(', ') || 'a scheduled change of members'})`,
      safe:
        settled === 0
          ? 'Records and grants do not need this key.'
          : 'The members that hold a share still answer key requests.',
      mend: 'The nodes do this automatically. If it takes more than a minute, call the operators of those members.',
    },
  ];
}
