import { routeFactory, type PageRoute } from '../../router/route.ts';

/** What anybody opens of a record that she may read. */
export const loadRecordPage = () => import('./record-detail.tsx');
export const loadEncryptedViewPage = () => import('./encrypted-view.tsx');
export const loadSeriesPage = () => import('./measurements/series.tsx');

/** Messages are the same pages for both who write them. */
export const loadMessagesPage = () => import('../messaging/messages.tsx');

/** A form for an allergy, a condition or a medicine. */
export const entryFormRoute = (path: string, role: 'patient' | 'doctor'): PageRoute =>
  routeFactory(role)(`${path}/entries/:kind`, 'entry.title', () => import('../entry/entry-page.tsx'));
