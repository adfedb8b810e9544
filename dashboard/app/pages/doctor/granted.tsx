import '../record/record.css';
import { Data, Page as Frame, Panel, Time } from '../../design/index.ts';
import type { PageProps } from '../../router/routes.ts';
import { useCall } from '../../state/use-call.ts';
import type { SharedGrant } from '../../worker/doctor/shared.ts';
import { categoryNames, purposeName } from '../../words/clinical/names.ts';
import { t } from '../../words/translate.ts';
import { Advice, useUnread } from '../contact/advice.tsx';
import { patientText } from '../parts/names.ts';
import { Ready } from '../parts/ready.tsx';
import { exactMonthsText } from '../parts/share-period.ts';
import { RecordChart } from '../record/chart.tsx';
import { placeOf } from '../record/place.ts';
import { issuerText, PrintButton, ShareReceipts } from '../record/receipts.tsx';
import { ShareOver } from '../record/record-ready.tsx';

/** Somebody else's patient, as far as she is shared: opened through the institutions, each opening with a receipt. */
export function Page({ parameters }: PageProps) {
  const state = useCall('doctor.shared-grant', { grant: parameters['grant'] ?? '' });
  const share = state.kind === 'ready' ? state.value : undefined;
  return (
    <Frame
      title={share === undefined ? t('doctor.granted.title') : patientText(share.person, share.patient)}
      lead={t('doctor.granted.lead')}
      isWide
      actions={share?.state === 'running' ? <PrintButton /> : undefined}
    >
      <Ready state={state}>{(ready) => <Share share={ready} />}</Ready>
    </Frame>
  );
}

function Share({ share }: { share: SharedGrant }) {
  const { id: grant, categories } = share;
  const isRunning = share.state === 'running';
  const count = useUnread()[grant] ?? 0;
  const advice = () => <Advice grant={grant} name={issuerText(share)} isRunning={isRunning} />;
  const label = count === 0 ? t('doctor.granted.reply') : t('clinical.unread', { count });
  return (
    <>
      <Terms share={share} />
      {isRunning ? (
        <>
          <RecordChart
            place={placeOf({ grant })}
            categories={categories}
            tabs={[{ id: 'advice', label, content: advice }]}
          />
          <ShareReceipts grant={grant} />
        </>
      ) : (
        <>
          <ShareOver />
          {advice()}
        </>
      )}
    </>
  );
}

/** From whom, why, until when, and what. */
function Terms({ share }: { share: SharedGrant }) {
  const { home, issuerContact, message, purpose, expiresAtMs, periods } = share;
  return (
    <Panel title={t('doctor.granted.from', { name: issuerText(share), home })}>
      {message === '' ? null : (
        <p class="said">
          <Data>{message}</Data>
        </p>
      )}
      <p class="line-facts">
        <span>{purposeName(purpose)}</span>
        <span>
          {t('doctor.granted.until')} <Time atMs={expiresAtMs} />
        </span>
        {issuerContact === '' ? null : <Data>{issuerContact}</Data>}
        {periods.map(({ categories, months }) => (
          <span key={categories.join()}>
            {categoryNames(categories)}: {exactMonthsText(months)}
          </span>
        ))}
      </p>
    </Panel>
  );
}
