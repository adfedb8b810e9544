import type { ComponentChildren, ComponentType } from 'preact';
import type { PersonRole } from '#consensus/ledger';
import type { TranslationKey } from '../i18n/catalogue-en.ts';

export interface PageProps {
  /** The decoded values of the path's `:name` parameters. */
  parameters: Record<string, string>;
  /** For a chart's frame: the page inside it. Without one, the frame shows its tabs. */
  children?: ComponentChildren;
}

type PageLoader = () => Promise<{ Page: ComponentType<PageProps> }>;

export interface PageRoute {
  /** A pattern such as `/patient/records/:id`, in which a parameter matches one path segment. */
  path: string;
  /** The role that may open the route. `signed-in` means any role. */
  role: PersonRole | 'public' | 'signed-in';
  /** Nurses and receptionists may open this doctor's page too. */
  isForStaff?: true;
  title: TranslationKey;
  page: PageLoader;
  /** `page` is a chart's frame, which stays mounted on all of its routes for one patient or share. */
  isFrame?: true;
  /** The page inside the frame. */
  inner?: PageLoader | undefined;
}

/**
 * Creates the routes of a role. `path` is relative to `base`, by default the role's name. The menu is in
 * `menu.ts`.
 */
export const routeFactory =
  (role: PageRoute['role'], base = `/${role}`) =>
  (path: string, title: TranslationKey, page: PageRoute['page']): PageRoute => ({
    path: `${base}${path}`,
    role,
    title,
    page,
  });

/** A redirect from the URL of a removed page. */
export interface Redirect {
  path: string;
  /** Redirects only a URL with this query parameter, which `to` may then use as a `:name`. */
  query?: string;
  /** May use the `:name` parameters of `path`, also in a query. */
  to: string;
}
