import { routeFactory, type PageRoute } from '../../router/route.ts';

const page = routeFactory('researcher');

export const researcherRoutes: PageRoute[] = [
  page('', 'researcher.studies.title', () => import('./studies.tsx')),
  page('/studies/:protocol', 'researcher.study.title', () => import('./study.tsx')),
  page('/ask', 'researcher.ask.title', () => import('./new-request.tsx')),
  page('/requests', 'researcher.requests.title', () => import('./requests.tsx')),
  page('/accesses', 'researcher.accesses.title', () => import('./audit-log.tsx')),
];
