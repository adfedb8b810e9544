import { routeFactory, type PageRoute } from '../../router/route.ts';
import {
  entryFormRoute,
  loadEncryptedViewPage,
  loadMessagesPage,
  loadRecordPage,
  loadSeriesPage,
} from '../record/routes.ts';

const page = routeFactory('patient');

export const patientRoutes: PageRoute[] = [
  page('', 'patient.home.title', () => import('./home.tsx')),
  page('/records', 'patient.records.title', () => import('./record.tsx')),
  page('/records/:id', 'record.title', loadRecordPage),
  page('/records/:id/node', 'record.node.title', loadEncryptedViewPage),
  page('/sealed', 'sealed.title', () => import('./unseal-record.tsx')),
  page('/series/:code', 'record.series.title', loadSeriesPage),
  page('/messages', 'patient.messages.title', loadMessagesPage),
  page('/messages/:person', 'patient.messages.title', loadMessagesPage),
  page('/add', 'patient.add.title', () => import('./add-record.tsx')),
  entryFormRoute('', 'patient'),
  entryFormRoute('/wards/:patient', 'patient'),
  page('/accesses', 'patient.accesses.title', () => import('./audit-log.tsx')),
  page('/accesses/:position', 'patient.line.title', () => import('./audit-entry.tsx')),
  page('/sharing', 'patient.sharing.title', () => import('./shares.tsx')),
  page('/sharing/new', 'patient.share.title', () => import('./new-share.tsx')),
  page('/requests', 'patient.requests.title', () => import('./requests.tsx')),
  page('/requests/:id', 'patient.request.title', () => import('./request.tsx')),
  page('/doctors', 'patient.doctors.title', () => import('./doctors.tsx')),
  page('/guardians', 'patient.guardians.menu', () => import('./guardians.tsx')),
  page('/wards/:patient', 'record.title', () => import('./record.tsx')),
  page('/wards/:patient/records/:id', 'record.title', loadRecordPage),
  page('/wards/:patient/records/:id/node', 'record.node.title', loadEncryptedViewPage),
  page('/wards/:patient/series/:code', 'record.series.title', loadSeriesPage),
  page('/emergency', 'patient.emergency.title', () => import('./emergency.tsx')),
  page('/card', 'account.card', () => import('./patient-card.tsx')),
  page('/devices', 'patient.devices.title', () => import('./devices.tsx')),
  page('/download', 'patient.download.title', () => import('./download-record.tsx')),
];
