import type { PageRoute, routeFactory } from '../../router/route.ts';

/** The record pages that are shared by every role. */
export const loadRecordPage = () => import('./record-detail.tsx');
export const loadEncryptedViewPage = () => import('./encrypted-view.tsx');
export const loadSeriesPage = () => import('./measurements/series.tsx');

/** Patients and doctors use the same message pages. */
export const loadMessagesPage = () => import('../messaging/messages.tsx');

/** The pages that show a share as its recipient sees it, below a chart's path. */
export const previewRoutes = (page: ReturnType<typeof routeFactory>, chart = ''): PageRoute[] =>
  ['', '/records/:id', '/series/:code'].map((path) =>
    page(
      `${chart}/sharing/preview/:share${path}`,
      'sharing.preview',
      () => import('../sharing/share-preview.tsx'),
    ),
  );
