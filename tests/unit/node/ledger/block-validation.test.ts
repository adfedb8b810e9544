import { expect, it } from 'vitest';
import type { Header } from '#consensus';
import { id32 } from '../../ledger/consortium.ts';
import { TestChain } from '../test-chain.ts';

const WRONG = id32('wrong');

/** A block with one transaction, and a second node that has not executed it yet. */
function proposal() {
  const [proposer, validator] = [new TestChain(), new TestChain()];
  for (const chain of [proposer, validator]) chain.say(2, 'north', 'east', 'south', 'west');
  proposer.application.mempool.admit(proposer.propose(), true);
  const block = proposer.build();
  validator.nowMs = proposer.nowMs;
  expect(block.transactions).toHaveLength(1);
  return { block, application: validator.application };
}

it.each<[string, Partial<Header>]>([
  ['state-root', { stateRoot: WRONG }],
  ['other-chain', { chainId: WRONG }],
  ['height', { height: 2 }],
  ['parent', { parentHash: WRONG }],
  ['time-not-after-parent', { time: 0 }],
  ['proposer', { proposer: 4 }],
  ['tx-root', { txRoot: WRONG }],
  ['validators-hash', { validatorsHash: WRONG }],
  ['next-validators-hash', { nextValidatorsHash: WRONG }],
  ['evidence-hash', { evidenceHash: WRONG }],
  ['last-commit-hash', { lastCommitHash: WRONG }],
])('a node refuses a block with one wrong header field, certified or not: %s', (code, change) => {
  const { block, application } = proposal();
  const changed = { ...block, header: { ...block.header, ...change } };
  expect(application.validate(changed)).toEqual({ ok: false, code });
  expect(application.validate(changed, true)).toEqual({ ok: false, code });
  expect(application.validate(block)).toEqual({ ok: true });
});

it('a node does not vote for a block whose timestamp is in the future', () => {
  const { block, application } = proposal();
  const header = { ...block.header, time: block.header.time + 60_000 };
  expect(application.validate({ ...block, header })).toEqual({ ok: false, code: 'time-ahead' });
});
