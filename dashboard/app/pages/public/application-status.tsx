import { PageLayout, Panel } from '../../design/index.ts';
import { navigate } from '../../router/location.ts';
import { t } from '../../i18n/translate.ts';
import { UnlockForm } from './unlock-form.tsx';

/** Lets an applicant sign in to see the application's status. A closed account is reported here. */
export function Page() {
  return (
    <PageLayout title={t('public.application.title')} lead={t('public.application.lead')}>
      <Panel title={t('public.sign-in.title')}>
        <UnlockForm
          submitLabel={t('public.application.action')}
          onResult={(result) => {
            if (result.kind === 'in') navigate('/account/application');
          }}
        />
      </Panel>
    </PageLayout>
  );
}
