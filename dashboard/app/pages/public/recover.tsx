import { PageLayout } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { LinkCards } from '../common/link-cards.tsx';

/** The two recovery options: the recovery code, or the institution. */
export function Page() {
  return (
    <PageLayout title={t('public.recover.title')} lead={t('public.recover.lead')}>
      <LinkCards
        links={(['code', 'clinic'] as const).map((method) => ({
          to: `/recover/${method}`,
          label: t(`public.recover.${method}`),
          about: t(`public.recover.${method}.about`),
        }))}
      />
    </PageLayout>
  );
}
