/**
 * `#crypto/words`: bulk operations on search tags, signatures and capsules. They give the same results as `#crypto`.
 */
export { openedCapsule } from './backend/platform-capsule.ts';
export { goodSignatures, type SignatureCheck } from './backend/platform-signatures.ts';
export { indexKeysOf, keywordKeysOf, LANE_KEY_WORDS, laneIndexKeysOf, searchTagsOf } from './search-lanes.ts';
export { bytesOfWords, wordsOf } from './sha256-words.ts';
