/** The part of consensus that other folders may import: blocks, certificates and their canonical encodings. */
export * from './block.ts';
export * from './transaction-tree.ts';
export {
  asArray,
  asBytes,
  asHash,
  asInteger,
  CONSENSUS_ERROR_CODES,
  ConsensusError,
  type ConsensusErrorCode,
} from './wire-shape.ts';
