import { nobleBackend, toHex } from '#crypto';
import type { DevnetPlan, Scenario } from '../plan.ts';
import { seededPassphrase, seededPersonKeys } from '../seeded-keys.ts';
import { CLINIC_PEOPLE, clinicAdministrators, clinicDisplayName } from './clinic-people.ts';
import type { ScenarioCast } from './cast.ts';

/** An account that can sign in. DEV ONLY. */
export interface SeededAccount {
  /** Account name. */
  name: string;
  /** The display name. */
  person: string;
  role: string;
  institution: string;
  /** The outcome of the application. */
  state: string;
  id: string;
  passphrase: string;
  url: string;
}

/** All accounts of a devnet, administrators last. */
export function seededAccounts(plan: DevnetPlan, scenario: Scenario): SeededAccount[] {
  const people = scenario === 'clinic' ? CLINIC_PEOPLE : [];
  return [...people, ...clinicAdministrators(plan.nodes)].map((one) => ({
    name: one.account,
    person: clinicDisplayName(one),
    role: one.role,
    institution: one.home,
    state: one.outcome === 'half' ? 'pending' : one.outcome,
    id: toHex(seededPersonKeys(nobleBackend, plan.seed, one.account).id),
    passphrase: seededPassphrase(plan.seed, one.account),
    url: plan.nodes.find(({ name }) => name === one.home)?.dashboardUrl ?? '',
  }));
}

/** Tells a new user where to sign in, both as a doctor and as one of that doctor's patients. */
export function clinicInvitation(plan: DevnetPlan): string {
  const accounts = seededAccounts(plan, 'clinic').filter(({ name }) =>
    ['alice-berg', 'ove-lindqvist'].includes(name),
  );
  const rows = accounts.map(
    ({ role, name, passphrase }) =>
      `  as a ${role.padEnd(9)}account name: ${name.padEnd(15)}passphrase: ${passphrase}\n`,
  );
  return `The sample clinic is ready. Open ${accounts[0]?.url ?? ''} and sign in:\n\n${rows.join('')}`;
}

/** Formats the accounts as a table for the terminal. */
export function accountTable(accounts: readonly SeededAccount[]): string {
  const row = (cells: readonly [string, string, string, string, string, string, string]): string =>
    [20, 20, 14, 7, 10, 38, 0]
      .map((width, i) => (cells[i] ?? '').padEnd(width))
      .join('')
      .trimEnd();
  const rows = accounts.map(({ name, person, role, institution, state, passphrase, url }) =>
    row([name, person, role, institution, state, passphrase, url]),
  );
  return `${[row(['account', 'name', 'role', 'home', 'state', 'passphrase', 'dashboard']), ...rows].join('\n')}\n`;
}

/** Adds a passphrase to each person's account at their home node. The people must already be registered. */
export async function openAccounts(
  cast: ScenarioCast,
  people: readonly { account: string }[],
  signal: AbortSignal,
): Promise<void> {
  for (const { account: name } of people) {
    signal.throwIfAborted();
    const passphrase = cast.passphrase(name);
    await cast.client(name).account.addPassphrase({ name, passphrase }, { signal });
  }
}
