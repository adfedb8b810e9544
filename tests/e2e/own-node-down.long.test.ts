/** A doctor works at another member while her node is down, and returns to it after it has lost its disk. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sha256, utf8 } from '#crypto';
import { connect, isTransientError, type Unlock } from '#client/sdk';
import { openLedgerReader } from '#storage';
import { seededPersonKeys } from '../../scripts/devnet/seeded-keys.ts';
import { WAIT_MS } from '../tier.ts';
import { FourNodes, LONG_RETRY, type NodeName } from './support/four-nodes.ts';

const WAIT = { timeout: 2 * WAIT_MS, interval: 200 };
const passkey = (secret: string) => ({ kind: 'passkey', prf: sha256(utf8(secret)) }) as const;
const PASSPHRASE = { kind: 'passphrase', name: 'ada', passphrase: 'nine lanterns by the river' } as const;

let nodes: FourNodes;
const ada = (at: NodeName) => nodes.client(nodes.person('ada'), at);
const northSeenFromEast = () => nodes.status('east')!.validators.find(({ name }) => name === 'north')!;

function pagesBackedUpAt(name: NodeName): number {
  using ledger = openLedgerReader(join(nodes.directoryOf(name), 'data', 'ledger'));
  return ledger.range('kept-for', new Uint8Array(0), 9).length;
}

async function outcomeOf(at: NodeName, unlock: Unlock): Promise<string> {
  const node = nodes.plan.nodes.find(({ name }) => name === at)!.apiUrl;
  const { genesisBytes: genesis, backend } = nodes;
  try {
    const client = await connect({ node, genesis, backend, unlock, members: 'trust-node' });
    if ((await client.people.myself())?.status !== 'active') return 'not active';
    return 'opens';
  } catch (error) {
    return isTransientError(error) ? (error.api?.facts?.what ?? 'wait') : error.code;
  }
}

beforeAll(async () => {
  nodes = await FourNodes.open('own-node-down', 31_750);
  await ada('north').people.register({ role: 'doctor', home: ada('north').nodeId }, LONG_RETRY);
  for (const name of nodes.plan.nodes[0]!.administrators) {
    const administrator = nodes.client(seededPersonKeys(nodes.backend, nodes.plan.seed, name), 'north');
    if ((await administrator.people.approve(ada('north').keys.id, LONG_RETRY)).remaining === 0) break;
  }
  for (const secret of ['home', 'lost'])
    await ada('north').account.addPasskey({ ...passkey(secret), label: secret });
}, 4 * WAIT_MS);
afterAll(() => nodes?.close(false));

it(
  'a passphrase that she sets at another member opens while her node is away',
  async () => {
    await expect.poll(() => pagesBackedUpAt('east'), WAIT).toBe(2);
    await nodes.stop('north');
    await expect.poll(() => northSeenFromEast().connected, WAIT).toBe(false);
    await ada('east').account.addPassphrase(PASSPHRASE, LONG_RETRY);
    await ada('east').account.addPasskey({ ...passkey('left'), label: 'left' });
    expect(await outcomeOf('east', PASSPHRASE)).toBe('opens');
  },
  4 * WAIT_MS,
);

it(
  'her node says that it is catching up until it can sign her in',
  async () => {
    rmSync(join(nodes.directoryOf('north'), 'data'), { recursive: true });
    await nodes.start('north');
    const outcomes = new Set<string>();
    await expect
      .poll(async () => outcomes.add(await outcomeOf('north', passkey('home'))).has('opens'), WAIT)
      .toBe(true);
    expect([...outcomes].filter((outcome) => !['catching-up', 'wait'].includes(outcome))).toEqual(['opens']);
    await expect.poll(() => outcomeOf('north', passkey('wrong')), WAIT).toBe('open-failed');
  },
  4 * WAIT_MS,
);

it(
  'the passphrase ends when her node is back, and the passkey when she removes one at home',
  async () => {
    await expect.poll(() => northSeenFromEast().connected && !northSeenFromEast().silence, WAIT).toBe(true);
    expect(await outcomeOf('east', PASSPHRASE)).toBe('open-failed');
    expect(await outcomeOf('east', passkey('left'))).toBe('opens');
    const { account } = ada('north');
    await account.removeWrap((await account.wraps()).find(({ label }) => label === 'lost')!.lookup);
    await expect.poll(() => ada('east').account.wraps(), WAIT).toEqual([]);
    expect(await outcomeOf('east', passkey('left'))).toBe('open-failed');
  },
  4 * WAIT_MS,
);
