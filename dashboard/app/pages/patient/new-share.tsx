import { useState } from 'preact/hooks';
import { CommitStatus, EmptyState, FocusOnMount, Link, Notice, PageLayout } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { ShareForm } from '../sharing/share-form.tsx';

export function Page() {
  const recipients = useCall('patient.recipients', undefined);
  const share = useAction('patient.share');
  const [done, setDone] = useState<{ height: number; isOnRecord: boolean }>();
  return (
    <PageLayout title={t('patient.share.title')} isWide>
      {done === undefined ? (
        <CallResult state={recipients}>
          {(list) =>
            list.length === 0 ? (
              <EmptyState title={t('sharing.new.who.none')} />
            ) : (
              <ShareForm
                sharer="patient"
                recipients={list}
                onShare={(input) => void share.run(input).then(setDone)}
                isBusy={share.isRunning}
                status={<ActionStatus of={share} working={t('design.commit.waiting')} />}
                cancelTo="/patient/sharing"
              />
            )
          }
        </CallResult>
      ) : (
        <Shared {...done} />
      )}
    </PageLayout>
  );
}

function Shared({ height, isOnRecord }: { height: number; isOnRecord: boolean }) {
  return (
    <FocusOnMount>
      <Notice tone="good" title={t('patient.share.done')}>
        <CommitStatus height={height} isSaved={false} />
        {isOnRecord ? null : <p>{t('sharing.new.done.copy')}</p>}
        <p>
          <Link to="/patient/sharing">{t('patient.share.done.list')}</Link>
        </p>
      </Notice>
    </FocusOnMount>
  );
}
