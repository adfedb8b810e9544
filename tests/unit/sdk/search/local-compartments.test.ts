import { describe, expect, it } from 'vitest';
import { deriveCompartment, keywordKey, laneIndexKey, nobleBackend, searchTag, sha256, utf8 } from '#crypto';
import { wordsOf } from '#crypto/words';
import { TagTable } from '../../../../node/api/formats/tag-table.ts';
import { WrittenCompartments } from '../../../../client/sdk/records/search/local-compartments.ts';

const WRITER = sha256(utf8('writer'));
const WRITTEN_MS = Date.UTC(2026, 10, 22);

interface Sealed {
  readonly kitSerial: number;
  readonly generation: number;
  readonly period: string;
}

describe('records in a category that the first release skipped in some key renewals', () => {
  /**
   * Builds the category's seeds with the serials that a client infers when it assumes that every key renewal
   * covered all categories.
   */
  const seedsOf = (newest: number, serial: number) =>
    Array.from({ length: newest + 1 }, (_, generation) => ({
      category: 'laboratory',
      generation,
      seed: sha256(utf8(`seed ${generation}`)),
      serial: serial - newest + generation,
    })).toReversed();

  it.each([
    {
      what: 'renewed with the last serial alone',
      newest: 1,
      records: [
        { kitSerial: 0, generation: 0, period: '1999-05' },
        { kitSerial: 1, generation: 0, period: '2026-11' },
        { kitSerial: 2, generation: 0, period: '2026-11' },
        { kitSerial: 3, generation: 1, period: '2026-11' },
      ],
    },
    {
      what: 'renewed with the first and the last',
      newest: 2,
      records: [
        { kitSerial: 1, generation: 1, period: '1961' },
        { kitSerial: 2, generation: 1, period: 'all' },
        { kitSerial: 3, generation: 2, period: '2031-01' },
        { kitSerial: 0, generation: 0, period: '2026-10' },
      ],
    },
  ] satisfies { what: string; newest: number; records: Sealed[] }[])(
    'a search finds every record: $what',
    ({ newest, records }) => {
      const seeds = seedsOf(newest, 3);
      const tags = new TagTable();
      const places = new Map<string, number>();
      for (const [sequence, { generation, period }] of records.entries()) {
        const { seed } = seeds.find((one) => one.generation === generation)!;
        const name = { category: 'laboratory', generation, period };
        const { ix } = deriveCompartment(nobleBackend, seed, name);
        const n = places.get(`${generation} ${period}`) ?? 0;
        places.set(`${generation} ${period}`, n + 1);
        tags.add(wordsOf(searchTag(keywordKey(laneIndexKey(ix, WRITER), '*'), n)), 0, sequence);
      }
      const written = records.map(({ kitSerial }) => ({ kitSerial, timeMs: WRITTEN_MS }));
      const lane = { writer: WRITER, isDevice: false, tags, records: written };
      const found = [...new WrittenCompartments(seeds).of(lane).lanes.values()]
        .flatMap(({ name, listed }) => listed.map((sequence) => ({ compartment: name, sequence })))
        .toSorted((a, b) => a.sequence - b.sequence);
      expect(found.map(({ sequence }) => sequence)).toEqual([0, 1, 2, 3]);
      expect(found.map(({ compartment }) => compartment.period)).toEqual(records.map(({ period }) => period));
    },
  );
});
