/** #node/copies: that every record keeps its number of copies, whatever happens to disks and institutions. */
export {
  COPIES_ANSWER_BYTES_MAX,
  COPIES_PROTOCOL,
  COPIES_REQUEST_BYTES_MAX,
  encodeCopies,
} from './copies-messages.ts';
export { CopyKeeper, HOLDER_AWAY_MS } from './copy-keeper.ts';
export type { CopyKeeperInit } from './copy-keeper.ts';
export { COPY_BYTES_A_SECOND } from './copy-work.ts';
export { ownBoxes } from './own-box.ts';
export { RecordRegister } from './record-register.ts';
export { Scrub, SCRUB_BYTES_A_SECOND } from './scrub.ts';
export { Safekeeping } from './safekeeping.ts';
export { encodeSafekeeping, SAFEKEEPING_BYTES_MAX, SAFEKEEPING_PROTOCOL } from './safekeeping-messages.ts';
