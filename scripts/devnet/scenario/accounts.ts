import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nobleBackend, toHex } from '#crypto';
import { SAMPLE_ACCOUNTS_PATH, type SampleAccount } from '#node/api/sample-accounts.ts';
import type { DevnetPlan, Scenario } from '../plan.ts';
import { seededPassphrase, seededPersonKeys } from '../seeded-keys.ts';
import { CLINIC_PEOPLE, clinicAdministrators, clinicDisplayName } from './clinic-people.ts';
import type { ScenarioCast } from './cast.ts';

const MAIN_PEOPLE = [
  ['alice-berg', 'doctor', 'storage'],
  ['ove-lindqvist', 'patient', 'accesses'],
  ['bob-whitfield', 'doctor', 'network'],
  ['henrik-solberg', 'researcher', 'study'],
] as const;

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

/** The tutorial's people, whom the sign-in form offers with one click. */
export function sampleAccounts(plan: DevnetPlan): SampleAccount[] {
  const all = seededAccounts(plan, 'clinic');
  return MAIN_PEOPLE.flatMap(([account, role, suggestion]) =>
    all
      .filter(({ name }) => name === account)
      .map(({ name, passphrase, person, institution, url }) => ({
        name,
        passphrase,
        person,
        role,
        suggestion,
        institution,
        url,
      })),
  );
}

/** Puts the main people on the sign-in form of every node, which looks for this file beside its genesis. */
export function offerSampleAccounts(dataDir: string, plan: DevnetPlan): void {
  writeFileSync(join(dataDir, SAMPLE_ACCOUNTS_PATH), JSON.stringify(sampleAccounts(plan)));
}

/** Tells a new user where to sign in. The page there says who the people are. */
export function clinicInvitation(plan: DevnetPlan): string {
  return `The sample clinic is ready.\nOpen ${sampleAccounts(plan)[0]?.url ?? ''} and select a person to sign in.\n`;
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
