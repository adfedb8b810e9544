import { pendingLines, printed } from './audit-reports.ts';
import { holds } from './get-key-information.ts';
import { latest, list, newest, nodeView, open, series, some } from './read-handlers.ts';
import { courseOf } from './measurements/lab-results.ts';
import { saveStoredFile } from './stored-file.ts';

/** How a record is read, whoever may: her own, a patient's of hers, of somebody in her care, or what is shared with her. */
export const recordCalls = {
  'record.holds': holds,
  'record.latest': latest,
  'record.list': list,
  /** Of the same list, while a long log is being read for it. */
  'record.newest': newest,
  'record.some': some,
  'record.series': series,
  'record.open': open,
  'record.node-view': nodeView,
  /** The results before those of one record. */
  'record.course': courseOf,
  /** For whoever has the keys, or a grant. */
  'record.save-file': saveStoredFile,
  'record.printed': printed,
  'record.pending-lines': pendingLines,
};
