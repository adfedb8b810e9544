/** What anybody opens of a record that she may read. */
export const loadRecordPage = () => import('./record-detail.tsx');
export const loadEncryptedViewPage = () => import('./encrypted-view.tsx');
export const loadSeriesPage = () => import('./measurements/series.tsx');

/** Messages are the same pages for both who write them. */
export const loadMessagesPage = () => import('../messaging/messages.tsx');
