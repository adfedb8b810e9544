import { equal } from 'node:assert';
import { node } from '../../../unit/ledger/consortium.ts';
import { settleNetworkKey } from '../../../unit/ledger/network-key.ts';
import type { Recorder } from './recorder.ts';
import { VOTE_BLOCKS, voteForRules } from './votes.ts';

/** A pilot of two grows to four under version 5. Only after the vote does it renew its key and keep four members. */
export function growPilot(chain: Recorder, version: number): void {
  const removal = () =>
    chain.sign('north-admin-1', 'membership.remove', {
      institution: node('west').id,
      fromHeight: chain.height + 10 * VOTE_BLOCKS,
    });
  equal(settleNetworkKey(chain).number, 1);
  for (const name of ['south', 'west']) {
    const fromHeight = chain.height + VOTE_BLOCKS;
    const proposal = chain.must('north-admin-1', 'membership.admit', chain.application(name, fromHeight));
    chain.agree(proposal, ...chain.members);
    chain.advance(fromHeight);
    equal(settleNetworkKey(chain).number, 1);
    chain.expect('ok', ...chain.members.map((member) => chain.finishResharing(member)));
  }
  chain.expect('ok', removal());

  chain.advance(voteForRules(chain, version));
  equal(settleNetworkKey(chain).number, 2);
  chain.expect('too-few-members', removal());
}
