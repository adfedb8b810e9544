import '../record/record.css';
import { useMemo, useState } from 'preact/hooks';
import { CommitLine, Empty, Link, Notice, Page as Frame, Steps } from '../../design/index.ts';
import { navigate, query } from '../../router/location.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { Recipient } from '../../worker/sharing/recipients.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { Asked } from '../sharing/request-message.tsx';
import { Ready } from '../common/call-result.tsx';
import { defaultShare, sharedWith } from '../sharing/share-values.ts';
import type { ShareValues } from '../sharing/share-values.ts';
import { recipientText, shareInputOf, shareSteps } from '../sharing/share-steps.tsx';
import { Outcome } from '../common/action-status.tsx';

/** Who, what, why and until when; then all answers to check; then the signature. */
export function Page() {
  const recipients = useCall('patient.recipients', undefined);
  return (
    <Frame title={t('patient.share.title')}>
      <Ready state={recipients}>
        {(list) =>
          list.length === 0 ? <Empty title={t('sharing.new.who.wrong')} /> : <Wizard recipients={list} />
        }
      </Ready>
    </Frame>
  );
}

function Wizard({ recipients }: { recipients: readonly Recipient[] }) {
  const share = useAction('patient.share');
  const [done, setDone] = useState<{ height: number; isOnRecord: boolean }>();
  const nowMs = useMemo(() => Date.now(), []);
  const asked = new URLSearchParams(query.value);
  const request = asked.get('request') ?? undefined;
  const initial = { ...defaultShare(nowMs), ...sharedWith(recipients, asked.get('to') ?? '') };
  const submit = async (values: ShareValues): Promise<void> => {
    const signed = await share.run(shareInputOf(values, request, nowMs));
    if (signed !== undefined) setDone(signed);
  };
  if (done !== undefined) return <Shared {...done} />;
  return (
    <>
      {request === undefined ? null : <Asked id={request} />}
      <Steps
        steps={shareSteps(recipients, nowMs)}
        initial={initial}
        submitLabel={t('sharing.new.sign')}
        onSubmit={(values) => void submit(values)}
        isBusy={share.isRunning}
        onCancel={() => navigate('/patient/sharing')}
        beforeSubmit={(values) => <Before values={values} recipients={recipients} />}
        outcome={<Outcome of={share} working={t('design.commit.waiting')} />}
      />
    </>
  );
}

function Before({ values, recipients }: { values: ShareValues; recipients: readonly Recipient[] }) {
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
        <CommitLine height={height} isSaved={false} />
        {isOnRecord ? null : <p>{t('sharing.new.done.copy')}</p>}
      </Notice>
      <Link to="/patient/sharing">{t('patient.share.done.list')}</Link>
    </div>
  );
}
