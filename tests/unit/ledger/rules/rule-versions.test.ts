import { describe, expect, test } from 'vitest';
import {
  checkTransaction,
  decodeTransaction,
  readProposal,
  readRuleChange,
  readRulesProposal,
  readSchedule,
  rulesAt,
  type BlockContext,
} from '#consensus/ledger';
import { backend, Consortium, DAY_MS, INSTITUTIONS, node } from '../consortium.ts';
import { fc } from '../../../seeded.ts';

/** A chain as seen by a program that knows the rules up to `rulesKnown`. */
class Release extends Consortium {
  rulesKnown = 9;

  override context(): BlockContext {
    return { ...super.context(), rulesKnown: this.rulesKnown };
  }

  propose(version: number, fromHeight = this.height + 20, by = 'north-admin-1'): string {
    return this.send(by, 'rules.propose', { version, fromHeight });
  }
}

/** Three of four members have decided that version 2 applies from `fromHeight`. */
function decided(fromHeight = 40): Release {
  const chain = new Release();
  const proposal = chain.must('north-admin-1', 'rules.propose', { version: 2, fromHeight });
  chain.agree(proposal, 'north', 'east', 'south');
  return chain;
}

describe('upgrading the ledger rules', () => {
  test('new rules apply from the stated height only if more than two thirds of the members agree, each through two administrators', () => {
    const chain = new Release();
    expect(readRuleChange(chain.get)).toEqual({ version: 1, fromHeight: 1, before: 1 });
    const proposal = chain.must('north-admin-1', 'rules.propose', { version: 2, fromHeight: 40 });
    for (const voice of ['north-admin-2', 'east-admin-1', 'east-admin-2', 'south-admin-1', 'west-admin-1'])
      expect(chain.send(voice, 'membership.vote', { proposal })).toBe('ok');
    expect(readRulesProposal(chain.get, proposal)?.status).toBe('open');
    expect(chain.send('west-admin-1', 'membership.vote', { proposal })).toBe('already-decided-by-sender');
    chain.must('west-admin-2', 'membership.vote', { proposal });
    expect(readRulesProposal(chain.get, proposal)).toMatchObject({ status: 'decided', effectiveHeight: 40 });
    expect([39, 40, 4000].map((height) => rulesAt(chain.get, height))).toEqual([1, 2, 2]);
    expect(chain.send('south-admin-2', 'membership.vote', { proposal })).toBe('proposal-over');
  });

  test('a program that does not know the new rules refuses every block from their first height, and no earlier block', () => {
    const chain = decided(40);
    chain.rulesKnown = 1;
    chain.advance(38);
    expect(chain.apply()).toBe('ok');
    const { root } = chain.state;
    expect(chain.height).toBe(39);
    expect(chain.apply()).toBe('rules-unknown');
    expect(chain.lastFacts).toEqual({ version: 2, known: 1 });
    expect(chain.state.root).toEqual(root);
    const pending = decodeTransaction(
      chain.sign('north-admin-1', 'rules.propose', { version: 3, fromHeight: 90 }),
    );
    expect(checkTransaction(backend, chain.state, chain.context(), pending)).toMatchObject({
      code: 'rules-unknown',
    });
    chain.rulesKnown = 2;
    expect(chain.apply()).toBe('ok');
  });

  test('the version can only increase by one at a time, and an institution can have only one open proposal', () => {
    const chain = decided(60);
    expect(chain.propose(1)).toBe('rules-settled');
    expect(chain.propose(2)).toBe('rules-settled');
    expect(chain.propose(3, chain.height)).toBe('height-wrong');
    const next = chain.must('east-admin-1', 'rules.propose', { version: 3, fromHeight: 70 });
    expect(chain.propose(4, 80, 'east-admin-2')).toBe('proposal-open');
    expect(chain.propose(4, 80, 'west-admin-2')).toBe('ok');
    for (const voice of ['east-admin-2', 'north-admin-1', 'north-admin-2', 'south-admin-1'])
      chain.must(voice, 'membership.vote', { proposal: next });
    // The deciding vote is refused until the previous change is in force.
    expect(chain.send('south-admin-2', 'membership.vote', { proposal: next })).toBe('change-scheduled');
    chain.advance(61);
    expect(chain.send('south-admin-2', 'membership.vote', { proposal: next })).toBe('ok');
    expect(readRuleChange(chain.get)).toEqual({ version: 3, fromHeight: 70, before: 2 });
  });

  test('a rules proposal expires after thirty days, and only a member’s administrator can make one', () => {
    const chain = new Release();
    chain.admit('alice', 'doctor', 'north');
    expect(chain.propose(2, 50, 'alice')).toBe('role-not-allowed');
    const proposal = chain.must('north-admin-1', 'rules.propose', { version: 2, fromHeight: 9_000 });
    chain.timeMs += 31 * DAY_MS;
    expect(chain.send('north-admin-2', 'membership.vote', { proposal })).toBe('proposal-over');
    expect(chain.propose(2)).toBe('ok');
  });

  test('control: membership votes proceed independently of rules votes', () => {
    const chain = decided(40);
    const body = { institution: node('west').id, fromHeight: 50 };
    expect(chain.send('north-admin-1', 'membership.remove', body)).toBe('too-few-members');
    const joining = chain.must('north-admin-1', 'membership.admit', chain.application('fifth', 45));
    chain.agree(joining, 'north', 'east', 'south');
    expect(readProposal(chain.get, joining)).toMatchObject({ status: 'decided', effectiveHeight: 45 });
    expect(readRulesProposal(chain.get, joining)).toBeUndefined();
    expect(readSchedule(chain.get).last.number).toBe(1);
    expect(readRuleChange(chain.get).version).toBe(2);
  });

  test('after any sequence of actions, the version of a height is fixed two blocks in advance, and never decreases', async () => {
    const act = fc.record({
      by: fc.constantFrom(...INSTITUTIONS),
      which: fc.constantFrom(1, 2),
      version: fc.integer({ min: 1, max: 5 }),
      ahead: fc.integer({ min: 0, max: 12 }),
      does: fc.constantFrom('propose', 'vote', 'vote', 'vote', 'vote', 'wait', 'rally', 'rally'),
    });
    let changes = 0;
    await fc.assert(
      fc.property(fc.array(act, { minLength: 10, maxLength: 40 }), (acts) => {
        const chain = new Release();
        const proposals: Uint8Array[] = [];
        const seen = new Map<number, number>();
        for (const { by, which, version, ahead, does } of acts) {
          const sender = `${by}-admin-${which}`;
          const proposal = proposals.at(-1 - (ahead % 3));
          const voters =
            does === 'rally'
              ? INSTITUTIONS.flatMap((name) => [`${name}-admin-1`, `${name}-admin-2`])
              : [sender];
          if (does === 'wait') chain.advance(chain.height + ahead);
          else if (does === 'propose') {
            if (chain.propose(version, chain.height + 1 + ahead, sender) === 'ok')
              proposals.push(chain.last!.events[0]!.transaction);
          } else if (proposal !== undefined)
            for (const voter of voters) chain.send(voter, 'membership.vote', { proposal });
          for (let height = chain.height + 1; height <= chain.height + 2; height++) {
            const now = rulesAt(chain.get, height);
            expect(seen.get(height) ?? now).toBe(now);
            expect(now).toBeGreaterThanOrEqual(seen.get(height - 1) ?? 1);
            seen.set(height, now);
          }
        }
        if (readRuleChange(chain.get).version > 1) changes++;
      }),
      { numRuns: 25, seed: 7 },
    );
    expect(changes).toBeGreaterThan(5);
  });
});
