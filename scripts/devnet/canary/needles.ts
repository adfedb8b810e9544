import { randomBytes } from 'node:crypto';

/**
 * Words planted in a person's data, keywords and passphrase, which a node must never see. All words of one
 * run start with the same random stem, so one search for the stem finds any of them, even if truncated.
 */
export interface Canaries {
  /** Random lowercase letters and digits, which keyword normalisation leaves unchanged. */
  stem: string;
  /** Returns the word planted at a given location, such as `record`. */
  word(place: string): string;
}

/** The stem's length. A long stem is faster to find, because the search can skip ahead by its length. */
const STEM_BYTES = 16;

export function generateCanaries(label: string): Canaries {
  const stem = `${label}${randomBytes(STEM_BYTES).toString('hex')}`;
  return { stem, word: (place) => `${stem}${place}` };
}

/** A byte sequence to search for, and its encoding. */
export interface Needle {
  encoding: string;
  bytes: Buffer;
}

/**
 * The stem in every encoding that software commonly writes: UTF-8 (and Latin-1), UTF-16 in both byte orders,
 * hex in both cases, and base64 and base64url at all three alignments.
 */
export function encodedNeedles(stem: string): Needle[] {
  const utf8 = Buffer.from(stem, 'utf8');
  const little = Buffer.from(stem, 'utf16le');
  const hex = utf8.toString('hex');
  const found: Needle[] = [
    { encoding: 'utf-8', bytes: utf8 },
    { encoding: 'utf-16le', bytes: little },
    { encoding: 'utf-16be', bytes: Buffer.from(little).swap16() },
    { encoding: 'hex', bytes: Buffer.from(hex, 'latin1') },
    { encoding: 'hex upper', bytes: Buffer.from(hex.toUpperCase(), 'latin1') },
  ];
  for (const alignment of [0, 1, 2]) {
    for (const alphabet of ['base64', 'base64url'] as const) {
      const text = alignedBase64(utf8, alignment, alphabet);
      const bytes = Buffer.from(text, 'latin1');
      if (!found.some((needle) => needle.bytes.equals(bytes))) {
        found.push({ encoding: `${alphabet}+${alignment}`, bytes });
      }
    }
  }
  return found;
}

/** A word as it appears in text and in a running program's strings, without transport encodings. */
export function plainNeedles(word: string): Needle[] {
  return [
    { encoding: 'utf-8', bytes: Buffer.from(word, 'utf8') },
    { encoding: 'utf-16le', bytes: Buffer.from(word, 'utf16le') },
  ];
}

/**
 * The base64 characters that depend only on the word, when it is preceded by `alignment` bytes and followed
 * by anything.
 */
function alignedBase64(word: Buffer, alignment: number, alphabet: 'base64' | 'base64url'): string {
  const text = Buffer.concat([Buffer.alloc(alignment), word])
    .toString(alphabet)
    .replaceAll('=', '');
  const first = Math.ceil((alignment * 8) / 6);
  const last = Math.floor(((alignment + word.length) * 8) / 6);
  return text.slice(first, last);
}

export interface NeedleMatch {
  /** A file, or a process and an address. */
  place: string;
  encoding: string;
  offset: number;
  /** The bytes around the match, made printable. */
  excerpt: string;
}

export const HITS_PER_PLACE_MAX = 16;
const EXCERPT_BYTES = 48;

/** Finds every needle in a buffer. */
export function findNeedles(
  bytes: Buffer,
  needles: readonly Needle[],
  place: string,
  base: number,
): NeedleMatch[] {
  const hits: NeedleMatch[] = [];
  for (const needle of needles) {
    let at = bytes.indexOf(needle.bytes);
    while (at !== -1 && hits.length < HITS_PER_PLACE_MAX) {
      const excerpt = bytes
        .subarray(at, at + Math.max(EXCERPT_BYTES, needle.bytes.length + 16))
        .toString('latin1')
        .replaceAll(/[^\x20-\x7e]/g, '.');
      hits.push({ place, encoding: needle.encoding, offset: base + at, excerpt });
      at = bytes.indexOf(needle.bytes, at + needle.bytes.length);
    }
  }
  return hits;
}

/** The overlap between adjacent windows that ensures that no needle is missed at the boundary. */
export function windowOverlap(needles: readonly Needle[]): number {
  return Math.max(...needles.map((needle) => needle.bytes.length)) - 1;
}
