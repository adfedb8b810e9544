import { loadOutboxScripts } from '#client/sdk';
import { lazyCall } from '../rpc/lazy-call.ts';

const entries = () => import('./entries.ts');
const actions = () => import('./clinical-actions.ts');
const appointment = () => import('./edit-appointment.ts');
const inError = () => import('./entered-in-error.ts');
const formerNames = () => import('./former-names.ts');
const history = () => import('./history.ts');

/** Calls for key information and appointments that are entered by hand, by any role that may write. */
export const entryCalls = {
  /** Reads a record for the form that corrects it. */
  'entry.readEntry': lazyCall(entries, (module) => module.readEntry),
  'entry.loadOutboxScripts': async (): Promise<void> =>
    void (await Promise.allSettled([loadOutboxScripts(), entries()])),
  'entry.hasEntries': lazyCall(entries, (module) => module.hasEntries),
  'entry.isSummaryOutdated': lazyCall(entries, (module) => module.isSummaryOutdated),
  'entry.saveEntry': lazyCall(entries, (module) => module.saveEntry),
  'entry.addChartEntry': lazyCall(entries, (module) => module.addChartEntry),
  'entry.readDetails': lazyCall(history, (module) => module.readDetails),
  'entry.mayForgetFormerNames': lazyCall(formerNames, (module) => module.mayForgetFormerNames),
  'entry.forgetFormerNames': lazyCall(formerNames, (module) => module.forgetFormerNames),
  'entry.setDetails': lazyCall(history, (module) => module.setDetails),
  'entry.readHistoryEntry': lazyCall(history, (module) => module.readHistoryEntry),
  'entry.saveHistoryEntry': lazyCall(history, (module) => module.saveHistoryEntry),
  'entry.getSmoking': lazyCall(history, (module) => module.getSmoking),
  'entry.listAllergens': lazyCall(entries, (module) => module.listAllergens),
  'entry.markEnteredInError': lazyCall(inError, (module) => module.markEnteredInError),
  'entry.getReadingCopies': lazyCall(inError, (module) => module.getReadingCopies),
  'entry.correctReading': lazyCall(
    () => import('./correct-reading.ts'),
    (module) => module.correctReading,
  ),
  'entry.keepCopy': lazyCall(entries, (module) => module.keepCopy),
  'entry.getHeight': lazyCall(actions, (module) => module.getHeight),
  'entry.changeEntry': lazyCall(actions, (module) => module.changeEntry),
  'entry.answerCorrection': lazyCall(actions, (module) => module.answerCorrection),
  'entry.confirmMedication': lazyCall(actions, (module) => module.confirmMedication),
  'entry.readAppointment': lazyCall(appointment, (module) => module.readAppointment),
  'entry.saveAppointment': lazyCall(appointment, (module) => module.saveAppointment),
  'entry.cancelAppointment': lazyCall(appointment, (module) => module.cancelAppointment),
};
