import { Link, Notice, PageLayout, Panel } from '../../design/index.ts';
import { homePath, session } from '../../state/session.ts';
import { t } from '../../i18n/translate.ts';
import { redirectAfterSignIn } from './after-sign-in.ts';
import { LinkCards } from '../common/link-cards.tsx';
import { UnlockForm } from './unlock-form.tsx';

const LINKS = [
  ['/register/patient', 'patient'],
  ['/register/professional', 'professional'],
  ['/application', 'application'],
  ['/recover', 'recover'],
  ['/verify', 'verify'],
  ['/about', 'about'],
] as const;

/** The node's start page, with the sign-in form. */
export function Page() {
  const now = session.value;
  return (
    <PageLayout title={t('public.start.title')} lead={t('public.start.lead')}>
      {now.kind === 'signed-in' ? (
        <Notice tone="good" title={t('public.start.inside', { name: now.person.name })}>
          <p>
            <Link to={homePath(now.person)}>{t('public.start.go')}</Link>
          </p>
        </Notice>
      ) : (
        <Panel title={t('public.sign-in.title')}>
          <UnlockForm onResult={redirectAfterSignIn} />
        </Panel>
      )}
      <LinkCards
        links={LINKS.map(([to, name]) => ({
          to,
          label: t(`public.start.${name}`),
          about: t(`public.start.${name}.about`),
        }))}
      />
      <p>
        <Link to="/network">{t('public.start.network')}</Link>
      </p>
    </PageLayout>
  );
}
