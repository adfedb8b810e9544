/** `phr-mesh/testing`: the in-memory network, for the tests of applications. */
import type { Backend, PersonRole, PhrClient, ProfileInit } from '#client';
import { ClientError, derivePersonKeys, emptyProfile, nobleBackend, writeOwnerOnce } from '#client';
import { RULES_KNOWN } from '#consensus/ledger';
import { FakeNetwork } from './fake-network.ts';
import { createNetworkKey } from './network-key.ts';
import { required } from './required.ts';

/** The result of `createTestNetwork`. */
export interface TestNetwork {
  /** Maria Rossi, born on 12 April 1961. Her chart holds only her Patient resource. */
  readonly patient: PhrClient;
  /** Alice Meier, the patient's doctor in charge. */
  readonly doctor: PhrClient;
  /** Bob Adeyemi, a doctor at another institution, who has no access to the chart. */
  readonly colleague: PhrClient;
  /** The administrators of the patient's and the doctor's institution. */
  readonly administrators: readonly [PhrClient, PhrClient];
  /**
   * The time of the network and its clients. It starts at the present, and each transaction adds a second. It
   * does not move `Date` or timers, so a summary still uses the real date to decide whether a medicine has
   * ended.
   */
  readonly clock: { now(): number; advance(ms: number): void };
  /** Registers and approves another person at the doctor's institution. */
  addPerson(role: PersonRole, profile: ProfileInit): Promise<PhrClient>;
}

const INSTITUTIONS = 4;

const invalid = (argument: string, expected: string): ClientError =>
  new ClientError('input-invalid', { what: `${argument} must be ${expected}`, argument });

/**
 * Starts a network in this process, from `phr-mesh/testing`. It has the real ledger, encryption and proofs, but no
 * sockets or files, so it needs no cleaning up. Its nodes' keys are public: never give it real records.
 */
export async function createTestNetwork(init: { readonly backend?: Backend } = {}): Promise<TestNetwork> {
  if (init === null) throw invalid('init', 'an object');
  const { backend = nobleBackend } = init;
  if (typeof backend?.random !== 'function') throw invalid('backend', 'a backend, and not its Promise');
  const network = new FakeNetwork(backend, INSTITUTIONS, RULES_KNOWN, { startMs: Date.now() });
  createNetworkKey(network);
  const offices = network.administrators.map(
    ([first, second], node) => [network.client(first, { node }), network.client(second, { node })] as const,
  );
  for (const [first] of offices) await first.identities.ensureKey();
  const join = async (role: PersonRole, profile: ProfileInit, node = 0): Promise<PhrClient> => {
    const keys = derivePersonKeys(backend, backend.random(32));
    const client = network.client(keys, { node });
    await client.people.register({ role, home: client.nodeId, profile: { ...emptyProfile, ...profile } });
    for (const administrator of required(offices[node]))
      if ((await administrator.people.approve(keys.id)).remaining === 0) break;
    if (role === 'patient') await writeOwnerOnce(client, keys.id);
    return client;
  };

  const administrators = required(offices[0]);
  const patient = await join('patient', { given: 'Maria', family: 'Rossi', birthDate: '1961-04-12' });
  const doctor = await join('doctor', { given: 'Alice', family: 'Meier' });
  const colleague = await join('doctor', { given: 'Bob', family: 'Adeyemi' }, 1);
  await administrators[0].care.assign(patient.keys.id, doctor.keys.id);
  await patient.care.acceptAssignment(doctor.keys.id);
  return {
    patient,
    doctor,
    colleague,
    administrators,
    addPerson: (role, profile) => join(role, profile),
    clock: {
      now: () => network.timeMs,
      advance(ms) {
        if (!Number.isSafeInteger(ms) || ms < 0) throw new ClientError('input-invalid', { what: 'ms' });
        // The ledger's time is that of its newest block.
        if (ms > 0) network.commit([], network.timeMs + ms);
      },
    },
  };
}
