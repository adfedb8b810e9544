import { deepStrictEqual, equal } from 'node:assert';
import { DUPLICATES_MAX, readCare, readChartHead, readMerged } from '#consensus/ledger';
import { addRegion, Story } from '../../../unit/ledger/care-stories.ts';
import type { Recorder } from './recorder.ts';
import { voteForRules } from './votes.ts';

/** From version 6, a surviving record lists its duplicates, takes over their bars and changes when they do. */
export function useMerges(chain: Recorder, version: number): void {
  const survivor = new Story(chain, addRegion(chain), 'survivor');
  const { ward, clinic } = survivor.teams;
  survivor.enrol();
  const closure = { reason: 'duplicate', survivor: survivor.patient };
  const enrol = (name: string): Story => {
    const duplicate = survivor.other(name);
    duplicate.enrol();
    return duplicate;
  };
  const expectLinked = (...duplicates: Story[]): void =>
    deepStrictEqual(
      readMerged(chain.get, survivor.patient).map(({ id }) => id),
      duplicates.map(({ patient }) => patient),
    );
  const changes = (): number => readChartHead(chain.get, survivor.patient).count;

  const earlier = enrol('earlier');
  earlier.close(closure);
  chain.advance(voteForRules(chain, version));
  expectLinked();
  earlier.ok('gp', 'record.anchor', earlier.note('gp', 'late result'));
  expectLinked(earlier);

  // Only the bar on the clinic passes on, because the ward cares for the survivor.
  const barring = enrol('barring');
  for (const team of [ward, clinic]) {
    barring.ok('gp', 'care.open', barring.referral(team));
    barring.ok('gp', 'care.end', { patient: barring.patient, team, bar: true });
  }
  survivor.ok('gp', 'care.open', survivor.referral(ward));
  barring.close(closure);
  expectLinked(earlier, barring);
  deepStrictEqual(readCare(chain.get, survivor.patient).barred, [clinic]);

  const before = changes();
  barring.ok('gp', 'record.anchor', barring.note('gp', 'late result'));
  equal(changes(), before + 1);
  barring.close(null);
  expectLinked(earlier);
  // Each of a reopening's two signatures counts.
  equal(changes(), before + 3);

  for (let linked = 1; linked < DUPLICATES_MAX; linked += 1) enrol(`duplicate ${linked}`).close(closure);
  const request = { patient: barring.patient, closure };
  barring.ok('gp', 'person.close', request);
  barring.step('not-permitted', 'north-admin-1', 'person.close', request);
}
