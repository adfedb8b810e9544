/** The code that only readers of long charts need. It is loaded on demand, as one chunk. */
export { decryptCheckpoint, encryptCheckpoint, hasEarlierHistory } from './format.ts';
export { findSince, openSince, touchesHistory } from './short-reading.ts';
