import type { PageRoute } from '../../router/route.ts';

export const networkRoutes: PageRoute[] = [
  { path: '/network', role: 'public', title: 'network.title', page: () => import('./network.tsx') },
];
