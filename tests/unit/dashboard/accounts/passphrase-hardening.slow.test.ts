import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  encode,
  fromHex,
  openAccountBox,
  secretsFromPassphrase,
  toBase64Url,
  toHex,
  wrapAccount,
} from '#crypto';
import { blindSecrets, hardenedSecrets } from '#crypto/hardening';
import { evaluateIdentities } from '#crypto/identity';
import { connect, createClient, unlockAccount, type PhrClient } from '#client/sdk';
import { HARDENINGS_PER_HOUR, PassphraseHardener, signHostStatement } from '#node/services';
import { GuestCredentials } from '../../../../dashboard/accounts/guest-credentials.ts';
import { CallError } from '../../../../dashboard/app/worker/rpc/call-error.ts';
import { serializeError } from '../../../../dashboard/app/worker/rpc/serialize-error.ts';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';
import { fakeStatus, fetchUrl, refusalResponse } from '../../sdk/support/fake-responses.ts';
import { memoryReportStore } from '../../sdk/support/memory-report-store.ts';
import { backend } from '../fake-services.ts';
import { hardeningKeysOf as keysOf, HardeningServices } from '../hardening-services.ts';
import { startTestDashboard, type TestDashboard } from '../harness.ts';

const network = new FakeNetwork(backend);
const { chainId } = network;
const nodeId = network.nodes[0]!.id;
const maria = network.person('maria');
const MINE = { name: 'maria', passphrase: 'seven storks over the mill' };
const clock = { now: () => network.timeMs };

describe('a passphrase hardened by other institutions', () => {
  const services = new HardeningServices(network);
  const sent: { path: string; body: string }[] = [];
  let served: TestDashboard;

  /** Forged responses from a dishonest node, by path. */
  let lies: Record<string, (body: string) => Response | undefined> = {};
  const wire: typeof fetch = async (input, init) => {
    const url = new URL(fetchUrl(input));
    const path = url.pathname.replace('/api/v1', '');
    if (typeof init?.body === 'string') sent.push({ path, body: init.body });
    return lies[path]?.(init?.body as string) ?? (await services.fetch(input, init));
  };
  const place = () => ({ baseUrl: served.origin, chainId, nodeId, backend, fetch: wire });
  const client = (): PhrClient =>
    createClient({
      baseUrl: served.origin,
      genesis: network.genesisBytes,
      nodeId: toHex(nodeId),
      backend,
      keys: maria,
      fetch: wire,
    });
  const opens = async (passphrase = MINE.passphrase): Promise<string> => {
    try {
      return toHex((await unlockAccount(place(), { kind: 'passphrase', ...MINE, passphrase })).id);
    } catch (error) {
      return (error as { code: string }).code;
    }
  };

  beforeAll(async () => {
    network.commit([]);
    services.addAccount({ id: maria.id, publicKey: maria.sign.publicKey, secretKey: maria.sign.secretKey });
    served = await startTestDashboard({ services });
  });
  afterEach(() => {
    lies = {};
    services.keyOffset = 0;
    services.away = [];
  });
  afterAll(async () => served.dashboard.stop());

  /** Stores a passphrase as release 0.1.0 did, under an id derived from the passphrase alone. */
  async function storeFormer(passphrase: string): Promise<{ lookup: string; box: string }> {
    const secrets = await secretsFromPassphrase({ ...MINE, passphrase, chainId, nodeId });
    const lookup = toHex(secrets.lookup);
    const box = toBase64Url(wrapAccount(secrets, { root: maria.root, person: maria.id }));
    const token = await served.signIn({ id: maria.id, ...maria.sign });
    const json = await served.signed(
      { id: maria.id, ...maria.sign },
      { lookup, kind: 'passphrase', box, label: box },
    );
    expect((await served.ask({ method: 'POST', path: '/api/v1/wraps', token, json })).status).toBe(204);
    sent.length = 0;
    return { lookup, box };
  }
  const isSent = (text: string): boolean => sent.some(({ body }) => body.includes(text));

  it('opens the account if at least one other institution is reachable', async () => {
    await client().account.addPassphrase(MINE);
    for (const away of [[], [1, 2], [1, 3], [2, 3]]) {
      services.away = away;
      expect(await opens()).toBe(toHex(maria.id));
    }
    services.away = [1, 2, 3];
    expect(await opens()).toBe('unreachable');
    services.away = [];
    expect(await opens('seven storks over the hill')).toBe('open-failed');
    expect((await client().account.wraps()).map(({ kind, label }) => [kind, label])).toEqual([
      ['passphrase', 'maria'],
    ]);
  });

  it('prevents offline guessing, even from everything that the node has ever received', async () => {
    const { lookup, key } = await secretsFromPassphrase({ ...MINE, chainId, nodeId });
    const all = sent.map(({ body }) => body).join();
    // Even the right guess cannot be confirmed: the derived id was never sent, and the derived key decrypts
    // nothing that was sent.
    expect(all).not.toContain(toHex(lookup));
    const boxes = [...all.matchAll(/"box":"([^"]+)"/g)].map(([, box = '']) => Buffer.from(box, 'base64url'));
    expect(boxes.length).toBeGreaterThan(2);
    const openedBy = (secrets: { lookup: Uint8Array; key: Uint8Array }): number =>
      boxes.filter((box) => {
        try {
          return openAccountBox(secrets, box).length > 0;
        } catch {
          return false;
        }
      }).length;
    expect(openedBy({ lookup, key })).toBe(0);
    // Control: with one institution's key, the same guess is confirmed.
    const item = blindSecrets(backend, { lookup });
    const evaluation = evaluateIdentities(backend, keysOf(1), [item.blinded]);
    const door = hardenedSecrets(item, evaluation, keysOf(1).publicKey);
    expect(all).toContain(toHex(door.lookup));
    expect(openedBy(door)).toBeGreaterThan(0);
  });

  it('sends the node neither the account name nor the name of a passkey', async () => {
    const { account } = client();
    sent.length = 0;
    await account.addPassphrase({ name: 'zqaccount', passphrase: MINE.passphrase });
    await account.addPasskey({ prf: new Uint8Array(32).fill(7), label: 'zqphone' });
    const labels = sent.flatMap(({ path, body }) => (path === '/wraps' ? JSON.parse(body).label : []));
    expect(labels).toHaveLength(2);
    const decoded = labels.map((label) => Buffer.from(label, 'base64url').toString('latin1'));
    expect([...sent.map(({ body }) => body), ...decoded].join()).not.toMatch(/zqaccount|zqphone/);
    // Control: the owner reads both names.
    const wraps = (await account.wraps()).filter(({ label }) => label.startsWith('zq'));
    expect(wraps).toHaveLength(2);
    for (const { lookup } of wraps) await account.removeWrap(lookup);
  });

  it('opens the account on a known device without the other institutions, until the passphrase is removed', async () => {
    const unlock = {
      kind: 'passphrase',
      name: 'night shift',
      passphrase: 'four owls in the old barn',
    } as const;
    const { lookup } = await client().account.addPassphrase(unlock);
    const offlineStore = memoryReportStore();
    const open = (typed = {}) => unlockAccount({ ...place(), offlineStore }, { ...unlock, ...typed });
    await open();
    services.away = [1, 2, 3];
    sent.length = 0;
    expect((await open({ name: ' Night Shift' })).root).toEqual(maria.root);
    await expect(open({ passphrase: 'five owls in the old barn' })).rejects.toMatchObject({
      reason: 'known-device',
    });
    // The device cannot tell a wrong guess from the right one locally, and the node never sees the unhardened
    // lookup id of either.
    expect(sent.filter(({ path }) => path === '/unlock')).toHaveLength(2);
    expect(isSent(toHex((await secretsFromPassphrase({ ...unlock, chainId, nodeId })).lookup))).toBe(false);
    await client().account.removeWrap(lookup);
    await expect(open()).rejects.toMatchObject({ reason: 'known-device' });
  });

  it('does not call a passphrase incorrect while the only institution that knows it is away', async () => {
    const unlock = { kind: 'passphrase', name: 'outage', passphrase: 'two herons by the weir' } as const;
    services.away = [2, 3];
    const { lookup } = await client().account.addPassphrase(unlock);
    const failureOf = (typed = {}) => unlockAccount(place(), { ...unlock, ...typed }).catch((error) => error);
    services.away = [1];
    const error = await failureOf();
    expect(error).toMatchObject({ code: 'open-failed', message: expect.stringContaining('did not answer') });
    expect(new CallError(serializeError(error)).what).toContain('didn’t answer');

    // A member that is only late neither locks her out nor excuses a typing error.
    services.away = [];
    services.late = [1];
    const [right, wrong] = [await failureOf(), await failureOf({ passphrase: 'one heron by the weir' })];
    services.late = [];
    expect(right).toHaveProperty('root');
    expect(wrong.message).toMatch(/is incorrect\.$/);
    await client().account.removeWrap(lookup);
  });

  it('does not take the members of another network from its node', async () => {
    const genesis = toBase64Url(new FakeNetwork(backend, 5).genesisBytes);
    lies = { '/genesis': () => Response.json({ genesis }) };
    await expect(unlockAccount(place(), { kind: 'passphrase', ...MINE })).rejects.toMatchObject({
      code: 'proof-invalid',
      facts: { what: 'genesis' },
    });
  });

  it.each([
    ['its own people', 0],
    ['a guest', 1],
  ])('tries no further institution at a stand-in after a refusal for %s', async (_, misses) => {
    const standsInFor = [1, 2].map((at) => ({
      member: toHex(network.nodes[at]!.id),
      name: 'away',
      url: 'https://away.example',
      isActive: true,
      hasPassphrases: true,
    }));
    const evaluations = () => sent.filter(({ path }) => path === '/unlock/evaluations').length;
    lies = {
      '/status/details': () => Response.json({ ...fakeStatus(network, toHex(nodeId)), standsInFor }),
      '/unlock/evaluations': () => (evaluations() > misses ? refusalResponse(403, 'forbidden') : undefined),
    };
    sent.length = 0;
    const unlock = { kind: 'passphrase', ...MINE, name: 'a guest' } as const;
    await expect(unlockAccount(place(), unlock)).rejects.toMatchObject({ api: { code: 'forbidden' } });
    expect(evaluations()).toBe(misses + 1);
  });

  it('does not reveal the passphrase to a node that impersonates the other institutions', async () => {
    services.impostor = 0;
    sent.length = 0;
    expect(await opens()).toBe('unreachable');
    expect(sent.map(({ path }) => path)).toEqual(['/unlock/evaluations']);
    services.impostor = undefined;
  });

  it("limits guesses to an institution's hourly limit", () => {
    const hardener = new PassphraseHardener({
      backend,
      chainId,
      keys: network.nodes[1]!,
      hardeningKeys: keysOf(1),
      clock,
    });
    // Invalid points are refused at once, and count towards the limit.
    for (let i = 0; i < HARDENINGS_PER_HOUR; i++) hardener.answer(nodeId, new Uint8Array(31));
    const { blinded } = blindSecrets(backend, { lookup: nodeId });
    expect(hardener.answer(nodeId, blinded)).toEqual(encode({}));
    expect(hardener.answer(network.nodes[2]!.id, blinded).length).toBeGreaterThan(100);
    network.timeMs += 3_600_000;
    expect(hardener.answer(nodeId, blinded).length).toBeGreaterThan(100);
  });

  it.each<[string, () => Response, string]>([
    ['nobody answered', () => Response.json({ answers: [], hasFormer: true }), 'unreachable'],
    [
      'it has no such route',
      () =>
        Response.json({ error: { code: 'not-found', message: '', safe: '', action: '' } }, { status: 404 }),
      'refused',
    ],
  ])('never uses or stores an unhardened passphrase when the node claims that %s', async (_, lie, code) => {
    lies = { '/unlock/evaluations': lie };
    sent.length = 0;
    expect(await opens()).toBe(code);
    await expect(client().account.addPassphrase(MINE)).rejects.toMatchObject({ code });
    const paths = sent.map(({ path }) => path).filter((path) => !path.startsWith('/session'));
    expect(paths).toEqual(['/unlock/evaluations', '/unlock/evaluations']);
  });

  it("is not revealed to a node that poses as a second institution by claiming another member's id", async () => {
    const unlock = { kind: 'passphrase', ...MINE } as const;
    const signIn = () =>
      connect({ node: served.origin, genesis: network.genesisBytes, backend, fetch: wire, unlock });
    const claim = (id: Uint8Array) => () => Response.json(fakeStatus(network, toHex(id)));
    lies = { '/status': claim(nodeId) };
    expect((await signIn()).keys.id).toEqual(maria.id);
    const other = network.nodes[1]!;
    // The other member signs its own host name for anybody who asks.
    const relayed = signHostStatement({ backend, chainId, keys: other }, 'phr.other.example');
    for (const hostSignature of [undefined, relayed, services.signHost(served.host)]) {
      const evaluateAlone = (body: string): Response => {
        const own = services.evaluate(0, fromHex((JSON.parse(body) as { blinded: string }).blinded));
        const answer = {
          node: toHex(own.node),
          evaluated: toHex(own.evaluated),
          proof: toBase64Url(own.proof),
          publicKey: toHex(own.publicKey),
          signature: toBase64Url(own.signature),
        };
        const signature = hostSignature && toBase64Url(hostSignature);
        return Response.json({ answers: [answer], hasFormer: false, hostSignature: signature });
      };
      lies = { '/status': claim(other.id), '/unlock/evaluations': evaluateAlone };
      sent.length = 0;
      await expect(signIn()).rejects.toMatchObject({ code: 'proof-invalid' });
      expect(sent.map(({ path }) => path)).toEqual(['/unlock/evaluations']);
    }
  });

  it('a passphrase from the first release opens the account without revealing its lookup id, and is then upgraded', async () => {
    const old = { kind: 'passphrase', name: 'maria', passphrase: 'nine geese under the bridge' } as const;
    const { lookup, box } = await storeFormer(old.passphrase);
    const keys = await unlockAccount(place(), old);
    expect(keys.id).toEqual(maria.id);
    // Clients of release 0.1.0 send this request, and reject any unknown field in the response.
    const unlocked = await served.ask({ method: 'POST', path: '/api/v1/unlock', json: { lookup } });
    expect(unlocked.json()).toEqual({ box });
    const next = createClient({ ...place(), genesis: network.genesisBytes, nodeId: toHex(nodeId), keys });
    await next.account.strengthenPassphrase();
    expect((await next.account.wraps()).map((one) => one.lookup)).not.toContain(lookup);
    expect(await opens(old.passphrase)).toBe(toHex(maria.id));
    expect(isSent(lookup)).toBe(false);
  });

  it('a known device opens a passphrase that was set while the only reachable institution was away', async () => {
    const known = { ...place(), offlineStore: memoryReportStore() };
    const unlock = { ...MINE, kind: 'passphrase', name: 'known' } as const;
    services.away = [3];
    const init = { ...known, genesis: network.genesisBytes, nodeId: toHex(nodeId), keys: maria };
    await createClient(init).account.addPassphrase(unlock);
    services.away = [1, 2];
    expect((await unlockAccount(known, unlock)).id).toEqual(maria.id);
  });

  it('renews a passphrase that only a known device can open, however its name is typed', async () => {
    const known = { ...place(), offlineStore: memoryReportStore() };
    const unlock = { ...MINE, kind: 'passphrase', name: 'stranded' } as const;
    const init = { ...known, genesis: network.genesisBytes, nodeId: toHex(nodeId) };
    const { lookup } = await createClient({ ...init, keys: maria }).account.addPassphrase(unlock);
    services.keyOffset = 10;
    const keys = await unlockAccount(known, { ...unlock, name: 'Stranded' });
    const { account } = createClient({ ...init, keys });
    const removed = vi.spyOn(GuestCredentials.prototype, 'removed');
    await account.strengthenPassphrase();
    // A renewal is no change, which would end her credentials at other members.
    expect(removed.mock.calls.map(([, , kind]) => kind)).toEqual([undefined]);
    removed.mockRestore();
    expect((await unlockAccount(place(), unlock)).id).toEqual(maria.id);
    expect((await account.wraps()).map((one) => one.lookup)).not.toContain(lookup);
  });

  it('a pending renewal does not undo a change of passphrase on another device', async () => {
    const old = { ...MINE, kind: 'passphrase', passphrase: 'two cranes on the roof' } as const;
    await storeFormer(old.passphrase);
    const keys = await unlockAccount(place(), old);
    const { account } = client();
    await account.changePassphrase(MINE);
    const changed = await account.wraps();
    const first = createClient({ ...place(), genesis: network.genesisBytes, nodeId: toHex(nodeId), keys });
    await first.account.strengthenPassphrase();
    expect(await account.wraps()).toEqual(changed);
  });

  it('a first-release passphrase that the node has not upgraded yet is neither revealed nor reported as wrong', async () => {
    const passphrase = 'five herons in the reeds';
    const { lookup } = await storeFormer(passphrase);
    const honest = services.hardenings.bind(services);
    const upgrades = vi
      .spyOn(services, 'hardenings')
      .mockImplementationOnce(honest)
      .mockResolvedValueOnce([]);
    await expect(unlockAccount(place(), { kind: 'passphrase', ...MINE, passphrase })).rejects.toMatchObject({
      code: 'unreachable',
      facts: { what: 'passphrase-upgrade' },
    });
    upgrades.mockRestore();
    expect(isSent(lookup)).toBe(false);
    // The node retries without anyone signing in.
    const before = services.evaluations;
    served.clock.advance(60_000);
    await expect.poll(() => services.evaluations).toBe(before + 1);
    expect(await opens(passphrase)).toBe(toHex(maria.id));
  });
});
