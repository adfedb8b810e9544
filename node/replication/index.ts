/** Replication: every record keeps its number of copies, whatever happens to disks and institutions. */
export {
  encodeRepairMessage,
  REPAIR_PROTOCOL,
  REPAIR_REQUEST_BYTES_MAX,
  REPAIR_RESPONSE_BYTES_MAX,
} from './repair-messages.ts';
export { HOLDER_TIMEOUT_MS, ReplicaRepair, type ReplicaRepairInit } from './replica-repair.ts';
export { REPAIR_BYTES_PER_SECOND } from './repair-jobs.ts';
export { createSelfSealer } from '../backup/self-sealed-box.ts';
export { RecordNumbering } from './record-numbering.ts';
export { Scrub, SCRUB_BYTES_PER_SECOND } from './scrub.ts';
export { PeerBackup } from '../backup/peer-backup.ts';
export {
  encodePeerBackupMessage,
  PEER_BACKUP_MESSAGE_BYTES_MAX,
  PEER_BACKUP_PROTOCOL,
} from '../backup/peer-backup-messages.ts';
