/** The code that only erasure needs. It is loaded on demand, as one chunk. */
export { readRemovedEntries } from '../removed.ts';
export { readEntries } from '../../reading/entries/entry-copies.ts';
export {
  carryOut,
  eraseEntry,
  eraseSummariesSince,
  findLeftovers,
  requireSummariesReplaceable,
} from './erase.ts';
export { passOnLines } from '../../writing/withholding/withheld-lines.ts';
export { eraseMarkingRows } from './markers.ts';
export { findNeededParts } from './needed-parts.ts';
export { planErasure } from './plan.ts';
