import { CarBufferReader } from '@ipld/car/buffer-reader';
import { expect, it } from 'vitest';
import { linkOf } from '#crypto';
import {
  codecOf,
  encodeSections,
  keyOf,
  PACK_HEADER,
  scanPack,
  type Range,
} from '../../../storage/blocks/pack-format.ts';
import { fc } from '../../seeded.ts';
import { blockOf } from './pack-fixture.ts';

/** The length prefix grows to two bytes between 91 and 92. */
const blocks = [0, 91, 220, 90, 92, 1].map((length, i) => {
  const { bytes } = blockOf(i, length);
  return { cid: linkOf(i % 2 === 0 ? 'raw' : 'dag-cbor', bytes), bytes };
});
const pack = Buffer.from(
  encodeSections(
    blocks.map(({ cid, bytes }) => ({ key: keyOf(cid), codec: codecOf(cid), bytes })),
    0,
  ),
);

function scan(data: Uint8Array) {
  const gaps: Range[] = [];
  const sections = Array.from(
    scanPack(Buffer.from(data), 0, (gap) => gaps.push(gap)),
    ({ offset, length }) => ({ offset, length }),
  );
  return { sections, gaps };
}

it('writes a CARv1 file that keeps the codec of each block', () => {
  const reader = CarBufferReader.fromBytes(new Uint8Array(pack));
  expect(reader.version).toBe(1);
  expect(reader.blocks().map(({ cid, bytes }) => [String(cid), bytes])).toEqual(
    blocks.map(({ cid, bytes }) => [String(cid), bytes]),
  );
});

it('reports every flipped bit, and loses only the affected block', () => {
  const { sections } = scan(pack);
  expect(sections).toHaveLength(blocks.length);
  for (const [at, byte] of pack.entries()) {
    const others = sections.filter(({ offset, length }) => at < offset || at >= offset + length);
    for (let bit = 0; bit < 8; bit += 1) {
      const found = scan(pack.with(at, byte ^ (1 << bit)));
      const lost = others.filter(({ offset }) => !found.sections.some((one) => one.offset === offset));
      expect(`${lost.length} lost, ${found.gaps.length} gap`).toBe('0 lost, 1 gap');
    }
  }
});

it('accounts for every byte of any input when parsing it', async () => {
  const slice = fc
    .tuple(fc.nat(pack.length), fc.nat(pack.length))
    .map(([from, to]) => pack.subarray(from, to));
  await fc.assert(
    fc.property(fc.array(fc.oneof(slice, fc.uint8Array())), (parts) => {
      const data = Buffer.concat([PACK_HEADER, ...parts]);
      const { sections, gaps } = scan(data);
      let end = PACK_HEADER.length;
      for (const { offset, length } of [...sections, ...gaps].toSorted((a, b) => a.offset - b.offset)) {
        expect(offset).toBe(end);
        end += length;
      }
      expect(end).toBe(data.length);
    }),
  );
});

it('recovers from a torn block that is full of fake sections', () => {
  // Each fake section claims 1 MiB, so trying all of them would hash 150 GB.
  const torn = Buffer.alloc(2 << 20, '80804001551220', 'hex');
  expect(scan(Buffer.concat([pack, torn]))).toEqual({
    ...scan(pack),
    gaps: [{ offset: pack.length, length: torn.length }],
  });
});
