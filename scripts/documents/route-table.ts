import { ROUTE_TEXTS } from '#dashboard';
import { ROUTES } from '#client/sdk';
import { cellOf, tableOf } from './markdown.ts';

const ACCESS: Readonly<Record<(typeof ROUTES)[number]['access'], string>> = {
  public: 'anybody',
  'register-or-session': 'signed in, or registering',
  'any-session': 'signed in, even while suspended',
  session: 'signed in',
  active: 'signed in, approved',
};

export function routeTable(): string {
  return tableOf(
    ['route', 'who', 'what it does'],
    ROUTES.map(({ method, path, access }) => [
      `\`${method} ${path}\``,
      ACCESS[access],
      cellOf(ROUTE_TEXTS[`${method} ${path}` as keyof typeof ROUTE_TEXTS]),
    ]),
  );
}
