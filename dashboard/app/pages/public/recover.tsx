import { PageLayout } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { LinkCards } from '../common/link-cards.tsx';
import { currentQuery } from '../../router/location.ts';
import { keepingNext } from './next-path.ts';

/** The two recovery options: the recovery code, or the institution. */
export function Page() {
  return (
    <PageLayout title={t('public.recover.title')} lead={t('public.recover.lead')}>
      <LinkCards
        links={(['code', 'clinic'] as const).map((method) => ({
          to: keepingNext(`/recover/${method}`, currentQuery.value),
          label: t(`public.recover.${method}`),
          about: t(`public.recover.${method}.about`),
        }))}
      />
    </PageLayout>
  );
}
