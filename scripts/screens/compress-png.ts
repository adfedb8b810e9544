import { deflateSync, inflateSync } from 'node:zlib';
import { encodePng, PNG_SIGNATURE } from '../devnet/png.ts';

const COLOURS_MAX = 256;
const [RGB, PALETTE, RGBA] = [2, 3, 6];

/**
 * Reduces a screenshot to its 256 most common colours, and to a third of its size. The pages use flat
 * colours, so the difference is invisible.
 */
export function compressPng(png: Buffer): Buffer {
  const chunks = chunksOf(png);
  const header = Buffer.from(chunks.get('IHDR') ?? []);
  const width = header.readUInt32BE(0);
  if (header[8] !== 8 || (header[9] !== RGB && header[9] !== RGBA)) throw new Error('not a screenshot');
  const pixels = pixelsOf(inflateSync(chunks.get('IDAT') ?? ''), width, header[9] === RGB ? 3 : 4);
  const counts = new Map<number, number>();
  for (const colour of pixels) counts.set(colour, (counts.get(colour) ?? 0) + 1);
  const colours = [...counts].toSorted((a, b) => b[1] - a[1]).map(([colour]) => colour);
  const palette = colours.slice(0, COLOURS_MAX);
  const places = new Map(colours.map((colour) => [colour, nearest(palette, colour)]));
  // Each row starts with its filter type, which is none.
  const rows = Buffer.alloc(pixels.length + pixels.length / width);
  for (const [at, colour] of pixels.entries())
    rows[at + Math.floor(at / width) + 1] = places.get(colour) ?? 0;
  header[9] = PALETTE;
  return encodePng({
    IHDR: header,
    PLTE: Buffer.from(palette.flatMap(channels)),
    IDAT: deflateSync(rows, { level: 9 }),
  });
}

const channels = (colour: number): number[] => [colour >> 16, (colour >> 8) & 255, colour & 255];

function nearest(palette: readonly number[], colour: number): number {
  const own = channels(colour);
  const distances = palette.map((other) => Math.hypot(...channels(other).map((v, i) => v - (own[i] ?? 0))));
  return distances.indexOf(Math.min(...distances));
}

/** The PNG's chunks by type; chunks of the same type are concatenated. */
function chunksOf(png: Buffer): Map<string, Buffer> {
  const chunks = new Map<string, Buffer>();
  for (let at = PNG_SIGNATURE.length; at < png.length; at += 12 + png.readUInt32BE(at)) {
    const type = png.toString('latin1', at + 4, at + 8);
    const data = png.subarray(at + 8, at + 8 + png.readUInt32BE(at));
    chunks.set(type, Buffer.concat([chunks.get(type) ?? Buffer.alloc(0), data]));
  }
  return chunks;
}

/** Undoes the filters of the rows in place (PNG, section 9). @returns 0xRRGGBB for each pixel */
function pixelsOf(rows: Buffer, width: number, depth: number): Uint32Array {
  const stride = width * depth + 1;
  for (let start = 0; start < rows.length; start += stride) {
    for (let at = start + 1; at < start + stride; at += 1) {
      const hasLeft = at - depth > start;
      const left = hasLeft ? (rows[at - depth] ?? 0) : 0;
      const up = start > 0 ? (rows[at - stride] ?? 0) : 0;
      const corner = hasLeft && start > 0 ? (rows[at - stride - depth] ?? 0) : 0;
      rows[at] = (rows[at] ?? 0) + predicted(rows[start] ?? 0, left, up, corner);
    }
  }
  return new Uint32Array((rows.length / stride) * width).map((_, at) =>
    rows.readUIntBE(at * depth + Math.floor(at / width) + 1, 3),
  );
}

function predicted(filter: number, left: number, up: number, corner: number): number {
  if (filter < 4) return [0, left, up, (left + up) >> 1][filter] ?? 0;
  const [toLeft, toUp, toCorner] = [
    Math.abs(up - corner),
    Math.abs(left - corner),
    Math.abs(left + up - 2 * corner),
  ];
  return toLeft <= toUp && toLeft <= toCorner ? left : toUp <= toCorner ? up : corner;
}
