import { useState } from 'preact/hooks';
import { EmptyState, FocusOnMount, Link, Notice, PageLayout } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import type { PageProps } from '../../router/route.ts';
import { chartLocation } from '../record/chart-location.ts';
import { CallResult } from '../common/call-result.tsx';
import { KeyParts } from '../sharing/key-parts.tsx';
import { ShareForm } from '../sharing/share-form.tsx';
import { textFor } from './ward-text.ts';
import { currentQuery } from '../../router/location.ts';

export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const list = `${chart.base}/sharing`;
  const named = new URLSearchParams(currentQuery.value).getAll('to');
  const recipients = useCall('patient.listShareRecipients', { patient, named });
  const share = useAction('patient.share', { change: location.href });
  const [done, setDone] = useState<{ height: number }>();
  return (
    <PageLayout title={t(patient ? 'ties.guardian.share' : 'patient.share.title')} isWide>
      {done === undefined ? (
        <CallResult state={recipients}>
          {(choices) =>
            choices.people.length === 0 && choices.search === null ? (
              <EmptyState title={t('sharing.new.who.none')} />
            ) : (
              <ShareForm
                sharer="patient"
                recipients={choices}
                patient={patient}
                onShare={async (input) => {
                  const result = await share.run({ ...input, patient });
                  setDone(result);
                  return result !== undefined;
                }}
                isBusy={share.isRunning}
                status={<ActionStatus of={share} working={t('design.commit.waiting')} />}
                cancelTo={list}
              />
            )
          }
        </CallResult>
      ) : (
        <Shared list={list} patient={patient} />
      )}
    </PageLayout>
  );
}

function Shared({ list, patient }: { patient: string; list: string }) {
  return (
    <FocusOnMount>
      <Notice tone="good" title={textFor(patient, 'patient.share.done')}>
        <KeyParts />
        <p>
          <Link to={list}>{textFor(patient, 'access.link')}</Link>
        </p>
      </Notice>
    </FocusOnMount>
  );
}
