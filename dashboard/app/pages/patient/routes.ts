import { routeFactory, type PageRoute } from '../../router/route.ts';
import {
  loadEncryptedViewPage,
  loadMessagesPage,
  loadRecordPage,
  loadSeriesPage,
  previewRoutes,
} from '../record/routes.ts';

/** The routes of one profile: the patient's own, or a ward's below `under`. */
function profileRoutes(under: '' | '/wards/:patient'): PageRoute[] {
  const page = routeFactory('patient', `/patient${under}`);
  const isOwn = under === '';
  return [
    page('', 'patient.home.title', () => import('./home.tsx')),
    page('/profiles', 'profile.switch', () => import('./profiles.tsx')),
    page(
      '/records',
      isOwn ? 'patient.records.title' : 'ward.patient.records.title',
      () => import('./record.tsx'),
    ),
    page('/records/:id', 'record.title', loadRecordPage),
    page('/records/:id/node', 'record.node.title', loadEncryptedViewPage),
    page('/series/:code', 'record.series.title', loadSeriesPage),
    page('/devices', 'patient.devices.title', () => import('./devices.tsx')),
    page('/download', 'patient.download.title', () => import('./download-record.tsx')),
    page('/messages', 'patient.messages.title', loadMessagesPage),
    page('/messages/:person', 'patient.messages.title', loadMessagesPage),
    page('/sharing', isOwn ? 'access.title' : 'ward.access.title', () => import('./access/access-list.tsx')),
    page('/sharing/new', 'patient.share.title', () => import('./new-share.tsx')),
    ...previewRoutes(page),
    page(
      '/accesses',
      isOwn ? 'patient.accesses.title' : 'ward.patient.accesses.title',
      () => import('./audit-log.tsx'),
    ),
    page('/accesses/:position', 'patient.line.title', () => import('./audit-entry.tsx')),
    page('/requests', 'patient.requests.title', () => import('./requests.tsx')),
    page(
      '/requests/:id',
      isOwn ? 'patient.request.title' : 'ward.patient.request.title',
      () => import('./request.tsx'),
    ),
    page('/emergency', 'patient.emergency.title', () => import('./emergency.tsx')),
  ];
}

const page = routeFactory('patient');

export const patientRoutes: PageRoute[] = [
  ...profileRoutes(''),
  ...profileRoutes('/wards/:patient'),
  page('/wards/:patient/account', 'ward.account.title', () => import('./access/record-settings.tsx')),
  page('/sealed', 'sealed.title', () => import('./unseal-record.tsx')),
  page('/card', 'account.card', () => import('../team/patient-card.tsx')),
  page('/number', 'account.slip', () => import('./number-slip.tsx')),
];
