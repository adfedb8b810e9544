import { Button, ErrorMessage, Link, Literal, Notice, PageLayout, SummaryList } from '../../design/index.ts';
import { navigate } from '../../router/location.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { useReloadUntilDecided } from '../../state/use-decision.ts';
import { t } from '../../i18n/translate.ts';
import { AccountNumber } from './account-number.tsx';
import { AccountStatusTag } from './overview.tsx';
import { CallResult } from '../common/call-result.tsx';
import { homePath } from '../../state/session.ts';

/** The status of the user's application, refreshed until it is approved. */
export function Page() {
  const application = useCall('account.getApplicationStatus', undefined);
  const refresh = useAction('account.refresh');
  const isActive = application.kind === 'ready' && application.value.state === 'active';
  useReloadUntilDecided(application, !isActive);
  const go = async (): Promise<void> => {
    const result = await refresh.run(undefined);
    if (result?.kind === 'in') navigate(homePath(result.person), 'replace');
  };
  return (
    <PageLayout
      title={t('account.application.title')}
      lead={t(isActive ? 'account.application.approved' : 'account.application.lead')}
    >
      <ErrorMessage error={refresh.error} />
      {isActive ? (
        <Button isBusy={refresh.isRunning} onClick={() => void go()}>
          {t('account.application.go')}
        </Button>
      ) : application.kind !== 'ready' ? null : (
        <Notice title={t('account.application.next')}>
          <p>{t('account.application.next.text', { home: application.value.home })}</p>
          <p>
            {t('account.application.code')} <Link to="/account/recovery">{t('account.recovery.show')}</Link>
          </p>
        </Notice>
      )}
      <CallResult state={application}>
        {({ state, role, home, approvals, approvalsNeeded, person }) => (
          <SummaryList
            rows={[
              { label: t('account.state'), value: <AccountStatusTag state={state} /> },
              { label: t('account.role'), value: t(`shell.role.${role}`) },
              { label: t('account.application.home'), value: <Literal>{home}</Literal> },
              {
                label: t('account.application.approvals'),
                value: t('account.application.of', { approvals, needed: approvalsNeeded }),
              },
              { label: t('account.number'), value: <AccountNumber id={person} role={role} /> },
            ]}
          />
        )}
      </CallResult>
    </PageLayout>
  );
}
