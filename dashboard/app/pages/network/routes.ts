import type { Route } from '../../router/route.ts';

export const networkRoutes: Route[] = [
  { path: '/network', role: 'public', title: 'network.title', page: () => import('./network.tsx') },
];
