import { countPendingAuditEntries, reportPrinted } from './audit-reports.ts';
import { listAuthorNames, listRemovedEntries } from './authorship.ts';
import { outboxCalls } from './outbox.ts';
import { allowingGaps } from './find-and-open.ts';
import type { RecordListInput } from './record-list.ts';
import { assessObservations } from './measurements/add-observations.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import type { ChartAccess } from './chart-access.ts';
import { lazyCall } from '../rpc/lazy-call.ts';

const lists = () => import('./record-list.ts');
const buildRecordList = lazyCall(lists, (module) => module.buildRecordList);
const getResultTable = lazyCall(
  () => import('./measurements/result-table.ts'),
  (module) => module.getResultTable,
);
const loadSeriesPlots = lazyCall(
  () => import('./measurements/series.ts'),
  (module) => module.loadSeriesPlots,
);
const getTrend = lazyCall(
  () => import('./measurements/trend.ts'),
  (module) => module.getTrend,
);
const getReadingCourse = lazyCall(
  () => import('./measurements/reading-course.ts'),
  (module) => module.getReadingCourse,
);
const unreadable = () => import('./unreadable-entries.ts');
const views = () => import('./record-view.ts');

/** Makes a handler that first checks that the signed-in person may read the chart. */
function reading<Input, Output>(read: (chart: ChartAccess, input: Input) => Promise<Output>) {
  return async (context: WorkerContext, input: ChartRef & Input): Promise<Output> =>
    await read(await requireReadAccess(context, input), input);
}

/**
 * Calls that read a record, for every kind of reader: the patient, a clinician, a guardian or the recipient
 * of a share.
 */
export const recordCalls = {
  'record.getKeyInformation': lazyCall(
    () => import('./read-handlers.ts'),
    (module) => module.getKeyInformation,
  ),
  'record.getKeyHelpers': lazyCall(
    () => import('./key-helpers.ts'),
    (module) => module.getKeyHelpers,
  ),
  'record.getLatestMeasurements': lazyCall(
    () => import('./measurements/latest.ts'),
    (module) => module.getLatestMeasurements,
  ),
  'record.assessObservations': assessObservations,
  'record.buildRecordList': async (context: WorkerContext, input: ChartRef & RecordListInput) =>
    buildRecordList(await requireReadAccess(context, input), input, context.part),
  /** The newest rows of the same list, shown while a long log is being read. */
  'record.newestRecordRows': reading(lazyCall(lists, (module) => module.newestRecordRows)),
  'record.listSharedCategories': reading(async ({ share }) => [
    ...new Set(share?.coverage.compartments.map(({ category }) => category)),
  ]),
  'record.listRecordsById': reading(lazyCall(lists, (module) => module.listRecordsById)),
  'record.loadSeriesPlots': reading((chart, input: Parameters<typeof loadSeriesPlots>[1]) =>
    loadSeriesPlots(allowingGaps(chart), input),
  ),
  'record.listAuthorNames': listAuthorNames,
  'record.listRemovedEntries': async (context: WorkerContext, input: ChartRef) =>
    await listRemovedEntries(await requireReadAccess(context, input)),
  'record.listUnreadableEntries': reading(lazyCall(unreadable, (module) => module.listUnreadableEntries)),
  'record.setAside': lazyCall(unreadable, (module) => module.setAside),
  'record.recordView': reading(lazyCall(views, (module) => module.recordView)),
  'record.encryptedView': reading(lazyCall(views, (module) => module.encryptedView)),
  /** The earlier results of the tests in one record. */
  'record.getTrend': reading((chart, input: { record: string }) => getTrend(allowingGaps(chart), input)),
  'record.getReadingCourse': reading((chart, input: Parameters<typeof getReadingCourse>[1]) =>
    getReadingCourse(allowingGaps(chart), input),
  ),
  'record.getPlottedMedicines': reading(
    lazyCall(
      () => import('./measurements/plotted-medicines.ts'),
      (module) => module.getPlottedMedicines,
    ),
  ),
  'record.getResultTable': reading((chart, input: { isWhole: boolean }) =>
    getResultTable(allowingGaps(chart), input),
  ),
  'record.getLastRange': reading(
    lazyCall(
      () => import('./measurements/last-range.ts'),
      (module) => module.getLastRange,
    ),
  ),
  /** Works with the patient's keys or with a grant. */
  'record.saveStoredFile': lazyCall(
    () => import('./stored-file.ts'),
    (module) => module.saveStoredFile,
  ),
  ...outboxCalls,
  'record.reportViewed': lazyCall(
    () => import('./chart-viewed.ts'),
    (module) => module.reportViewed,
  ),
  'record.reportPrinted': reportPrinted,
  'record.countPendingAuditEntries': countPendingAuditEntries,
};
