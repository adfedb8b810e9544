import { pagesOf } from '../../router/route.ts';
import type { Route } from '../../router/route.ts';

/** What anybody opens of a record that she may read. */
export const record = () => import('./record-detail.tsx');
export const nodeView = () => import('./encrypted-view.tsx');
export const series = () => import('./measurements/series.tsx');

/** Messages are the same pages for both who write them. */
export const messages = () => import('../messaging/messages.tsx');

/** A form for an allergy, a condition or a medicine. */
export const entryForm = (path: string, role: 'patient' | 'doctor'): Route =>
  pagesOf(role)(`${path}/entries/:kind`, 'entry.title', () => import('../entry/entry-page.tsx'));
