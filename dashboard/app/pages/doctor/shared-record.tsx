import '../record/record.css';
import { Disclosure, Link, Literal } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { SharedChartView, SharedGrant } from '../../worker/doctor/shared-with-me.ts';
import { categoryNames, purposeName } from '../../i18n/clinical-names.ts';
import { minuteText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { ConsultPanel, useUnreadConsults } from '../messaging/consult.tsx';
import { patientNameText } from '../common/name-text.ts';
import { CallResult } from '../common/call-result.tsx';
import { exactMonthsText } from '../sharing/share-period.ts';
import { foldLengthened } from '../sharing/lengthened-shares.ts';
import { UnsharedSections } from '../sharing/unshared-sections.tsx';
import { PatientChart } from '../record/patient-chart.tsx';
import { chartLocation } from '../record/chart-location.ts';
import { issuerText, PrintButton, proxiesOf, Receipts, useOpenings } from '../record/receipts.tsx';
import { ShareEndedNotice } from '../record/access-guard.tsx';
import { WholeHistory } from '../record/measurements/latest-coverage.tsx';
import { AddMenu } from '../entry/add-menu.tsx';
import { framedPage, TasksLink, UrgentValues } from './pending-work.tsx';

const PROXIES_NAMED_MAX = 10;

/**
 * The frame around the shared record of another doctor's patient. It is opened through the institutions, and each opening has a
 * receipt.
 */
export function Page(props: PageProps) {
  const { parameters, children } = props;
  const state = useCall('doctor.getSharedGrant', { grant: parameters['grant'] ?? '' });
  const share = state.kind === 'ready' ? state.value : undefined;
  const isRunning = share?.state === 'running';
  return (
    <div class="page is-wide">
      {/* While the share is active, the chart's header names the patient. */}
      {children && isRunning ? null : (
        <h1 tabIndex={-1} class={isRunning ? 'hidden' : undefined}>
          {share === undefined ? t('doctor.granted.title') : patientNameText(share.person, share.patient)}
        </h1>
      )}
      <CallResult state={state}>{(ready) => <Share share={ready} frame={props} />}</CallResult>
    </div>
  );
}

function Share({ share, frame }: { share: SharedChartView; frame: PageProps }) {
  const { id: grant, patient, others, treatment } = share;
  const chart = { ...chartLocation({ grant, patient }), treatment };
  const categories = [...new Set([share, ...others].flatMap((one) => one.categories))];
  const isRunning = share.state === 'running';
  const unread = useUnreadConsults();
  const count = [grant, ...share.otherTerms].reduce((sum, id) => sum + (unread[id] ?? 0), 0);
  const consult = {
    name: issuerText(share),
    label: { patient, name: share.person.name, path: `${chart.base}?tab=advice` },
  };
  const consultPanel = () => (
    <>
      {share.otherTerms.map(
        (id) => id in unread && <ConsultPanel key={id} {...consult} grant={id} isRunning={false} />,
      )}
      <ConsultPanel {...consult} grant={grant} isRunning={isRunning} />
    </>
  );
  const shares = foldLengthened<SharedGrant>([share, ...others]);
  const label = count === 0 ? t('doctor.granted.reply') : t('clinical.unread', { count });
  const opened = useOpenings(grant, isRunning);
  const proxies = proxiesOf(opened);
  // An opening may rest on any of several shares, and a long list would not fit. The receipts then name the proxies.
  const areProxiesNamed = others.length === 0 && proxies.length <= PROXIES_NAMED_MAX;
  const firstWhole = shares.find(({ isWholeHistory }) => isWholeHistory);
  const askForMore = <Link to={`${chart.base}/request`}>{t('doctor.request.more')}</Link>;
  const terms = (
    <div class="share-terms">
      {shares.map((one) => (
        <Terms
          key={one.id}
          share={one}
          statesLimit={one === firstWhole}
          proxies={areProxiesNamed ? proxies : []}
        />
      ))}
      {isRunning ? (
        <UnsharedSections categories={categories} patient={{ born: share.person.born, sex: share.sex }}>
          {askForMore}
        </UnsharedSections>
      ) : null}
    </div>
  );
  return isRunning ? (
    <WholeHistory.Provider
      value={[share, ...others].flatMap((one) => (one.isWholeHistory ? one.categories : []))}
    >
      <UrgentValues chart={chart} entry={frame.parameters['id']} />
      <PatientChart
        chart={chart}
        categories={categories}
        page={framedPage(chart, frame)}
        notices={terms}
        actions={
          <>
            <TasksLink chart={chart} />
            <Link to={`${chart.base}?tab=timeline`} kind="secondary" icon="search">
              {t('doctor.patient.search')}
            </Link>
            <PrintButton />
            {treatment && <AddMenu chart={chart} />}
          </>
        }
        tabs={[{ id: 'advice', label, content: consultPanel }]}
      />
      <Receipts {...{ share, opened, areProxiesNamed }} />
    </WholeHistory.Provider>
  ) : (
    <>
      {terms}
      <ShareEndedNotice>
        <Link to={`/doctor/requests/new?patient=${patient}`} kind="secondary">
          {t('doctor.no-access.ask')}
        </Link>
      </ShareEndedNotice>
      {consultPanel()}
    </>
  );
}

/** One line with the share's issuer, end and proxies, which opens its purpose and scope. The issuer's message stays in view. */
function Terms({
  share,
  statesLimit,
  proxies,
}: {
  share: SharedGrant;
  statesLimit: boolean;
  proxies: string[];
}) {
  const { home, issuerContact, message, purpose, expiresAtMs, periods, state } = share;
  const scope = share.isWholeHistory
    ? [
        `${categoryNames(share.categories)}: ${t('sharing.months.whole')}`,
        statesLimit ? t('sharing.late.limit') : '',
      ]
    : periods.map(({ categories, months }) => `${categoryNames(categories)}: ${exactMonthsText(months)}`);
  const label = [
    t('doctor.granted.from', { name: issuerText(share), home }),
    t(share.mayTreat ? 'sharing.access.treat' : 'sharing.access.read'),
    state === 'revoked' || state === 'keys-changed'
      ? t(`sharing.state.${state}`)
      : t('doctor.granted.ends', { time: minuteText(expiresAtMs) }),
    ...(proxies.length === 0 ? [] : [t('doctor.granted.through', { names: listText(proxies) })]),
  ];
  return (
    <>
      <Disclosure
        label={listText(label, ' · ')}
        lines={[purposeName(purpose), ...scope, issuerContact, t('doctor.granted.lead')]}
      />
      {message === '' ? null : (
        <p class="said">
          <Literal>{message}</Literal>
        </p>
      )}
    </>
  );
}
