import { pagesOf } from '../../router/routes.ts';
import type { Route } from '../../router/routes.ts';
import { entryForm, messages, nodeView, record, RECORD_WORDS, series } from '../record/routes.ts';

const page = pagesOf('patient', RECORD_WORDS);
/** What can be written into as well. */
const written = pagesOf('patient', [...RECORD_WORDS, 'entry']);
/** Guardians, and the record in one's care. */
const inCare = pagesOf('patient', [...RECORD_WORDS, 'entry', 'ties']);

export const patientRoutes: Route[] = [
  {
    ...pagesOf('patient', ['clinical-home'])('', 'patient.home.title', () => import('./home.tsx'), 1),
    section: 'patient-home',
  },
  page('/records', 'patient.records.title', () => import('./record.tsx'), 2),
  written('/records/:id', 'record.title', record),
  page('/records/:id/node', 'record.node.title', nodeView),
  pagesOf('patient', ['sealed', 'patient'])('/sealed', 'sealed.title', () => import('./sealed.tsx')),
  page('/series/:code', 'record.series.title', series),
  page('/messages', 'patient.messages.title', messages, 2),
  page('/messages/:person', 'patient.messages.title', messages),
  written('/add', 'patient.add.title', () => import('./add.tsx'), 3),
  entryForm('', 'patient'),
  entryForm('/wards/:patient', 'patient'),
  page('/accesses', 'patient.accesses.title', () => import('./accesses.tsx'), 4),
  page('/accesses/:position', 'patient.line.title', () => import('./access-line.tsx')),
  page('/sharing', 'patient.sharing.title', () => import('./sharing.tsx'), 5),
  page('/sharing/new', 'patient.share.title', () => import('./share.tsx')),
  page('/requests', 'patient.requests.title', () => import('./requests.tsx'), 6),
  page('/requests/:id', 'patient.request.title', () => import('./request.tsx')),
  page('/doctors', 'patient.doctors.title', () => import('./doctors.tsx'), 7),
  inCare('/guardians', 'patient.guardians.menu', () => import('./guardians.tsx'), 11),
  inCare('/wards/:patient', 'record.title', () => import('./record.tsx')),
  inCare('/wards/:patient/records/:id', 'record.title', record),
  inCare('/wards/:patient/records/:id/node', 'record.node.title', nodeView),
  inCare('/wards/:patient/series/:code', 'record.series.title', series),
  page('/emergency', 'patient.emergency.title', () => import('./emergency.tsx'), 8),
  page('/card', 'account.card', () => import('./card.tsx')),
  page('/devices', 'patient.devices.title', () => import('./devices.tsx'), 9),
  page('/download', 'patient.download.title', () => import('./download.tsx'), 10),
];
