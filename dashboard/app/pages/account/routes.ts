import { routeFactory, type PageRoute } from '../../router/route.ts';

const page = routeFactory('signed-in', '/account');

export const accountRoutes: PageRoute[] = [
  page('', 'account.title', () => import('./overview.tsx')),
  page('/alerts', 'alerts.title', () => import('./alerts.tsx')),
  page('/passkeys', 'account.passkeys.title', () => import('./passkeys.tsx')),
  page('/passphrase', 'account.passphrase.title', () => import('./passphrase.tsx')),
  page('/recovery', 'account.recovery.title', () => import('./recovery-code.tsx')),
  page('/keys', 'account.keys.title', () => import('./replace-keys-intro.tsx')),
  {
    path: '/replace-keys',
    role: 'public',
    title: 'account.keys.title',
    page: () => import('./replace-keys.tsx'),
  },
  page('/sessions', 'account.sessions.title', () => import('./sessions.tsx')),
  page('/institution', 'account.institution.title', () => import('./institution.tsx')),
  page('/application', 'account.application.title', () => import('./application-status.tsx')),
];
