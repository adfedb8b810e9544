/** What only erasing needs. It is loaded on demand, as one script. */
export { readRemovedEntries } from '../removed.ts';
export { findSummaries, readEntries } from './copies.ts';
export { carryOut, eraseEntry, eraseSummariesSince } from './erase.ts';
export { planErasure } from './plan.ts';
