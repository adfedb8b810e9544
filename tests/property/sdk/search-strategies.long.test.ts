import { expect, test } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { RULES_KNOWN } from '#consensus/ledger';
import type { PhrClient, SearchResult, UploadRecord } from '#client/sdk';
import { administratorOf, advanceBlocks } from '../../unit/sdk/support/membership-changes.ts';
import { openClinic, type Clinic } from '../../unit/sdk/support/clinic.ts';
import { fc } from '../../seeded.ts';

const CATEGORIES = ['vital-signs', 'laboratory', 'study-heart'];
const MONTHS = ['1931-02', '1999-12', '2019', '2026-11', '2026-12', '2031-05', 'all'];
const WORDS = ['heart', 'hiv', 'flag:abnormal'];

const record = fc.record({
  category: fc.constantFrom('vital-signs', 'laboratory'),
  month: fc.constantFrom(...MONTHS),
  keywords: fc.uniqueArray(fc.constantFrom(...WORDS), { minLength: 1 }),
  isLabelled: fc.boolean(),
  /** Replaces an existing record, if there is one. */
  isAmending: fc.boolean(),
});
const step = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      by: fc.constantFrom(0, 1),
      records: fc.array(record, { minLength: 1, maxLength: 4 }),
    }),
  },
  { weight: 1, arbitrary: fc.constant('generation' as const) },
);

/** Each record's details in a search result, in no particular order. */
const shownBy = ({ hits }: SearchResult): string[] =>
  hits
    .map(({ recordId, writer, sequence, height, timeMs, previous, amendedBy, compartment }) =>
      JSON.stringify([
        ...[recordId, writer, previous ?? recordId, amendedBy ?? recordId].map(toHex),
        sequence,
        height,
        timeMs,
        compartment,
      ]),
    )
    .toSorted();

/** The expected search results: records by category and label, with their keywords. */
interface Written {
  readonly id: string;
  readonly places: readonly string[];
  readonly words: readonly string[];
}

/** Activates the new rules, unless they are already in force. */
async function adopt(clinic: Clinic): Promise<void> {
  const { network } = clinic;
  const administrator = administratorOf(clinic, 0, 0);
  if ((await administrator.consortium.rules()).version === RULES_KNOWN) return;
  const body = { version: RULES_KNOWN, fromHeight: network.height + 2 };
  const { hash } = await administrator.consortium.proposeRules(body);
  for (const [institution, which] of [
    [0, 1],
    [1, 0],
    [1, 1],
    [2, 0],
    [2, 1],
  ] as const)
    await administratorOf(clinic, institution, which).consortium.vote(hash);
  advanceBlocks(clinic, 2);
  expect((await administrator.consortium.rules()).version).toBe(RULES_KNOWN);
}

test('on-device search and node-side search find the same records, for any writer, time, key generation and rules version', async () => {
  let mixed = 0;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 5 }), fc.nat(4), async (steps, changesAt) => {
      const clinic = await openClinic(2);
      const { network, maria, alice } = clinic;
      const all: Written[] = [];
      const patient = maria.keys.id;
      const list = { patient, categories: CATEGORIES, keywords: '*' };
      const writers: PhrClient[] = [maria, alice];
      const first = { category: 'laboratory', month: 'all', keywords: ['heart'], labels: ['study-heart'] };
      const write = async (client: PhrClient, records: readonly UploadRecord[]): Promise<void> => {
        const uploaded = await client.records.upload({ patient, records });
        for (const [i, { category, labels = [], keywords }] of records.entries())
          all.push({
            id: toHex(uploaded[i]!.recordId),
            places: [category, ...labels],
            words: ['*', ...keywords],
          });
      };
      await write(maria, [{ ...first, resource: utf8('first') }]);
      if (changesAt < steps.length) mixed += 1;
      for (const [i, one] of steps.entries()) {
        if (i === changesAt) await adopt(clinic);
        if (one === 'generation') {
          await maria.care.startGeneration(patient);
          continue;
        }
        const { hits } = await maria.records.search(list);
        const current = hits.filter(({ amendedBy }) => amendedBy === null);
        const records = one.records.map(({ isLabelled, isAmending, ...rest }, place) => {
          const amended = isAmending ? current[place] : undefined;
          return {
            ...rest,
            resource: utf8(`${i} ${place}`),
            labels: isLabelled ? ['study-heart'] : [],
            ...(amended ? { amends: { recordId: amended.recordId, header: amended.header } } : {}),
          };
        });
        await write(writers[one.by]!, records);
      }
      const [device, asking] = [network.client(maria.keys), network.client(maria.keys)];
      const small = network.client(maria.keys, { matching: 'questions' });
      for (const [categories, keywords] of [
        [CATEGORIES, '*'],
        [['study-heart'], 'heart'],
        [CATEGORIES, ['heart', 'hiv']],
      ] as const) {
        const search = { patient, categories, keywords };
        network.tampering = {};
        const life = await device.records.search(search);
        const months = await device.records.search({ ...search, months: MONTHS });
        const told = await small.records.search(search);
        network.tampering = { isWithoutLog: true };
        const asked = await asking.records.search({ ...search, months: MONTHS });
        network.tampering = {};
        expect([life.matched, months.matched, asked.matched]).toEqual(['device', 'device', 'questions']);
        expect([life, months, asked, told].map(({ complete }) => complete)).toEqual([true, true, true, true]);
        const meant = all.filter(
          ({ places, words }) =>
            categories.some((one) => places.includes(one)) &&
            [keywords].flat().every((one) => words.includes(one)),
        );
        expect(life.hits.map(({ recordId }) => toHex(recordId)).toSorted()).toEqual(
          meant.map(({ id }) => id).toSorted(),
        );
        expect([told.matched, shownBy(told)]).toEqual(['questions', shownBy(life)]);
        expect(shownBy(months)).toEqual(shownBy(asked));
        expect(shownBy(life)).toEqual(shownBy(asked));
      }
    }),
    { numRuns: 5, seed: 14, endOnFailure: true },
  );
  expect(mixed).toBeGreaterThan(2);
});
