import { toHex } from '#crypto';
import { approvalsNeeded } from '#consensus/ledger';
import type { WorkerContext } from '../rpc/context.ts';
import { allInstitutions } from '../institutions.ts';
import type { SessionPerson } from '../rpc/protocol.ts';

/** Where an application stands. */
export interface ApplicationStatusView {
  state: string;
  role: SessionPerson['role'];
  home: string;
  registeredHeight: number;
  approvals: number;
  approvalsNeeded: number;
  person: string;
}

/** One's own, read from the proven state. */
export async function getApplicationStatus({
  signedIn,
  signal,
}: WorkerContext): Promise<ApplicationStatusView> {
  const { client, person } = signedIn();
  const self = await client.people.myself({ signal });
  const home = allInstitutions(client).find(({ id }) => toHex(id) === toHex(self?.home ?? id));
  return {
    state: self?.status ?? 'unknown',
    role: person.role,
    home: home?.name ?? '',
    registeredHeight: self?.registeredHeight ?? 0,
    approvals: self?.approvals.length ?? 0,
    approvalsNeeded: approvalsNeeded(person.role),
    person: person.id,
  };
}
