import { DAY_MS } from '#base';
import {
  assertEqual,
  assertSameItems,
  assertSameRecords,
  assertThat,
  digestsOf,
  idsOf,
  type DemoStep,
} from './step.ts';
import { consultation, HEART_RATE, heartRate, MEDICINE, VITAL_SIGNS } from './records.ts';
import { assertRefused, requireResult } from './context.ts';

/** A node at an institution other than Alice's. */
const FOREIGN_NODE = 'west';

/**
 * Searches ciphertext by keyword through another institution's node. The result is proven, and matches what
 * was uploaded.
 */
export const searchStep: DemoStep = {
  number: 4,
  title: "Alice searches the encrypted record for Ove's heart rates, and records a medicine.",
  needs: [2, 3],
  async run(demo) {
    const alice = demo.actor('alice');
    const patient = demo.actor('ove').person;
    const { heartRates, note } = demo.results;
    const query = { patient, categories: [VITAL_SIGNS], keywords: `loinc:${HEART_RATE}`, via: FOREIGN_NODE };
    const found = await alice.call('search', query);
    assertThat(found.complete, 'an answer proven to be complete', 'an answer with open lanes');
    assertThat(found.hits.length > 0, 'some heart rates', 'none');
    const opened = await alice.call('open', { records: idsOf(found.hits), via: FOREIGN_NODE });
    assertSameItems(digestsOf(opened), digestsOf(heartRates), 'heart rates, byte for byte');

    const byCanary = await alice.call('search', { ...query, keywords: demo.canaries.word('keyword') });
    assertSameRecords(
      byCanary.hits,
      [requireResult(note, 'the note')],
      'search results for the marker keyword',
    );
    const nothing = await alice.call('search', { ...query, keywords: 'no-such-word' });
    assertEqual(nothing.hits.length, 0, 'search results for a word that is in no record');
    assertThat(nothing.complete, 'a proven absence', 'an unproven answer');
    await assertRefused(
      alice.call('searchTampered', query),
      ['proof-invalid'],
      'an answer with one flipped bit',
    );

    const oldReading = heartRate(patient, 64, demo.begunMs - 730 * DAY_MS);
    const resources = [oldReading, ...Object.values(consultation(patient, demo.begunMs))];
    const { records } = await alice.call('uploadResources', { patient, resources });
    demo.results.oves.push(...records);
    demo.results.oldReading = requireResult(records[0], 'the old reading');
    return {
      evidence: [
        `The search through the ${FOREIGN_NODE} node found ${found.hits.length} heart rates in ${found.ms.toFixed(0)} ms, and all match the uploaded bytes.`,
        `The result is proven complete up to block ${found.height} (lanes: ${found.lanes}, proofs: ${found.proofs}).`,
        'An answer with one altered bit was rejected.',
        `Alice recorded ${MEDICINE}, an allergy, a diagnosis and a heart rate from two years ago.`,
      ],
    };
  },
};
