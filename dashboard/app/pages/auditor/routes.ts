import { routeFactory, type PageRoute } from '../../router/route.ts';

const page = routeFactory('auditor');

export const auditorRoutes: PageRoute[] = [
  page('', 'auditor.events.title', () => import('./events.tsx')),
  page('/activity', 'auditor.activity.title', () => import('./activity.tsx')),
  page('/chain', 'auditor.chain.title', () => import('./verify-chain.tsx')),
  page('/emergencies', 'auditor.emergencies.title', () => import('../administrator/emergencies.tsx')),
  page('/refusals', 'auditor.refusals.title', () => import('./proxy-refusals.tsx')),
  page('/export', 'auditor.export.title', () => import('./export.tsx')),
];
