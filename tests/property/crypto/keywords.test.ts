import { expect, it } from 'vitest';
import { normaliseKeyword } from '#crypto';
import { fc } from '../../seeded.ts';

it('normalises ASCII keywords identically with and without the fast path', async () => {
  const prefix = fc.constantFrom(
    'x',
    'sct:',
    'snomed-ct:',
    'ln:',
    'rxn:',
    'loinc:',
    'xln:',
    'http://loinc.org|',
  );
  await fc.assert(
    fc.property(prefix, fc.string({ unit: 'binary-ascii', maxLength: 3 }), (start, rest) => {
      // A leading space is trimmed, and disables the ASCII shortcut.
      expect(normaliseKeyword(start + rest)).toBe(normaliseKeyword(` ${start}${rest}`));
    }),
    { numRuns: 3000 },
  );
});
