import { utf8 } from './bytes.ts';
import type { DomainTag } from './domain-tags.ts';
import { frame } from './hash.ts';
import { hmacs } from './hmac-count.ts';
import { compressWords, scheduleWords, SHA256_INITIAL } from './sha256-words.ts';

const KEY_WORDS = 8;
const BLOCK_WORDS = 16;
const INNER_PAD = 0x36363636;
const OUTER_PAD = 0x5c5c5c5c;

const block = new Int32Array(BLOCK_WORDS);
const prepared = new Int32Array(64);
/** Buffers that `messageOf` reuses, because allocating a message schedule costs more than computing it. */
const schedules: Int32Array[] = [];
const inner = new Int32Array(KEY_WORDS);
const outer = new Int32Array(KEY_WORDS);

/**
 * The PRF of SCHEME 1 for one message under many keys. `keys` and the result hold 8 big-endian words for each
 * key. The output equals that of `prf`, but the message is prepared only once, because a local search derives
 * keys for every month of a patient's life. Never throws.
 */
export function prfOfEach(keys: Int32Array, tag: DomainTag, ...parts: readonly Uint8Array[]): Int32Array {
  const message = messageOf(frame(utf8(tag), ...parts));
  const results = new Int32Array(keys.length);
  hmacs.count += keys.length / KEY_WORDS;
  for (let at = 0; at < keys.length; at += KEY_WORDS) {
    startWith(inner, keys, at, INNER_PAD);
    for (const schedule of message) compressWords(inner, schedule);
    startWith(outer, keys, at, OUTER_PAD);
    block.set(inner);
    // The SHA-256 padding for a message of one key block and one digest.
    block.fill(0, KEY_WORDS);
    block[KEY_WORDS] = 0x80000000;
    block[BLOCK_WORDS - 1] = (64 + 32) * 8;
    scheduleWords(block, prepared);
    compressWords(outer, prepared);
    results.set(outer, at);
  }
  for (const used of [block, prepared, inner, outer, ...message]) used.fill(0);
  return results;
}

/** The state of SHA-256 after the key, padded to one block. */
function startWith(state: Int32Array, keys: Int32Array, at: number, pad: number): void {
  for (let i = 0; i < KEY_WORDS; i++) block[i] = (keys[at + i] as number) ^ pad;
  block.fill(pad, KEY_WORDS);
  scheduleWords(block, prepared);
  state.set(SHA256_INITIAL);
  compressWords(state, prepared);
}

/**
 * The message schedules, with padding, of a message that follows one key block. They are valid until the next
 * call.
 */
function messageOf(bytes: Uint8Array): Int32Array[] {
  const count = Math.ceil((bytes.length + 9) / 64);
  for (let n = 0; n < count; n++) {
    for (let i = 0, at = 64 * n; i < BLOCK_WORDS; i++) {
      let word = 0;
      for (const end = at + 4; at < end; at++)
        word = (word << 8) | (at < bytes.length ? (bytes[at] as number) : at === bytes.length ? 0x80 : 0);
      block[i] = word;
    }
    if (n === count - 1) block[BLOCK_WORDS - 1] = (64 + bytes.length) * 8;
    scheduleWords(block, (schedules[n] ??= new Int32Array(64)));
  }
  return schedules.slice(0, count);
}
