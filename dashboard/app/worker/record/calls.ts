import { countPendingAuditEntries, reportPrinted } from './audit-reports.ts';
import {
  getEncryptedView,
  getKeyInformation,
  getLatestMeasurements,
  getRecordView,
  getSeries,
  listChartRecords,
  listNewestRecords,
  listRecordsById,
} from './read-handlers.ts';
import { getTrend } from './measurements/lab-results.ts';
import { saveStoredFile } from './stored-file.ts';

/** How a record is read, whoever may: her own, a patient's of hers, of somebody in her care, or what is shared with her. */
export const recordCalls = {
  'record.holds': getKeyInformation,
  'record.latest': getLatestMeasurements,
  'record.list': listChartRecords,
  /** Of the same list, while a long log is being read for it. */
  'record.newest': listNewestRecords,
  'record.some': listRecordsById,
  'record.series': getSeries,
  'record.open': getRecordView,
  'record.node-view': getEncryptedView,
  /** The results before those of one record. */
  'record.course': getTrend,
  /** For whoever has the keys, or a grant. */
  'record.save-file': saveStoredFile,
  'record.printed': reportPrinted,
  'record.pending-lines': countPendingAuditEntries,
};
