import {
  addChartEntry,
  hasEntries,
  isSummaryOutdated,
  listAllergens,
  markEnteredInError,
  readEntry,
  saveEntry,
} from './entries.ts';
import { answerCorrection, changeEntry, confirmMedication } from './clinical-actions.ts';
import { cancelAppointment, readAppointment, saveAppointment } from './appointments.ts';

/** Calls for key information and appointments that are entered by hand, by any role that may write. */
export const entryCalls = {
  /** Reads a record for the form that corrects it. */
  'entry.read': readEntry,
  'entry.has': hasEntries,
  'entry.misses-summary': isSummaryOutdated,
  'entry.save': saveEntry,
  'entry.add': addChartEntry,
  'entry.allergens': listAllergens,
  'entry.strike': markEnteredInError,
  'entry.change-entry': changeEntry,
  'entry.answer-correction': answerCorrection,
  'entry.confirm-medication': confirmMedication,
  'entry.appointment': readAppointment,
  'entry.save-appointment': saveAppointment,
  'entry.cancel-appointment': cancelAppointment,
};
