import { beforeAll, expect, test } from 'vitest';
import { sha256, uint32 } from '#crypto';
import { CHAIN_BLOCKS_MAX } from '#node/client';
import { FIRST_PAGES } from '../../bench/first-pages.ts';
import { browser, contextOf } from '../../bench/worker-context.ts';
import type { Spent } from '../../bench/worker-context.ts';
import { admit, openClinic } from './clinic.ts';
import type { FakeNetwork } from './fake-node.ts';

/** How old the network becomes; `AGE=50` makes it 50,000 blocks and a million keys. */
const AGE = Number(process.env['AGE'] ?? 1);
const BLOCKS = 1_000 * AGE;
const KEYS = 20_000 * AGE;
/** Proofs grow with the logarithm of the state. */
const BYTES_GROWTH_MAX = 2;
const REQUESTS_MORE_MAX = 2;

let network: FakeNetwork;
const young = new Map<string, Spent>();

async function spentOn([, name, open]: (typeof FIRST_PAGES)[number]): Promise<Spent> {
  const { client, spent } = browser(network, name, {
    backend: network.backend,
    clock: { now: () => network.timeMs },
  });
  await client.signIn();
  await open(contextOf(client));
  return spent;
}

beforeAll(async () => {
  ({ network } = await openClinic());
  await admit(network, 'ada', 'auditor');
  for (const page of FIRST_PAGES) young.set(page[0], await spentOn(page));
  while (network.height < BLOCKS) network.commit([]);
  // Of other people: written into the state directly, so that it takes a second.
  network.state = network.state.with(Array.from({ length: KEYS }, (_, i) => [sha256(uint32(i)), uint32(i)]));
  network.commit([]);
  while (network.directory.lists.newest() === undefined);
});

async function excessOf(page: (typeof FIRST_PAGES)[number]): Promise<string[]> {
  const [old, before] = [await spentOn(page), young.get(page[0])!];
  return [
    ...(old.requests > before.requests + REQUESTS_MORE_MAX ? [`${old.requests} requests`] : []),
    ...(old.bytes > before.bytes * BYTES_GROWTH_MAX ? [`${old.bytes} bytes`] : []),
  ];
}

test.each(FIRST_PAGES)('%s asks hardly more of an old network than of a young one', async (...page) => {
  expect(await excessOf(page)).toEqual([]);
});

test('control: a page that has to read the blocks asks more', async () => {
  network.tampering = { isWithoutDirectory: true, chainBlocksMax: CHAIN_BLOCKS_MAX };
  expect(await excessOf(FIRST_PAGES[1]!)).toHaveLength(2);
});
