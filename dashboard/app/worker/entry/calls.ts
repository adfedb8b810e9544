import {
  addChartEntry,
  getReadingCopies,
  hasEntries,
  isSummaryOutdated,
  keepCopy,
  listAllergens,
  markEnteredInError,
  readEntry,
  saveEntry,
} from './entries.ts';
import { answerCorrection, changeEntry, confirmMedication } from './clinical-actions.ts';
import { cancelAppointment, readAppointment, saveAppointment } from './appointments.ts';
import { correctReading } from '../record/measurements/add-observations.ts';

/** Calls for key information and appointments that are entered by hand, by any role that may write. */
export const entryCalls = {
  /** Reads a record for the form that corrects it. */
  'entry.readEntry': readEntry,
  'entry.hasEntries': hasEntries,
  'entry.isSummaryOutdated': isSummaryOutdated,
  'entry.saveEntry': saveEntry,
  'entry.addChartEntry': addChartEntry,
  'entry.listAllergens': listAllergens,
  'entry.markEnteredInError': markEnteredInError,
  'entry.getReadingCopies': getReadingCopies,
  'entry.correctReading': correctReading,
  'entry.keepCopy': keepCopy,
  'entry.changeEntry': changeEntry,
  'entry.answerCorrection': answerCorrection,
  'entry.confirmMedication': confirmMedication,
  'entry.readAppointment': readAppointment,
  'entry.saveAppointment': saveAppointment,
  'entry.cancelAppointment': cancelAppointment,
};
