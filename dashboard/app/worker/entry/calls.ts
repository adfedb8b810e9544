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

/** Key information and appointments that are written by hand, by whoever may. */
export const entryCalls = {
  /** What a record says, for the form that corrects it. */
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
