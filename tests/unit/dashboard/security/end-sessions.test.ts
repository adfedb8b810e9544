import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { derivePersonKeys, sha256, toHex, utf8 } from '#crypto';
import { createClient, type PhrClient } from '#client/sdk';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';
import { failureCode } from '../../sdk/support/clinic.ts';
import { backend, FakeServices, idOf } from '../fake-services.ts';
import { startTestDashboard, type TestDashboard } from '../harness.ts';

const network = new FakeNetwork(backend);
const nodeId = network.nodes[0]!.id;
const people = Object.fromEntries(
  ['maria', 'bob', 'ingrid', 'foreign'].map((name) => [name, derivePersonKeys(backend, sha256(utf8(name)))]),
);
let served: TestDashboard;
const services = Object.assign(new FakeServices(), { nodeId, chainId: network.chainId });

beforeAll(async () => {
  for (const keys of Object.values(people)) {
    services.addAccount({ id: keys.id, publicKey: keys.sign.publicKey, secretKey: keys.sign.secretKey });
  }
  const accountOf = (name: string) => services.accounts.get(toHex(people[name]!.id))!;
  for (const name of ['ingrid', 'foreign']) accountOf(name).role = 'administrator';
  accountOf('foreign').home = idOf('another hospital');
  served = await startTestDashboard({ services });
});
afterAll(async () => served.dashboard.stop());

async function signedIn(name: string): Promise<PhrClient> {
  const client = createClient({
    baseUrl: served.origin,
    genesis: network.genesisBytes,
    nodeId: toHex(nodeId),
    backend,
    keys: people[name]!,
  });
  await client.signIn();
  return client;
}

describe("ending a person's sessions", () => {
  it("lets an administrator of the person's institution end all of that person's sessions", async () => {
    const [phone, desk, ingrid] = await Promise.all(['maria', 'maria', 'ingrid'].map(signedIn));
    expect(await phone!.account.sessions()).toHaveLength(2);
    await ingrid!.account.endSessionsOf(people['maria']!.id);
    // Both clients sign in again automatically, each with one new session.
    expect(await desk!.account.sessions()).toHaveLength(1);
    expect(await ingrid!.account.sessions()).toHaveLength(1);
  });

  it("rejects a request from another institution's administrator or a patient, or for an unknown person", async () => {
    const [maria, bob, foreign, ingrid] = await Promise.all(
      ['maria', 'bob', 'foreign', 'ingrid'].map(signedIn),
    );
    expect(await failureCode(bob!.account.endSessionsOf(people['maria']!.id))).toBe('forbidden');
    expect(await failureCode(foreign!.account.endSessionsOf(people['maria']!.id))).toBe('forbidden');
    expect(await failureCode(ingrid!.account.endSessionsOf(idOf('nobody')))).toBe('forbidden');
    const before = await maria!.account.sessions();
    expect(before.some(({ current }) => current)).toBe(true);
  });
});
