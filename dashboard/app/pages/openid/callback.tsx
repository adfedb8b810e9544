import { useEffect, useState } from 'preact/hooks';
import { ErrorMessage, Link, Literal, Loading, PageLayout } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { navigate } from '../../router/location.ts';
import { finishProviderSignIn } from '../../state/openid.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';

/**
 * The provider's redirect target. This page forwards the code to the node, because browsers do not send
 * `SameSite=Strict` cookies with a cross-site redirect.
 */
export function Page() {
  const [error, setError] = useState<CallError>();
  const [query] = useState(location.search);
  useEffect(() => {
    if (query === '') return;
    navigate(location.pathname, 'replace');
    finishProviderSignIn(query).then((form) => navigate(form, 'replace'), setError);
  }, []);
  const reason = error?.facts['reason'];
  return (
    <PageLayout title={t('openid.title')}>
      {query !== '' && error === undefined ? <Loading what={t('public.sign-in.unlocking')} /> : null}
      <ErrorMessage error={error} />
      {typeof reason === 'string' ? (
        <p class="soft small">
          {t('openid.reason')} <Literal isCode>{reason}</Literal>
        </p>
      ) : null}
      <p>
        <Link to="/">{t('openid.back')}</Link>
      </p>
    </PageLayout>
  );
}
