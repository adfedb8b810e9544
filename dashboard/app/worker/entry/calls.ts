import { lazy } from '../lazy.ts';

/** Key information and appointments that are written by hand, by whoever may. Loaded with the first form. */
export const entryCalls = {
  /** What a record says, for the form that corrects it. */
  'entry.read': lazy(async () => (await import('./entries.ts')).readEntry),
  'entry.has': lazy(async () => (await import('./entries.ts')).hasEntries),
  'entry.misses-summary': lazy(async () => (await import('./entries.ts')).missesSummary),
  'entry.save': lazy(async () => (await import('./entries.ts')).saveEntry),
  'entry.strike': lazy(async () => (await import('./entries.ts')).strikeOut),
  'entry.appointment': lazy(async () => (await import('./appointments.ts')).readAppointment),
  'entry.save-appointment': lazy(async () => (await import('./appointments.ts')).saveAppointment),
  'entry.cancel-appointment': lazy(async () => (await import('./appointments.ts')).cancelAppointment),
};
