import { monthsBetween } from '#client/clinical';
import {
  assertAsUploaded,
  assertEqual,
  assertSameItems,
  assertSameRecords,
  assertThat,
  digestsOf,
  idsOf,
  type DemoStep,
} from './step.ts';
import { digestsOfLoinc } from './expected-digests.ts';
import { assertRefused, MARIA_BUNDLE, requireResult, type DemoContext } from './context.ts';

/** The LOINC code of body weight, which Maria's bundle has once per visit. */
const BODY_WEIGHT = '29463-7';
const ALL_MONTHS = monthsBetween('2009-01', '2018-12');
/** A node at an institution other than Alice's. */
const FOREIGN_NODE = 'west';

/**
 * Searches ciphertext by keyword through another institution's node. The result is proven, and matches what
 * was uploaded.
 */
export const searchStep: DemoStep = {
  number: 4,
  title: "Alice searches the encrypted records and finds Maria's weight history.",
  needs: [2, 3],
  async run(demo) {
    const alice = demo.actor('alice');
    const patient = demo.actor('maria').person;
    const weight = {
      patient,
      categories: ['vital-signs'],
      months: ALL_MONTHS,
      keywords: `loinc:${BODY_WEIGHT}`,
      via: FOREIGN_NODE,
    };
    const found = await alice.call('search', weight);
    assertThat(found.complete, 'an answer proven to be complete', 'an answer with open lanes');
    const records = idsOf(found.hits);
    const opened = await alice.call('open', { records, via: FOREIGN_NODE }, { timeoutMs: 90_000 });
    assertSameItems(
      digestsOf(opened),
      digestsOfLoinc(MARIA_BUNDLE, BODY_WEIGHT),
      'body weights, byte for byte',
    );

    await assertWearableSearch(demo);
    const byCanary = await alice.call('search', {
      ...weight,
      months: ['2026-11'],
      keywords: demo.canaries.word('keyword'),
    });
    assertSameItems(
      idsOf(byCanary.hits),
      [requireResult(demo.results.noteRecord, 'the note')],
      'search results for the marker keyword',
    );
    const nothing = await alice.call('search', { ...weight, months: ['2026-11'], keywords: 'no-such-word' });
    assertEqual(nothing.hits.length, 0, 'search results for a word that is in no record');
    assertThat(nothing.complete, 'a proven absence', 'an unproven answer');
    await assertRefused(
      alice.call('searchTampered', weight),
      ['proof-invalid'],
      'an answer with one flipped bit',
    );
    return {
      evidence: [
        `The search through the ${FOREIGN_NODE} node found ${found.hits.length} records in ${found.ms.toFixed(0)} ms.`,
        `The result is proven complete up to block ${found.height} (lanes: ${found.lanes}, proofs: ${found.proofs}).`,
        `All ${opened.length} records match the uploaded bytes.`,
        'An answer with one altered bit was rejected.',
      ],
    };
  },
};

/** Checks that the search finds exactly the November readings. */
async function assertWearableSearch(demo: DemoContext): Promise<void> {
  const alice = demo.actor('alice');
  const patient = demo.actor('maria').person;
  const expected = demo.results.marias.filter(
    ({ category, month }) => category === 'vital-signs' && month === '2026-11',
  );
  const listing = await alice.call('search', {
    patient,
    categories: ['vital-signs'],
    months: ['2026-11'],
    keywords: '*',
    via: FOREIGN_NODE,
  });
  assertSameRecords(listing.hits, expected, 'vital signs of November');
  const opened = await alice.call('open', { records: idsOf(listing.hits.slice(0, 8)), via: FOREIGN_NODE });
  assertAsUploaded(opened, expected);
}
