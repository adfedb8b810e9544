import type { PageRoute, Redirect } from './route.ts';

export interface RouteMatch {
  route: PageRoute;
  parameters: Record<string, string>;
}

/** The first route that matches a path; undefined if there is none. */
export function matchRoute(path: string, routes: readonly PageRoute[]): RouteMatch | undefined {
  for (const route of routes) {
    const parameters = parametersOf(path, route.path);
    if (parameters !== undefined) return { route, parameters };
  }
  return undefined;
}

/** The redirect target of an old URL, with its query preserved; undefined if it is not redirected. */
export function redirectTarget(
  path: string,
  query: string,
  redirects: readonly Redirect[],
): string | undefined {
  const given = new URLSearchParams(query);
  for (const { path: pattern, query: needed, to } of redirects) {
    const parameters = parametersOf(path, pattern);
    if (parameters === undefined || (needed !== undefined && !given.get(needed))) continue;
    const target = to.replaceAll(/:([a-z]+)/gi, (_, name: string) =>
      encodeURIComponent(parameters[name] ?? given.get(name) ?? ''),
    );
    return query === '' ? target : `${target}${target.includes('?') ? '&' : '?'}${query.slice(1)}`;
  }
  return undefined;
}

function parametersOf(path: string, pattern: string): Record<string, string> | undefined {
  const parts = path.split('/');
  const wanted = pattern.split('/');
  if (parts.length !== wanted.length) return undefined;
  const parameters: Record<string, string> = {};
  for (const [i, want] of wanted.entries()) {
    const part = parts[i] ?? '';
    if (!want.startsWith(':')) {
      if (part !== want) return undefined;
      continue;
    }
    try {
      if (part === '') return undefined;
      parameters[want.slice(1)] = decodeURIComponent(part);
    } catch {
      return undefined;
    }
  }
  return parameters;
}
