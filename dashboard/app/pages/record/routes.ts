/** The record pages that are shared by every role. */
export const loadRecordPage = () => import('./record-detail.tsx');
export const loadEncryptedViewPage = () => import('./encrypted-view.tsx');
export const loadSeriesPage = () => import('./measurements/series.tsx');

/** Patients and doctors use the same message pages. */
export const loadMessagesPage = () => import('../messaging/messages.tsx');
