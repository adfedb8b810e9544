import { isClinicianKind } from '#client/clinical';
import type { RecordView } from '../../worker/record/record-view.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { readingFields } from './observation-fields.ts';
import { writesAsClinician } from './writer.ts';

/** Whether a person typed this reading, and the user's version would replace it. Other readings can only be struck. */
export function isEditableReading(chart: ChartLocation, { read, writerRole }: RecordView): boolean {
  if (!read?.reading || read.struck !== null || read.author?.isImported || writerRole === 'device')
    return false;
  const fitsForm = read.written.includes('T') && Object.keys(readingFields(read.reading)).length > 0;
  return fitsForm && (writesAsClinician(chart) || !isClinicianKind(writerRole));
}
