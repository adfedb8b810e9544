import { createNativeBackend } from '#crypto/native';
import { RULES_KNOWN } from '#consensus/ledger';
import {
  CATEGORIES,
  categoryOf,
  clinicalMonthOf,
  encodeObservation,
  keywordsOf,
  simulateWearable,
} from '#client/clinical';
import {
  ClientError,
  emptyProfile,
  ledgerRefusalOf,
  type PhrClient,
  type Profile,
  type UploadRecord,
} from '#client/sdk';
import { FakeNetwork } from './fake-network.ts';

export const NOVEMBER = '2026-11';
export const CLINIC_MONTHS = ['2026-10', NOVEMBER, '2026-12', 'all'] as const;

export interface Clinic {
  readonly network: FakeNetwork;
  readonly maria: PhrClient;
  readonly alice: PhrClient;
  readonly bob: PhrClient;
  readonly administrators: readonly PhrClient[];
}

/** Registers a person at institution `home`, with as many approvals as the role needs. */
export async function registerAndApprove(
  network: FakeNetwork,
  name: string,
  role: 'patient' | 'doctor' | 'researcher' | 'auditor' | 'staff',
  home = 0,
  profile?: Partial<Profile>,
): Promise<PhrClient> {
  const client = network.client(network.person(name), { node: home });
  await client.people.register({
    role,
    home: network.nodes[home]!.id,
    ...(profile && { profile: { ...emptyProfile, ...profile } }),
  });
  for (const keys of network.administrators[home]!) {
    const administrator = network.client(keys, { node: home });
    const { remaining } = await administrator.people.approve(client.keys.id);
    if (remaining === 0) break;
  }
  return client;
}

/**
 * Maria and her doctor Alice at one institution, and Bob at another, under the newest ledger rules or the
 * given ones.
 */
export async function openClinic(rules = RULES_KNOWN): Promise<Clinic> {
  const network = new FakeNetwork(await createNativeBackend(), 4, rules);
  const maria = await registerAndApprove(network, 'maria', 'patient');
  const alice = await registerAndApprove(network, 'alice', 'doctor');
  const bob = await registerAndApprove(network, 'bob', 'doctor', 1);
  const administrators = network.administrators[0]!.map((keys) => network.client(keys));
  await administrators[0]!.care.assign(maria.keys.id, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id);
  return { network, maria, alice, bob, administrators };
}

/** Has the members vote for the newest rules. */
export async function adoptNewestRules(network: FakeNetwork): Promise<void> {
  const voters = network.administrators
    .slice(0, 3)
    .flatMap((pair, node) => pair.map((keys) => network.client(keys, { node })));
  const { hash } = await voters[0].submit('rules.propose', {
    version: RULES_KNOWN,
    fromHeight: network.height + 2,
  });
  for (const voter of voters.slice(1)) await voter.submit('membership.vote', { proposal: hash });
  network.commit([]);
}

/**
 * Like `openClinic`, but Maria's boxes still list her seeds, as they do before her first committed
 * generation.
 */
export async function openClinicWithSeedLists(rules = RULES_KNOWN): Promise<Clinic> {
  const clinic = await openClinic(3);
  if (rules > 3) await adoptNewestRules(clinic.network);
  return clinic;
}

/** Wearable readings of one day, ready for upload. */
export function wearableReadings(count: number, startMs = Date.UTC(2026, 10, 22), seed = 1): UploadRecord[] {
  const init = { seed, subject: 'Patient/1', startMs, endMs: startMs + count * 60_000, intervalMs: 60_000 };
  return [...simulateWearable(init)].map((observation) => {
    const [category, month] = [categoryOf(observation), clinicalMonthOf(observation)];
    return {
      resource: encodeObservation(observation),
      category,
      month,
      keywords: keywordsOf(observation, { category, month }),
    };
  });
}

export const selectAllRecords = (patient: Uint8Array) => ({
  patient,
  categories: CATEGORIES,
  months: CLINIC_MONTHS,
});

export const resourceTexts = (list: readonly { resource: Uint8Array }[]): string[] =>
  list.map(({ resource }) => new TextDecoder().decode(resource)).toSorted();

/** The code with which a call fails: the ledger's or node's for a refusal, or else the client's. */
export async function failureCode(run: Promise<unknown>): Promise<string> {
  try {
    await run;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return ledgerRefusalOf(error) ?? error.api?.code ?? error.code;
  }
  return 'nothing thrown';
}
