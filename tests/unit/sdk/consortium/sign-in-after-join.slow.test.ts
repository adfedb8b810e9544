import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { decode, fromHex, toBase64Url, toHex } from '#crypto';
import { deriveHardeningKeys } from '#crypto/hardening';
import { connect, emptyVault, TRUST_NODE, type PhrClient } from '#client/sdk';
import { MEMBERS_TRUST_MS } from '../../../../client/sdk/network/ledger/member-history.ts';
import type { ConnectInit } from '../../../../client/sdk/connect.ts';
import { PassphraseHardener, signHostStatement, type HardeningAnswer } from '#node/services';
import { phr } from '../../cli/run-phr.ts';
import { admitFifthNode, fifthNode } from '../support/membership-changes.ts';
import { failureCode, openClinic, type Clinic } from '../support/clinic.ts';
import { fakeStatus, fetchUrl, jsonResponse } from '../support/fake-responses.ts';

const ACCOUNT = { name: 'maria', passphrase: 'seven storks over the mill' };
const WRONG_FINGERPRINT = '00'.repeat(32);

let clinic: Clinic;
let fingerprint: string;
const boxes = new Map<string, string>();

/** The first node of the in-memory network, with the routes that a sign-in by passphrase needs. */
const wire: typeof fetch = async (input, init) => {
  const { network } = clinic;
  const { backend, chainId, nodes } = network;
  const path = new URL(fetchUrl(input)).pathname.replace('/api/v1', '');
  const body = (): Record<'lookup' | 'box' | 'blinded', string> => JSON.parse(init?.body as string) as never;
  switch (path) {
    case '/status':
      return jsonResponse(fakeStatus(network, toHex(network.nodes[0]!.id)));
    case '/wraps':
      if (init?.body === undefined) return jsonResponse({ wraps: [] });
      boxes.set(body().lookup, body().box);
      return new Response(null, { status: 204 });
    case '/unlock':
      return jsonResponse({ box: boxes.get(body().lookup) });
    case '/unlock/evaluations':
      return jsonResponse({
        answers: [evaluate(fromHex(body().blinded))],
        hasFormer: false,
        hostSignature: toBase64Url(signHostStatement({ backend, chainId, keys: nodes[0]! }, '127.0.0.1')),
      });
    default:
      return await network.fetchOf(0)(input, init);
  }
};

/** Evaluates the second institution's share of the passphrase hardening. */
function evaluate(blinded: Uint8Array): object {
  const { backend, chainId, nodes } = clinic.network;
  const hardeningKeys = deriveHardeningKeys(new Uint8Array(32).fill(1));
  const hardener = new PassphraseHardener({ backend, chainId, keys: nodes[1]!, hardeningKeys, clock: Date });
  const reply = decode(hardener.answer(nodes[0]!.id, blinded), 512) as Omit<HardeningAnswer, 'node'>;
  return {
    node: toHex(nodes[1]!.id),
    evaluated: toHex(reply.evaluated),
    proof: toBase64Url(reply.proof),
    publicKey: toHex(reply.publicKey),
    signature: toBase64Url(reply.signature),
  };
}

function connectWith(init: Pick<ConnectInit, 'members' | 'vault'>): Promise<PhrClient> {
  const { backend, genesisBytes: genesis } = clinic.network;
  const unlock = { kind: 'passphrase', ...ACCOUNT } as const;
  return connect({ node: 'http://127.0.0.1', genesis, backend, fetch: wire, unlock, ...init });
}

beforeAll(async () => {
  clinic = await openClinic();
  const { network, maria } = clinic;
  await network.clientOver(maria.keys, wire).account.addPassphrase(ACCOUNT);
  await admitFifthNode(clinic, fifthNode(clinic));
  ({ fingerprint } = await maria.consortium.view());
  vi.useFakeTimers({ toFake: ['Date'], now: network.timeMs + 2 * MEMBERS_TRUST_MS });
});
afterAll(() => void vi.useRealTimers());

describe('signing in more than 30 days after a member joined', () => {
  it('works by passphrase with the fingerprint, and afterwards with the vault alone', async () => {
    const first = await connectWith({ members: fingerprint.toUpperCase() });
    expect((await first.people.myself())?.role).toBe('patient');
    const second = await connectWith({ vault: structuredClone(first.vault) });
    expect((await second.people.myself())?.role).toBe('patient');
  });

  it('asks for the fingerprint when none is given', async () => {
    await expect(connectWith({})).rejects.toMatchObject({
      code: 'members-unconfirmed',
      facts: { what: 'no fingerprint given', fingerprint },
    });
  });

  it('works with phr --account and --members trust-node, and reports a wrong fingerprint as wrong', async () => {
    const cwd = mkdtempSync(join(tmpdir(), 'phr-after-join-'));
    vi.stubGlobal('fetch', wire);
    onTestFinished(() => {
      vi.unstubAllGlobals();
      rmSync(cwd, { recursive: true });
    });
    writeFileSync(join(cwd, 'genesis'), clinic.network.genesisBytes);
    writeFileSync(join(cwd, 'passphrase'), ACCOUNT.passphrase, { mode: 0o600 });
    const command =
      'member list --node http://127.0.0.1 --genesis genesis --account maria --passphrase-file passphrase';
    const list = (members: string) => phr([...command.split(' '), '--members', members], { cwd });
    expect((await list(TRUST_NODE)).out).toContain(`fingerprint  ${fingerprint}`);
    const wrong = await list(WRONG_FINGERPRINT);
    expect(wrong.code).toBe(1);
    expect(wrong.err).toContain('members-unconfirmed: The given fingerprint does not match');
  });
});

describe('a client that trusts its node for the members', () => {
  const trusting = (vault = emptyVault()): PhrClient =>
    clinic.network.client(clinic.maria.keys, { members: TRUST_NODE, vault, now: Date.now });

  it('still verifies the changes from the genesis', async () => {
    const { network } = clinic;
    expect(await failureCode(trusting().head())).toBe('nothing thrown');
    onTestFinished(() => void (network.tampering = {}));
    network.tampering = { changes: () => [] };
    expect(await failureCode(trusting().head())).toBe('proof-invalid');
  });

  it('still refuses a history that contradicts its vault', async () => {
    const trust = { ...clinic.maria.vault.trust!, hash: fromHex(WRONG_FINGERPRINT) };
    await expect(trusting({ ...emptyVault(), trust }).head()).rejects.toMatchObject({
      code: 'proof-invalid',
      facts: { what: 'another history' },
    });
  });
});
