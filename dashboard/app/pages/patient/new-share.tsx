import '../record/record.css';
import { useMemo, useState } from 'preact/hooks';
import { CommitStatus, EmptyState, FormWizard, Link, Notice, PageLayout } from '../../design/index.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { ShareRecipient } from '../../worker/sharing/recipients.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { RequestMessage } from '../sharing/request-details.tsx';
import { CallResult } from '../common/call-result.tsx';
import { defaultShare, withRecipient, type ShareValues } from '../sharing/share-values.ts';
import { recipientText, shareSteps, toShareInput } from '../sharing/share-steps.tsx';
import { ActionStatus } from '../common/action-status.tsx';

/** Who, what, why and until when; then all answers to check; then the signature. */
export function Page() {
  const recipients = useCall('patient.recipients', undefined);
  return (
    <PageLayout title={t('patient.share.title')}>
      <CallResult state={recipients}>
        {(list) =>
          list.length === 0 ? <EmptyState title={t('sharing.new.who.wrong')} /> : <Wizard recipients={list} />
        }
      </CallResult>
    </PageLayout>
  );
}

function Wizard({ recipients }: { recipients: readonly ShareRecipient[] }) {
  const share = useAction('patient.share');
  const [done, setDone] = useState<{ height: number; isOnRecord: boolean }>();
  const nowMs = useMemo(() => Date.now(), []);
  const asked = new URLSearchParams(currentQuery.value);
  const request = asked.get('request') ?? undefined;
  const initial = { ...defaultShare(nowMs), ...withRecipient(recipients, asked.get('to') ?? '') };
  const submit = async (values: ShareValues): Promise<void> => {
    const signed = await share.run(toShareInput(values, request, nowMs));
    if (signed !== undefined) setDone(signed);
  };
  if (done !== undefined) return <Shared {...done} />;
  return (
    <>
      {request === undefined ? null : <RequestMessage id={request} />}
      <FormWizard
        steps={shareSteps(recipients, nowMs)}
        initial={initial}
        submitLabel={t('sharing.new.sign')}
        onSubmit={(values) => void submit(values)}
        isBusy={share.isRunning}
        onCancel={() => navigate('/patient/sharing')}
        beforeSubmit={(values) => <Before values={values} recipients={recipients} />}
        outcome={<ActionStatus of={share} working={t('design.commit.waiting')} />}
      />
    </>
  );
}

function Before({ values, recipients }: { values: ShareValues; recipients: readonly ShareRecipient[] }) {
  const found = recipients.find(({ id }) => id === values.delegate);
  const name = found === undefined ? '' : recipientText(found);
  const date = dateText(Date.parse(`${values.until}T00:00:00Z`), 'UTC');
  return (
    <Notice title={t('sharing.new.before')}>
      <p>{t('patient.share.before.does', { name, date })}</p>
      {found?.role === 'doctor' && values.purpose !== 'HRESCH' ? (
        <p>{t('patient.share.before.name')}</p>
      ) : null}
      <p>{t('patient.share.before.revoke')}</p>
      <p>
        <strong>{t('sharing.new.before.not')}</strong>
      </p>
    </Notice>
  );
}

function Shared({ height, isOnRecord }: { height: number; isOnRecord: boolean }) {
  return (
    <div role="status" class="stack">
      <Notice tone="good" title={t('patient.share.done')}>
        <CommitStatus height={height} isSaved={false} />
        {isOnRecord ? null : <p>{t('sharing.new.done.copy')}</p>}
      </Notice>
      <Link to="/patient/sharing">{t('patient.share.done.list')}</Link>
    </div>
  );
}
