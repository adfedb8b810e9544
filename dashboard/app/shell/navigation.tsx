import { Icon } from '../design/index.ts';
import { currentPath } from '../router/location.ts';
import { sectionOf, type MenuSection } from '../router/menu.ts';
import { taskCounts } from '../state/tasks.ts';
import { t } from '../i18n/translate.ts';

/** The main menu: part of the top bar, or a bar at the bottom of a phone. */
export function MainMenu({ menu }: { menu: readonly MenuSection[] }) {
  const current = sectionOf(currentPath.value, menu);
  const countOf = (section: MenuSection): number =>
    Object.entries(taskCounts.value).reduce(
      (sum, [path, count]) => (sectionOf(path, menu) === section ? sum + count : sum),
      0,
    );
  return (
    <nav class="menu" aria-label={t('shell.menu')}>
      {menu.map((section) => (
        <a
          key={section.label}
          href={section.pages[0].path}
          aria-current={section === current ? 'true' : undefined}
        >
          <Icon name={section.icon} />
          <span>{t(section.label)}</span>
          <Count count={countOf(section)} />
        </a>
      ))}
    </nav>
  );
}

/**
 * Links between the pages of a section. They are hidden on deeper pages, such as a patient's chart, to save
 * space.
 */
export function SectionMenu({ menu }: { menu: readonly MenuSection[] }) {
  const here = currentPath.value;
  const section = menu.find(({ pages }) => pages.length > 1 && pages.some(({ path }) => path === here));
  if (section === undefined) return null;
  // Tasks on a page without its own link are reached from the section's first page.
  const pageOf = (path: string): string =>
    section.pages.some((page) => page.path === path) ? path : section.pages[0].path;
  const countOf = (page: string): number =>
    Object.entries(taskCounts.value).reduce(
      (sum, [path, count]) =>
        sectionOf(path, menu) === section && pageOf(path) === page ? sum + count : sum,
      0,
    );
  return (
    <nav class="section-menu" aria-label={t(section.label)}>
      {section.pages.map(({ path, label }) => (
        <a key={path} href={path} aria-current={path === here ? 'page' : undefined}>
          {t(label)}
          <Count count={countOf(path)} />
        </a>
      ))}
    </nav>
  );
}

function Count({ count }: { count: number }) {
  return count === 0 ? null : (
    <span class="count">
      <span aria-hidden="true">{count}</span>
      <span class="hidden">{t('shell.waiting', { count })}</span>
    </span>
  );
}
