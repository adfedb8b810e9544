import { routeFactory, type PageRoute } from '../../router/route.ts';

const page = routeFactory('auditor');

export const auditorRoutes: PageRoute[] = [
  page('', 'auditor.events.title', () => import('./events.tsx'), 10, 'auditor.events.menu'),
  page('/activity', 'auditor.activity.title', () => import('./activity.tsx'), 15, 'auditor.activity.menu'),
  page('/chain', 'auditor.chain.title', () => import('./verify-chain.tsx'), 20),
  page(
    '/emergencies',
    'auditor.emergencies.title',
    () => import('../administrator/emergencies.tsx'),
    30,
    'auditor.emergencies.menu',
  ),
  page(
    '/refusals',
    'auditor.refusals.title',
    () => import('./proxy-refusals.tsx'),
    40,
    'auditor.refusals.menu',
  ),
  page('/export', 'auditor.export.title', () => import('./export.tsx'), 50),
];
