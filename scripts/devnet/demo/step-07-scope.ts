import type { Actor } from '../actor/actor-process.ts';
import type { UploadedDigest } from '../actor/handlers.ts';
import { consultation, DIAGNOSIS, VITAL_SIGNS } from './records.ts';
import { assertEqual, assertThat, type DemoStep } from './step.ts';
import { GRANT_THRESHOLD } from './step-05-share.ts';
import { assertRefused, requireResult, type DemoContext } from './context.ts';

/**
 * Bob tries to open another category and another patient's record with every key that he has, even using record
 * ids that he could not normally know.
 */
export const scopeStep: DemoStep = {
  number: 7,
  title: "Bob cannot open the rest of Ove's record.",
  needs: [5],
  async run(demo) {
    const bob = demo.actor('bob');
    const grant = requireResult(demo.results.grant, 'the grant');
    const patient = demo.actor('ove').person;
    const { oves, toms } = demo.results;
    const diagnosis = requireResult(
      oves.find(({ category }) => category === 'condition'),
      'a diagnosis',
    );
    const found = await bob.call('findEntries', { grant, text: DIAGNOSIS });
    assertEqual(found.length, 0, `entries that Bob finds with "${DIAGNOSIS}"`);
    await assertRefused(
      bob.call('search', { patient, categories: ['condition'], keywords: '*' }),
      ['no-access'],
      'a search of his diagnoses',
    );
    await assertRefused(
      bob.call('writeShared', { grant, resource: consultation(patient, Date.now()).diagnosis }),
      ['no-access'],
      'a diagnosis written by Bob',
    );
    await assertUndecryptable(demo, bob, grant, diagnosis);
    const { record } = requireResult(
      toms.find(({ category }) => category === VITAL_SIGNS),
      "a reading of Tom's",
    );
    await assertRefused(
      bob.call('forceOpen', { grant, record }),
      ['other-patient'],
      'a record of another patient',
    );
    return {
      evidence: [
        "He could neither find Ove's diagnosis nor write one.",
        'He had the diagnosis re-encrypted anyway, but could not decrypt it with any of his keys.',
        "The ledger refused his request for one of Tom's records.",
      ],
    };
  },
};

/** Has a record outside a grant converted, which works because the proxies do not know what the grant covers. */
export async function assertUndecryptable(
  demo: DemoContext,
  delegate: Actor,
  grant: string,
  { record, category, month }: UploadedDigest,
): Promise<void> {
  // Positive control: the same tools must open a granted record, or their failure would prove nothing.
  const granted = requireResult(demo.results.heartRates[0], 'a heart rate');
  const inside = await delegate.call('forceOpen', { grant, record: granted.record });
  assertThat(inside.opened, 'the same tools to open a granted record', 'it could not be decrypted');
  const outside = await delegate.call('forceOpen', { grant, record });
  demo.results.accesses.push(...inside.accesses, ...outside.accesses);
  const what = `a record of ${category} in ${month}`;
  assertThat(outside.conversions >= GRANT_THRESHOLD, `conversions of ${what}`, outside.conversions);
  assertThat(!outside.opened, `${what} to stay unreadable`, 'it opened');
}
