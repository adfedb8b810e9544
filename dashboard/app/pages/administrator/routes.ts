import { routeFactory, type PageRoute } from '../../router/route.ts';

const page = routeFactory('administrator');
const moves = () => import('./moves.tsx');

export const administratorRoutes: PageRoute[] = [
  page('', 'administrator.home.title', () => import('./home.tsx')),
  page('/approvals', 'administrator.approvals.title', () => import('./approvals.tsx')),
  page('/approvals/:id', 'administrator.decide.title', () => import('./review-application.tsx')),
  page('/moves', 'administrator.moves.menu', moves),
  page('/moves/:id', 'administrator.moves.menu', moves),
  page('/guardians', 'administrator.guardians.menu', () => import('./guardians.tsx')),
  page('/people', 'administrator.people.title', () => import('./people.tsx')),
  page('/people/duplicate-checks', 'administrator.untagged.title', () => import('./untagged.tsx')),
  page('/people/without-clinician', 'administrator.unowned.title', () => import('./unowned.tsx')),
  page('/people/:id', 'administrator.person.title', () => import('./person.tsx')),
  page('/people/:id/slip', 'administrator.slip.title', () => import('./welcome-sheet.tsx')),
  page('/people/:id/assign', 'administrator.assign.title', () => import('./assign-doctor.tsx')),
  page('/pending', 'team.pending.title', () => import('../team/pending-acts.tsx')),
  page('/teams', 'team.care.title', () => import('../team/institution-teams.tsx')),
  page('/teams/new', 'team.create', () => import('../team/settings.tsx')),
  page('/teams/:team', 'team.name', () => import('../team/settings.tsx')),
  page('/recovery', 'administrator.recovery.title', () => import('./recovery.tsx')),
  page('/sign-in', 'openid.title', () => import('../openid/staff-logins.tsx')),
  page('/emergencies', 'administrator.emergencies.title', () => import('./emergencies.tsx')),
  page('/proposals', 'proposals.title', () => import('./proposals.tsx')),
  page('/backups', 'administrator.backups.title', () => import('./backups.tsx')),
  page('/node', 'administrator.node.title', () => import('./node-status.tsx')),
];
