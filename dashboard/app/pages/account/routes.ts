import type { PageRoute } from '../../router/route.ts';

/** Below the pages of every role in the menu. */
const LAST = 900;

export const accountRoutes: PageRoute[] = [
  {
    path: '/account',
    role: 'signed-in',
    title: 'account.title',
    page: () => import('./overview.tsx'),
    navigation: { label: 'shell.account', order: LAST },
  },
  { path: '/account/alerts', role: 'signed-in', title: 'alerts.title', page: () => import('./alerts.tsx') },
  {
    path: '/account/passkeys',
    role: 'signed-in',
    title: 'account.passkeys.title',
    page: () => import('./passkeys.tsx'),
  },
  {
    path: '/account/passphrase',
    role: 'signed-in',
    title: 'account.passphrase.title',
    page: () => import('./passphrase.tsx'),
  },
  {
    path: '/account/recovery',
    role: 'signed-in',
    title: 'account.recovery.title',
    page: () => import('./recovery-code.tsx'),
  },
  {
    path: '/account/keys',
    role: 'signed-in',
    title: 'account.keys.title',
    page: () => import('./replace-keys-intro.tsx'),
  },
  {
    path: '/replace-keys',
    role: 'public',
    title: 'account.keys.title',
    page: () => import('./replace-keys.tsx'),
  },
  {
    path: '/account/sessions',
    role: 'signed-in',
    title: 'account.sessions.title',
    page: () => import('./sessions.tsx'),
  },
  {
    path: '/account/institution',
    role: 'signed-in',
    title: 'account.institution.title',
    page: () => import('./institution.tsx'),
  },
  {
    path: '/account/application',
    role: 'signed-in',
    title: 'account.application.title',
    page: () => import('./application-status.tsx'),
  },
];
