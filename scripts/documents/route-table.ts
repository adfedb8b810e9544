import { ROUTE_SUMMARIES } from '#dashboard';
import { ROUTES } from '#client/sdk';
import { markdownCell, markdownTable } from './markdown.ts';

const ACCESS: Readonly<Record<(typeof ROUTES)[number]['access'], string>> = {
  public: 'anybody',
  'register-or-session': 'signed in, or registering',
  'any-session': 'signed in, even while suspended',
  session: 'signed in',
  active: 'signed in, approved',
};

export function routeTable(): string {
  return markdownTable(
    ['route', 'who', 'what it does'],
    ROUTES.map(({ method, path, access }) => [
      `\`${method} ${path}\``,
      ACCESS[access],
      markdownCell(ROUTE_SUMMARIES[`${method} ${path}` as keyof typeof ROUTE_SUMMARIES]),
    ]),
  );
}
