import { lazy } from '../lazy.ts';

/** How a record is read, whoever may: her own, a patient's of hers, of somebody in her care, or what is shared with her. */
export const recordCalls = {
  'record.holds': lazy(async () => (await import('./holds.ts')).holds),
  'record.latest': lazy(async () => (await import('./reader.ts')).latest),
  'record.list': lazy(async () => (await import('./reader.ts')).list),
  /** Of the same list, while a long log is being read for it. */
  'record.newest': lazy(async () => (await import('./reader.ts')).newest),
  'record.some': lazy(async () => (await import('./reader.ts')).some),
  'record.series': lazy(async () => (await import('./reader.ts')).series),
  'record.open': lazy(async () => (await import('./reader.ts')).open),
  'record.node-view': lazy(async () => (await import('./reader.ts')).nodeView),
  /** The results before those of one record. */
  'record.course': lazy(async () => (await import('./results.ts')).courseOf),
  /** For whoever has the keys, or a grant. */
  'record.save-file': lazy(async () => (await import('./file.ts')).saveStoredFile),
};
