/** Finds the accounts that are still active although the provider refuses their users, as after somebody has left. */
import type { NodeStatus } from '#node/api';
import type { NodeServices } from '#node/services';

type Unsuspended = NonNullable<NodeStatus['staffSignIn']>['unsuspended'];

export class Leavers {
  readonly #services: Pick<NodeServices, 'account' | 'linkedStaff'>;
  /** The ledger does not lead from a login to its account, so all staff are searched once for each new refusal. */
  #known = { refusals: '', accounts: [] as Uint8Array[] };

  constructor(services: Pick<NodeServices, 'account' | 'linkedStaff'>) {
    this.#services = services;
  }

  /** @param refusals the time of each refusal, by login */
  find(refusals: ReadonlyMap<string, number>): Unsuspended {
    if (refusals.size === 0) return undefined;
    const mark = [...refusals].join();
    const staff = mark === this.#known.refusals ? undefined : this.#services.linkedStaff();
    if (staff !== undefined) {
      const accounts = staff.filter(({ login }) => refusals.has(login ?? '')).map(({ id }) => id);
      this.#known = { refusals: mark, accounts };
    }
    const times = this.#known.accounts.flatMap((id) => {
      const account = this.#services.account(id);
      return (account?.state === 'active' ? refusals.get(account.login ?? '') : undefined) ?? [];
    });
    return times.length === 0 ? undefined : { count: times.length, sinceMs: Math.min(...times) };
  }
}
