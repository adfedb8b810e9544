import { pagesOf } from '../../router/route.ts';
import type { Route } from '../../router/route.ts';
import { entryForm, messages, nodeView, record, series } from '../record/routes.ts';

const page = pagesOf('patient');

export const patientRoutes: Route[] = [
  page('', 'patient.home.title', () => import('./home.tsx'), 1),
  page('/records', 'patient.records.title', () => import('./record.tsx'), 2),
  page('/records/:id', 'record.title', record),
  page('/records/:id/node', 'record.node.title', nodeView),
  page('/sealed', 'sealed.title', () => import('./unseal-record.tsx')),
  page('/series/:code', 'record.series.title', series),
  page('/messages', 'patient.messages.title', messages, 2),
  page('/messages/:person', 'patient.messages.title', messages),
  page('/add', 'patient.add.title', () => import('./add-record.tsx'), 3),
  entryForm('', 'patient'),
  entryForm('/wards/:patient', 'patient'),
  page('/accesses', 'patient.accesses.title', () => import('./audit-log.tsx'), 4),
  page('/accesses/:position', 'patient.line.title', () => import('./audit-entry.tsx')),
  page('/sharing', 'patient.sharing.title', () => import('./shares.tsx'), 5),
  page('/sharing/new', 'patient.share.title', () => import('./new-share.tsx')),
  page('/requests', 'patient.requests.title', () => import('./requests.tsx'), 6),
  page('/requests/:id', 'patient.request.title', () => import('./request.tsx')),
  page('/doctors', 'patient.doctors.title', () => import('./doctors.tsx'), 7),
  page('/guardians', 'patient.guardians.menu', () => import('./guardians.tsx'), 11),
  page('/wards/:patient', 'record.title', () => import('./record.tsx')),
  page('/wards/:patient/records/:id', 'record.title', record),
  page('/wards/:patient/records/:id/node', 'record.node.title', nodeView),
  page('/wards/:patient/series/:code', 'record.series.title', series),
  page('/emergency', 'patient.emergency.title', () => import('./emergency.tsx'), 8),
  page('/card', 'account.card', () => import('./patient-card.tsx')),
  page('/devices', 'patient.devices.title', () => import('./devices.tsx'), 9),
  page('/download', 'patient.download.title', () => import('./download-record.tsx'), 10),
];
