import { expect, it } from 'vitest';
import { BUNDLE_BYTES_MAX, bundleOf } from '#client/clinical';
import { importBundle } from './parsers.ts';
import { exportedEntries } from '../../../../client/clinical/import/fhir/exported-bundle.ts';
import { fc } from '../../../seeded.ts';

const encode = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value, null, 1));
const exported = (resources: readonly object[]): AsyncGenerator<Uint8Array> =>
  bundleOf(
    resources.map((one) => ({ bytes: encode(one) })),
    { timeMs: 0 },
  );

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const one of items) all.push(one);
  return all;
}

it('splits an export into its entries in chunks of any size, and notices when its end is missing', async () => {
  const texts = fc.array(fc.string({ unit: fc.constantFrom('"', '\\', '{', ']', '\n', 'é') }), {
    minLength: 1,
  });
  await fc.assert(
    fc.property(texts, fc.integer({ min: 1, max: 99 }), fc.nat(), async (notes, size, cut) => {
      const resources = notes.map((text) => ({ resourceType: 'Basic', code: [{ text }] }));
      const file = Buffer.concat(await collect(exported(resources)));
      const chunks = Array.from({ length: Math.ceil(file.length / size) }, (_, i) =>
        file.subarray(i * size, (i + 1) * size),
      );
      const entries = await collect(exportedEntries(chunks));
      expect(entries.map(({ bytes }): unknown => JSON.parse(new TextDecoder().decode(bytes)))).toMatchObject(
        resources.map((resource) => ({ resource })),
      );
      const short = file.subarray(0, 1 + (cut % (file.length - 2)));
      await expect(collect(exportedEntries([short]))).rejects.toMatchObject({
        code: 'breaks-off',
      });
    }),
    { numRuns: 50 },
  );
});

it('imports an export that is larger than the limit for other bundles', async () => {
  const [count, text] = [65, 'x'.repeat(BUNDLE_BYTES_MAX / 64)];
  const resources = Array.from({ length: count }, (_, i) => ({ resourceType: 'Basic', id: `b${i}`, text }));
  const kinds: string[] = [];
  for await (const { kind } of importBundle(exported(resources))) kinds.push(kind);
  expect(kinds.filter((kind) => kind === 'record')).toHaveLength(count);
});
