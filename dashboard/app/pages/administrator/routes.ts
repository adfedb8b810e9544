import { routeFactory, type PageRoute } from '../../router/route.ts';

const page = routeFactory('administrator');
const moves = () => import('./moves.tsx');

export const administratorRoutes: PageRoute[] = [
  page('', 'administrator.home.title', () => import('./home.tsx'), 10, 'administrator.home.menu'),
  page('/approvals', 'administrator.approvals.title', () => import('./approvals.tsx'), 20),
  page('/approvals/:id', 'administrator.decide.title', () => import('./review-application.tsx')),
  page('/moves', 'administrator.moves.menu', moves, 25),
  page('/moves/:id', 'administrator.moves.menu', moves),
  page('/guardians', 'administrator.guardians.menu', () => import('./guardians.tsx'), 35),
  page(
    '/people',
    'administrator.people.title',
    () => import('./people.tsx'),
    30,
    'administrator.people.menu',
  ),
  page('/people/:id', 'administrator.person.title', () => import('./person.tsx')),
  page('/people/:id/slip', 'administrator.slip.title', () => import('./welcome-sheet.tsx')),
  page('/people/:id/assign', 'administrator.assign.title', () => import('./assign-doctor.tsx')),
  page(
    '/recovery',
    'administrator.recovery.title',
    () => import('./recovery.tsx'),
    50,
    'administrator.recovery.menu',
  ),
  page(
    '/emergencies',
    'administrator.emergencies.title',
    () => import('./emergencies.tsx'),
    40,
    'administrator.emergencies.menu',
  ),
  page('/backups', 'administrator.backups.title', () => import('./backups.tsx'), 70),
  page('/node', 'administrator.node.title', () => import('./node-status.tsx'), 60, 'administrator.node.menu'),
];
