import { crc32 } from 'node:zlib';

export const PNG_SIGNATURE = Buffer.from([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a]);

/** Encodes a PNG file from these chunks, keyed by type, in the given order. */
export function encodePng(chunks: Readonly<Record<string, Buffer>>): Buffer {
  const framed = Object.entries({ ...chunks, IEND: Buffer.alloc(0) }).map(([type, data]) => {
    const whole = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)]);
    whole.writeUInt32BE(data.length);
    whole.writeUInt32BE(crc32(whole.subarray(4, -4)), whole.length - 4);
    return whole;
  });
  return Buffer.concat([PNG_SIGNATURE, ...framed]);
}
