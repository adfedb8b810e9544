import { describe, expect, it } from 'vitest';
import {
  concatBytes,
  deriveCompartment,
  DOMAIN,
  keywordKey,
  laneIndexKey,
  nobleBackend,
  prf,
  searchTag,
} from '#crypto';
import {
  bytesOfWords,
  indexKeysOf,
  keywordKeysOf,
  laneIndexKeysOf,
  searchTagsOf,
  wordsOf,
} from '#crypto/words';
import { prfOfEach } from '../../../crypto/prf-words.ts';
import { fc } from '../../seeded.ts';

const bytes32 = fc.uint8Array({ minLength: 32, maxLength: 32 });

describe('keys and tags computed for many lanes at once', () => {
  it('batch results equal those computed for one lane at a time', async () => {
    const name = fc.record({
      category: fc.constantFrom('vital-signs', 'a', 'x'.repeat(64)),
      generation: fc.integer({ min: 0, max: 0xffff_ffff }),
    });
    const periods = fc.array(fc.constantFrom('all', '1926-01', '2026-11', '2019'), {
      minLength: 1,
      maxLength: 3,
    });
    const word = fc.constantFrom('*', 'HIV', 'http://loinc.org|4548-4', 'ä'.repeat(120));
    await fc.assert(
      fc.property(
        bytes32,
        name,
        periods,
        bytes32,
        word,
        fc.nat(2 ** 40),
        (seed, at, months, writer, keyword, n) => {
          const lanes = laneIndexKeysOf(indexKeysOf({ ...at, seed }, months), writer);
          const tags = searchTagsOf(keywordKeysOf(lanes, keyword), n);
          for (const [i, period] of months.entries()) {
            const { ix } = deriveCompartment(nobleBackend, seed, { ...at, period });
            const tag = searchTag(keywordKey(laneIndexKey(ix, writer), keyword), n);
            expect(tags.slice(i * 8, i * 8 + 4)).toEqual(wordsOf(tag));
          }
        },
      ),
      { numRuns: 60 },
    );
  });

  it('the resulting word arrays convert back to the same bytes', async () => {
    await fc.assert(
      fc.property(bytes32, (bytes) => {
        expect(bytesOfWords(wordsOf(bytes))).toEqual(bytes);
      }),
    );
  });

  it('results are correct for any message length, including around block boundaries', () => {
    const keys = [new Uint8Array(32).fill(7), new Uint8Array(32).fill(201)];
    for (let length = 0; length < 140; length++) {
      const part = new Uint8Array(length).fill(length);
      const each = prfOfEach(wordsOf(concatBytes(...keys)), DOMAIN.keyword, part);
      expect(each).toEqual(wordsOf(concatBytes(...keys.map((key) => prf(DOMAIN.keyword, key, part)))));
    }
  });
});
