import { routeFactory, type PageRoute } from '../../router/route.ts';

const page = routeFactory('public', '');

export const publicRoutes: PageRoute[] = [
  page('/', 'public.start.title', () => import('./start.tsx')),
  page('/register/patient', 'public.register.patient.title', () => import('./register-patient.tsx')),
  page(
    '/register/professional',
    'public.register.professional.title',
    () => import('./register-professional.tsx'),
  ),
  page('/application', 'public.application.title', () => import('./application-status.tsx')),
  page('/sign-in/callback', 'openid.title', () => import('../openid/callback.tsx')),
  page('/claim', 'desk.claim.title', () => import('../desk/claim.tsx')),
  page('/recover', 'public.recover.title', () => import('./recover.tsx')),
  page('/recover/code', 'public.recover.code', () => import('./recover-with-code.tsx')),
  page('/recover/clinic', 'public.recover.clinic', () => import('./recover-via-institution.tsx')),
  page('/verify', 'public.verify.title', () => import('./verify-proof.tsx')),
  page('/help', 'shell.help', () => import('../help/help.tsx')),
  page('/about', 'public.about.title', () => import('./about.tsx')),
];
