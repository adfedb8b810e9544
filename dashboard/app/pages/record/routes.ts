import { pagesOf } from '../../router/routes.ts';
import type { Route } from '../../router/routes.ts';

/** What anybody opens of a record that she may read. */
export const record = () => import('./record.tsx');
export const nodeView = () => import('./node-view.tsx');
export const series = () => import('./series.tsx');

/** Messages are the same pages for both who write them. */
export const messages = () => import('../contact/messages.tsx');

/** A form for an allergy, a condition or a medicine. */
export const entryForm = (path: string, role: 'patient' | 'doctor'): Route =>
  pagesOf(role)(`${path}/entries/:kind`, 'entry.title', () => import('../parts/entry-page.tsx'));
