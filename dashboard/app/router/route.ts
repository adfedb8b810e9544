import type { ComponentType } from 'preact';
import type { PersonRole } from '#consensus/ledger';
import type { WordKey } from '../i18n/catalogue-en.ts';

export interface PageProps {
  /** What stands for `:name` in the path, decoded. */
  parameters: Record<string, string>;
}

export interface Route {
  /** `/patient/records/:id`; a part with a colon takes anything but a slash. */
  path: string;
  /** Who may open it. `signed-in` is any role. */
  role: PersonRole | 'public' | 'signed-in';
  title: WordKey;
  page: () => Promise<{ Page: ComponentType<PageProps> }>;
  /** In the menu of the role, by `order`. */
  navigation?: { label: WordKey; order: number };
}

/** Makes the routes of a role. `path` stands under its name; with an `order` the page is in the menu, by its title or a shorter name. */
export const pagesOf =
  (role: PersonRole) =>
  (path: string, title: WordKey, page: Route['page'], order?: number, label = title): Route => ({
    path: `/${role}${path}`,
    role,
    title,
    page,
    ...(order === undefined ? {} : { navigation: { label, order } }),
  });
