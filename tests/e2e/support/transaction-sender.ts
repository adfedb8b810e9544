import {
  deriveNodeKeys,
  derivePersonKeys,
  DOMAIN,
  hash,
  toBase64Url,
  toHex,
  utf8,
  type PersonKeys,
} from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { signTransaction, type Bodies, type Transaction, type TransactionKind } from '#consensus/ledger';
import { submittedSchema } from '#node/api';
import { Connection } from '../../../client/sdk/network/connection.ts';
import type { DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { seededNodeRoot, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';

export const backend = await createNativeBackend();

/**
 * Signs and submits transactions through one node, managing its own nonces. It generates load for benchmarks
 * and crash tests.
 */
export class TransactionSender {
  readonly keys: PersonKeys;
  readonly connection: Connection;
  nonce: number;

  constructor(
    plan: DevnetPlan,
    genesis: Uint8Array,
    init: { keys: PersonKeys; node: number; nonce: number; fetch?: typeof fetch },
  ) {
    const node = plan.nodes[init.node];
    if (node === undefined) throw new Error('no such node');
    this.keys = init.keys;
    this.nonce = init.nonce;
    this.connection = new Connection({
      baseUrl: node.apiUrl,
      genesis,
      nodeId: toHex(plannedNodeId(plan, init.node)),
      backend,
      keys: init.keys,
      ...(init.fetch && { fetch: init.fetch }),
    });
  }

  /** A wire transaction with the next nonce. */
  sign<K extends TransactionKind>(kind: K, body: Bodies[K]): Uint8Array {
    const { chainId } = this.connection;
    const envelope = {
      version: 1,
      chainId,
      sender: this.keys.id,
      nonce: this.nonce++,
      expiresAtHeight: 50_000,
    };
    return signTransaction(backend, { ...envelope, kind, body } as Transaction, this.keys.sign.secretKey);
  }

  /** Submits and waits for the block; may be called again with the same bytes. */
  submit(wire: Uint8Array): Promise<{ hash: string; height: number }> {
    const json = { transaction: toBase64Url(wire) };
    return this.connection.api.json({ method: 'POST', path: '/transactions', json }, submittedSchema, {});
  }

  send<K extends TransactionKind>(kind: K, body: Bodies[K]): Promise<{ hash: string; height: number }> {
    return this.submit(this.sign(kind, body));
  }

  /** A small transaction that a patient can always send. */
  report(): Uint8Array {
    return this.sign('access.report', { patient: this.keys.id, records: [], action: 'search' });
  }
}

export function plannedNodeId(plan: DevnetPlan, node: number): Uint8Array {
  return deriveNodeKeys(backend, seededNodeRoot(plan.seed, plan.nodes[node]?.name ?? '')).id;
}

/** Creates this many approved, signed-in patients, spread over the nodes. */
export async function admitPatients(
  plan: DevnetPlan,
  genesis: Uint8Array,
  count: number,
  more: { fetch?: typeof fetch } = {},
): Promise<TransactionSender[]> {
  const patients = Array.from({ length: count }, (_, i) => {
    const keys = derivePersonKeys(backend, hash(DOMAIN.devnet, utf8(`patient ${i}`)));
    return new TransactionSender(plan, genesis, { keys, node: i % plan.nodes.length, nonce: 0, ...more });
  });
  for (const [i, patient] of patients.entries()) {
    const home = plannedNodeId(plan, i % plan.nodes.length);
    await patient.send('person.register', {
      role: 'patient',
      home,
      keys: patient.keys.publicKeys,
      profile: null,
    });
  }
  await Promise.all(
    plan.nodes.map(async ({ administrators }, node) => {
      const keys = seededPersonKeys(backend, plan.seed, administrators[0] ?? '');
      const administrator = new TransactionSender(plan, genesis, { keys, node, nonce: 1 });
      await administrator.connection.session.signIn();
      for (const [i, patient] of patients.entries()) {
        if (i % plan.nodes.length !== node) continue;
        await administrator.send('person.approve', { person: patient.keys.id, reason: null });
      }
    }),
  );
  for (const patient of patients) await patient.connection.session.signIn();
  return patients;
}
