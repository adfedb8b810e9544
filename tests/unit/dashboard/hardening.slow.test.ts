import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decode, encode, openAccountBox, secretsFromPassphrase, toHex, wrapAccount } from '#crypto';
import { blindSecrets, deriveHardeningKeys, hardenedSecrets } from '#crypto/hardening';
import { evaluateIdentities } from '#crypto/identity';
import { createClient, unlockAccount } from '#node/client';
import type { PhrClient } from '#node/client';
import { Hardener, HARDENINGS_PER_HOUR } from '#node/services';
import type { HardeningAnswer } from '#node/services';
import { FakeNetwork } from '../client/fake-node.ts';
import { urlOf } from '../client/fake-wire.ts';
import { backend, FakeServices } from './fake-services.ts';
import { serveFake } from './harness.ts';
import type { Served } from './harness.ts';

const network = new FakeNetwork(backend);
const { chainId } = network;
const nodeId = network.nodes[0]!.id;
const maria = network.person('maria');
const MINE = { name: 'maria', passphrase: 'seven storks over the mill' };
const ROOM = ['/genesis', '/institutions', '/changes', '/head'];

const keysOf = (institution: number) => deriveHardeningKeys(new Uint8Array(32).fill(institution + 1));
const clock = { now: () => network.timeMs };

/** The institutions of the network, of which some are away and some lie. */
class Institutions extends FakeServices {
  away: number[] = [];
  /** Answers in the name of others with a key of its own. */
  impostor: number | undefined;
  readonly #hardeners = network.nodes.map(
    (keys, i) => new Hardener({ backend, chainId, keys, hardeningKeys: keysOf(i), clock }),
  );

  override hardenings({ blinded }: { blinded: Uint8Array }): Promise<HardeningAnswer[]> {
    return Promise.resolve(
      [1, 2, 3].flatMap((i) => {
        if (this.away.includes(i)) return [];
        const node = network.nodes[i]!.id;
        const by = this.impostor ?? i;
        const keys = { ...network.nodes[by]!, id: node };
        const hardener =
          this.impostor === undefined
            ? this.#hardeners[i]!
            : new Hardener({ backend, chainId, keys, hardeningKeys: keysOf(by), clock });
        return [decoded(node, hardener.answer(nodeId, blinded))];
      }),
    );
  }
}

const decoded = (node: Uint8Array, reply: Uint8Array): HardeningAnswer => ({
  node,
  ...(decode(reply, 512) as Omit<HardeningAnswer, 'node'>),
});

describe('a passphrase that other institutions take part in', () => {
  const services = Object.assign(new Institutions(), { nodeId, chainId });
  const sent: { path: string; body: string }[] = [];
  let served: Served;

  /** What proves the members comes from the ledger, everything else from the node under test. */
  const wire: typeof fetch = async (input, init) => {
    const url = new URL(urlOf(input));
    const path = url.pathname.replace('/api/v1', '');
    if (typeof init?.body === 'string') sent.push({ path, body: init.body });
    return await (ROOM.includes(path) ? network.fetchOf(0)(input, init) : fetch(input, init));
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
    served = await serveFake({ services });
  });
  afterAll(async () => served.dashboard.stop());

  it('opens the account, with any of them in reach, and not without all', async () => {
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

  it('can not be tried with all that the node has and was ever sent', async () => {
    const { lookup, key } = await secretsFromPassphrase({ ...MINE, chainId, nodeId });
    const all = sent.map(({ body }) => body).join();
    // The right guess: neither its id was sent, nor does its key open anything that was.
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
    // The control: with the key of one institution the same guess is confirmed.
    const item = blindSecrets(backend, { lookup });
    const evaluation = evaluateIdentities(backend, keysOf(1), [item.blinded]);
    const door = hardenedSecrets(item, evaluation, keysOf(1).publicKey);
    expect(all).toContain(toHex(door.lookup));
    expect(openedBy(door)).toBeGreaterThan(0);
  });

  it('is not given to a node that evaluates by itself in the name of others', async () => {
    services.impostor = 0;
    sent.length = 0;
    expect(await opens()).toBe('unreachable');
    expect(sent.map(({ path }) => path)).toEqual(['/unlock/evaluations']);
    services.impostor = undefined;
  });

  it('is guessed no faster than an institution answers in an hour', () => {
    const hardener = new Hardener({
      backend,
      chainId,
      keys: network.nodes[1]!,
      hardeningKeys: keysOf(1),
      clock,
    });
    // Points that are none are refused at once, and count.
    for (let i = 0; i < HARDENINGS_PER_HOUR; i++) hardener.answer(nodeId, new Uint8Array(31));
    const { blinded } = blindSecrets(backend, { lookup: nodeId });
    expect(hardener.answer(nodeId, blinded)).toEqual(encode({}));
    expect(hardener.answer(network.nodes[2]!.id, blinded).length).toBeGreaterThan(100);
    network.timeMs += 3_600_000;
    expect(hardener.answer(nodeId, blinded).length).toBeGreaterThan(100);
  });

  it('of before opens as before, gets doors by itself, and is made anew at the next sign-in', async () => {
    const old = { name: 'maria', passphrase: 'nine geese under the bridge' };
    const secrets = await secretsFromPassphrase({ ...old, chainId, nodeId });
    const lookup = toHex(secrets.lookup);
    const box = Buffer.from(wrapAccount(secrets, { root: maria.root, person: maria.id })).toString(
      'base64url',
    );
    const signer = { id: maria.id, ...maria.sign };
    const token = await served.signIn(signer);
    const json = { lookup, kind: 'passphrase', box, label: box };
    expect((await served.ask({ method: 'POST', path: '/api/v1/wraps', token, json })).status).toBe(204);
    const find = async () => await unlockAccount(place(), { kind: 'passphrase', ...old });
    const first = await find();
    expect(toHex(first.id)).toBe(toHex(maria.id));
    expect(sent.at(-1)?.body).toContain(lookup);
    // Clients of release 0.1.0 ask in this way, and reject any other field.
    const unlocked = await served.ask({ method: 'POST', path: '/api/v1/unlock', json: { lookup } });
    expect(unlocked.json()).toEqual({ box });
    served.clock.advance(60_000);
    // The node has given it doors: what the passphrase gives alone is not named any more, whatever is typed.
    const isNamed = async (): Promise<boolean> => {
      sent.length = 0;
      await find();
      return sent.some(({ body }) => body.includes(lookup));
    };
    await expect.poll(isNamed).toBe(false);
    const keys = await find();
    const next = createClient({ ...place(), genesis: network.genesisBytes, nodeId: toHex(nodeId), keys });
    await next.account.strengthenPassphrase();
    expect((await next.account.wraps()).map((one) => one.lookup)).not.toContain(lookup);
    expect(toHex((await find()).id)).toBe(toHex(maria.id));
  });

  it('that opened the account alone gets doors at that sign-in', async () => {
    const alone = { name: 'maria', passphrase: 'five herons in the reeds' };
    services.away = [1, 2, 3];
    await client().account.addPassphrase(alone);
    const keys = await unlockAccount(place(), { kind: 'passphrase', ...alone });
    services.away = [];
    const next = createClient({ ...place(), genesis: network.genesisBytes, nodeId: toHex(nodeId), keys });
    await next.account.strengthenPassphrase();
    expect(sent.at(-1)).toMatchObject({ path: '/wraps', body: expect.stringContaining('"doors"') as string });
  });
});
