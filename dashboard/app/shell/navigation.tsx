import { Icon } from '../design/index.ts';
import { currentPath } from '../router/location.ts';
import { sectionOf, type MenuSection } from '../router/menu.ts';
import { incompletePaths, taskCounts } from '../state/tasks.ts';
import { t } from '../i18n/translate.ts';

/** The main menu: part of the top bar, or a bar at the bottom of a phone. */
export function MainMenu({ menu }: { menu: readonly MenuSection[] }) {
  const current = sectionOf(currentPath.value, menu);
  const coveredBy = (section: MenuSection) => (path: string) => sectionOf(path, menu) === section;
  const shown = menu.filter((section) => !section.isInUserMenu || countOf(coveredBy(section)) > 0);
  return (
    <nav class="menu" aria-label={t('shell.menu')}>
      {shown.map((section) => (
        <a
          key={section.label}
          href={section.pages[0].path}
          aria-current={section === current ? 'true' : undefined}
        >
          <Icon name={section.icon} />
          <span>{t(section.label)}</span>
          <Count covers={coveredBy(section)} />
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
  return (
    <nav class="section-menu" aria-label={t(section.label)}>
      {section.pages.map(({ path, label }) => (
        <a key={path} href={path} aria-current={path === here ? 'page' : undefined}>
          {t(label)}
          <Count covers={(other) => sectionOf(other, menu) === section && pageOf(other) === path} />
        </a>
      ))}
    </nav>
  );
}

const countOf = (covers: (path: string) => boolean): number =>
  Object.entries(taskCounts.value).reduce((sum, [path, n]) => (covers(path) ? sum + n : sum), 0);

/** The number of tasks on the pages that one link covers. */
function Count({ covers }: { covers: (path: string) => boolean }) {
  const count = countOf(covers);
  const isIncomplete = incompletePaths.value.some(covers);
  if (count === 0 && !isIncomplete) return null;
  const mark = count === 0 ? '…' : `${count}+`;
  const texts = [count > 0 && t('shell.waiting', { count }), isIncomplete && t('shell.still-counting')];
  return (
    <span class="count">
      <span aria-hidden="true">{isIncomplete ? mark : count}</span>
      <span class="hidden">{texts.filter(Boolean).join('. ')}</span>
    </span>
  );
}
