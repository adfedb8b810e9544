import { useState } from 'preact/hooks';
import type { PersonRole } from '#consensus/ledger';
import { ALL_ROUTES } from '../router/all-routes.ts';
import { currentPath } from '../router/location.ts';
import { taskCounts, totalTaskCount } from '../state/tasks.ts';
import { t } from '../i18n/translate.ts';

/**
 * The sections of a role: a column beside the page, or behind one button on a phone. Who waits for approval has an
 * account, and nothing of the role yet.
 */
export function Navigation({ role, isActive }: { role: PersonRole; isActive: boolean }) {
  const here = currentPath.value;
  // Whatever leads to another page closes it.
  const [openAt, setOpenAt] = useState('');
  const isOpen = openAt === here;
  const entries = ALL_ROUTES.filter(
    (route) => (isActive && route.role === role) || route.role === 'signed-in',
  )
    .flatMap(({ navigation, path: to }) => (navigation === undefined ? [] : [{ ...navigation, to }]))
    .toSorted((a, b) => a.order - b.order);
  const isHere = (to: string): boolean =>
    here === to || (here.startsWith(`${to}/`) && to.split('/').length > 2);
  return (
    <nav class={isOpen ? 'menu is-open' : 'menu'} aria-label={t('shell.sections')}>
      <button
        type="button"
        class="button is-secondary menu-button"
        aria-expanded={isOpen}
        onClick={() => setOpenAt(isOpen ? '' : here)}
      >
        {t('shell.menu')}
        <Count count={totalTaskCount()} />
      </button>
      <ul>
        {entries.map(({ to, label }) => (
          <li key={to}>
            <a href={to} aria-current={isHere(to) ? 'page' : undefined} onClick={() => setOpenAt('')}>
              {t(label)}
              <Count count={taskCounts.value[to] ?? 0} />
            </a>
          </li>
        ))}
      </ul>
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
