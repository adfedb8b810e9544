/** What only readers of long charts need. It is loaded on demand, as one script. */
export { decryptCheckpoint, encryptCheckpoint } from './format.ts';
export { findSince, openSince, touchesHistory } from './short-reading.ts';
