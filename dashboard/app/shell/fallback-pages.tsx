import { Button, Link, PageLayout } from '../design/index.ts';
import { currentPath, currentQuery, navigate } from '../router/location.ts';
import { session } from '../state/session.ts';
import { t } from '../i18n/translate.ts';

/** Shown if no route matches the path. */
export function NotFound() {
  return (
    <PageLayout title={t('shell.not-found.title')}>
      <p>{t('shell.not-found.text')}</p>
      <p>
        <Link to="/">{t('shell.not-found.home')}</Link>
      </p>
    </PageLayout>
  );
}

/** Shown if the page is for a different role from the user's. */
export function WrongRole() {
  const now = session.value;
  const role = now.kind === 'signed-in' ? t(`shell.role.${now.person.role}`) : '';
  return (
    <PageLayout title={t('shell.not-yours.title')}>
      <p>{t('shell.not-yours.text', { role })}</p>
      <p>
        <Link to="/">{t('shell.not-found.home')}</Link>
      </p>
    </PageLayout>
  );
}

/** Shown if the page needs keys. The user returns here after signing in. */
export function SignInRequired() {
  return (
    <PageLayout title={t('shell.sign-in-first.title')}>
      <p>{t('shell.sign-in-first.text')}</p>
      <Button
        onClick={() => navigate(`/?next=${encodeURIComponent(currentPath.value + currentQuery.value)}`)}
      >
        {t('shell.sign-in')}
      </Button>
    </PageLayout>
  );
}
