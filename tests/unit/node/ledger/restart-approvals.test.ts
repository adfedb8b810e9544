import { describe, expect, test } from 'vitest';
import { readNetworkRestarts, RULES_KNOWN, type Bodies } from '#consensus/ledger';
import { id32, INSTITUTIONS } from '../../ledger/consortium.ts';
import { TestChain } from '../test-chain.ts';

/** Creates a ledger under the newest rules. */
async function stopped(): Promise<TestChain> {
  const chain = new TestChain();
  chain.restart(RULES_KNOWN);
  await chain.commit();
  await chain.adopt(RULES_KNOWN);
  while (chain.application.rules.status().inForce < RULES_KNOWN) await chain.commit();
  return chain;
}

function approve(chain: TestChain, sender: string, change: Partial<Bodies['network.restart']> = {}) {
  const { height, hash } = chain.application.head();
  const body = { term: 5, height, hash, journal: id32(sender), ...change };
  return chain.application.mempool.admit(chain.signer.sign(sender, 'network.restart', body), true);
}

const restartsOf = ({ application: { state } }: TestChain) => readNetworkRestarts((key) => state.get(key));

describe('approvals of a network restart', () => {
  test('a restart is agreed only when more than two thirds of the members approve the same term and the current head', async () => {
    const chain = await stopped();
    approve(chain, 'north-admin-1');
    approve(chain, 'north-admin-2');
    approve(chain, 'east-admin-1');
    approve(chain, 'south-admin-1', { term: 6 });
    approve(chain, 'west-admin-1', { hash: id32('another block') });
    expect(chain.application.agreedRestart()).toEqual([]);
    approve(chain, 'south-admin-2');
    expect(chain.application.agreedRestart().map(({ term }) => term)).toEqual([5, 5, 5, 5]);
  });

  test('approvals are committed in the next block, even if their senders have other transactions pending', async () => {
    const chain = await stopped();
    const { height } = chain.application;
    for (const name of INSTITUTIONS) approve(chain, `${name}-admin-1`, { term: 4 });
    for (const name of INSTITUTIONS) approve(chain, `${name}-admin-1`);
    const block = chain.build();
    expect(chain.application.restartTermAfter(block)).toBe(5);
    await chain.commit(block);
    expect(restartsOf(chain)).toEqual([{ term: 5, height, timeMs: block.header.time }]);
    expect(chain.application.mempool.size).toBe(0);
    for (const change of [{ term: 5 }, { term: 6, height }])
      expect(approve(chain, 'north-admin-1', change)).toMatchObject({
        refusal: { code: 'restart-outdated' },
      });
  });

  test('no restart is recorded when a working network commits the approvals one by one', async () => {
    const chain = await stopped();
    for (const name of INSTITUTIONS) {
      expect(approve(chain, `${name}-admin-1`).kind).toBe('new');
      await chain.commit();
    }
    expect(restartsOf(chain)).toEqual([]);
  });
});
