import {
  assertAsUploaded,
  assertEqual,
  assertSameRecords,
  assertThat,
  idsOf,
  type DemoStep,
} from './step.ts';
import { GRANT_THRESHOLD, GRANTED_CATEGORY } from './step-05-grant.ts';
import { assertRefused, requireResult, type DemoContext } from './context.ts';

/** Bob reads the granted records through other institutions' proxies, and tries to read others. */
export const delegateStep: DemoStep = {
  number: 6,
  title: 'Bob reads what Alice shared, but cannot open the other records.',
  needs: [5],
  async run(demo) {
    const bob = demo.actor('bob');
    const grant = requireResult(demo.results.grant, 'the grant');
    const { granted } = demo.results;
    const found = await bob.call('searchShared', grant);
    assertSameRecords(found.hits, granted, 'records in the grant');
    const opening = await bob.call(
      'openShared',
      { grant, records: idsOf(found.hits) },
      { timeoutMs: 90_000 },
    );
    assertAsUploaded(opening.opened, granted);
    assertEqual(opening.opened.length, granted.length, 'records that Bob opened');
    demo.results.accesses.push(...opening.accesses);
    demo.results.opened.push(...idsOf(opening.opened));
    const [access] = opening.accesses;
    const { answers } = await bob.call('convert', requireResult(access, 'an access request'));
    const elsewhere = answers.filter((name) => name !== 'east');
    assertThat(
      answers.length >= GRANT_THRESHOLD && elsewhere.length >= GRANT_THRESHOLD - 1,
      `${GRANT_THRESHOLD} proxies, of which ${GRANT_THRESHOLD - 1} not Bob's`,
      answers.join(', '),
    );
    const refusals = await assertOutOfScopeRefused(demo);
    return {
      evidence: [
        `Bob opened ${opening.opened.length} records in ${opening.ms.toFixed(0)} ms, and all match the uploaded bytes.`,
        `These nodes re-encrypted for him: ${answers.toSorted().join(', ')}.`,
        ...refusals,
      ],
    };
  },
};

/**
 * Bob tries to open another category, month and patient with every key that he has, even using record ids
 * that he could not normally know.
 */
async function assertOutOfScopeRefused(demo: DemoContext): Promise<string[]> {
  const bob = demo.actor('bob');
  const grant = requireResult(demo.results.grant, 'the grant');
  const maria = demo.actor('maria').person;
  const { marias, toms, granted } = demo.results;
  const otherCategory = requireResult(
    marias.find(({ category }) => category === 'laboratory'),
    'a laboratory record',
  );
  const otherMonth = requireResult(
    marias.findLast((one) => one.category === GRANTED_CATEGORY && !granted.includes(one)),
    'a reading from another month',
  );
  const otherPatient = requireResult(
    toms.find(({ category }) => category === GRANTED_CATEGORY),
    "a reading of Tom's",
  );

  // Positive control: the same tools must open a granted record, or their failure would prove nothing.
  const inside = await bob.call('forceOpen', {
    grant,
    record: requireResult(demo.results.opened[0], 'an opened record'),
  });
  demo.results.accesses.push(inside.access);
  assertThat(inside.opened, 'the attack tools to open a granted record', 'it could not be decrypted');
  for (const [what, { record, category, month }] of [
    ['category', otherCategory],
    ['month', otherMonth],
  ] as const) {
    const select = { patient: maria, categories: [category], months: [month], keywords: '*' };
    await assertRefused(bob.call('search', select), ['no-access'], `a search in another ${what}`);
    const forced = await bob.call('forceOpen', { grant, record });
    demo.results.accesses.push(forced.access);
    assertThat(
      forced.conversions >= GRANT_THRESHOLD,
      `conversions of a record of another ${what} (the proxies do not know the condition)`,
      forced.conversions,
    );
    assertThat(!forced.opened, `a record of another ${what} to stay unreadable`, 'it opened');
  }
  await assertRefused(
    bob.call('forceOpen', { grant, record: otherPatient.record }),
    ['other-patient'],
    'a record of another patient',
  );
  return [
    'He had records of another category and another month re-encrypted, but could not decrypt them.',
    "The ledger refused his request for one of Tom's records.",
  ];
}
