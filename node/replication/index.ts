/** #node/copies: that every record keeps its number of copies, whatever happens to disks and institutions. */
export {
  COPIES_ANSWER_BYTES_MAX,
  COPIES_PROTOCOL,
  COPIES_REQUEST_BYTES_MAX,
  encodeCopies,
} from './repair-messages.ts';
export { CopyKeeper, HOLDER_AWAY_MS } from './replica-repair.ts';
export type { CopyKeeperInit } from './replica-repair.ts';
export { COPY_BYTES_A_SECOND } from './repair-jobs.ts';
export { ownBoxes } from '../backup/self-sealed-box.ts';
export { RecordRegister } from './record-numbering.ts';
export { Scrub, SCRUB_BYTES_A_SECOND } from './scrub.ts';
export { Safekeeping } from '../backup/peer-backup.ts';
export {
  encodeSafekeeping,
  SAFEKEEPING_BYTES_MAX,
  SAFEKEEPING_PROTOCOL,
} from '../backup/peer-backup-messages.ts';
