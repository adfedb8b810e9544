import './chart.css';
import './record.css';
import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { GapNotice, outdatedOf, OutdatedResult, PageLayout, TabList, Tabs } from '../../design/index.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import { useWatchedChart } from '../../state/use-watched-chart.ts';
import type { BannerView, KeyInformationView } from '../../worker/record/key-information.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { MissingLimitsNotice } from '../alerts/missing-limits.tsx';
import { AppointmentsPanel } from '../entry/upcoming-appointments.tsx';
import { useOfflineForms } from '../entry/use-offline-forms.ts';
import { useOpenForm, Workspace, type OpenForm } from '../entry/workspace.tsx';
import { ChartHeader } from './chart-header.tsx';
import { CheckpointNote } from './checkpoint-note.tsx';
import { KeyHelp } from './key-helpers.tsx';
import { LastNote } from './last-note.tsx';
import { ChartKeyInformation, isOnlyCounts } from './key-information.tsx';
import { NewestRecords, useIsReadingLongLog } from './newest-records.tsx';
import { OutageNotice } from './outage-notice.tsx';
import { AbnormalResultsMark, FurtherResults } from './measurements/lab-results.tsx';
import { LatestCoverage } from './measurements/latest-coverage.tsx';
import { LatestResults } from './measurements/latest-results.tsx';
import { ObservationTable } from './measurements/observation-table.tsx';
import { ResultLetters } from './measurements/result-letters.tsx';
import { ChartBanner, FrameBanner, RecordBanner, type PageBanner } from './record-banner.tsx';
import { RECORDS_PER_PAGE } from './record-rows.tsx';
import { chartPath, showsBanner, type ChartLocation } from './chart-location.ts';
import { FilteredRecords, RecordList } from './record-list.tsx';
import { RecordAccessGuard } from './access-guard.tsx';
import { UnopenedNote } from './unopened-note.tsx';
import { useBeforeOlderValues, useLatest, type Latest } from './measurements/use-latest.ts';
import { Vitals } from './measurements/vitals.tsx';
import { OverviewDetails } from './overview-details.tsx';
import { PersonalDetails } from './personal-details.tsx';
import {
  LeftOutEntries,
  ListedUnreadable,
  UnreadableEntries,
  withoutUnreadable,
} from './unreadable-entries.tsx';

export interface PatientChartProps {
  chart: ChartLocation;
  /** The categories that the user may open, if that is not all of them. */
  categories?: readonly string[];
  /** Further tabs. */
  tabs?: Parameters<typeof Tabs>[0]['tabs'];
  /** Names the patient while the record is being read. */
  loadingBanner?: BannerView | undefined;
  /** The reader has the summary scope only, so results and documents are left out rather than shown as empty. */
  isSummary?: boolean;
  /** Shown below the header. */
  notices?: ComponentChildren;
  /** `notices` says that the record is a closed duplicate, which explains the gap `duplicate`. */
  isClosedDuplicate?: boolean;
  /** Buttons in the header. */
  actions?: ComponentChildren;
  /** A page in the place of the tabs' content. With `hasBanner`, it calls `useFrameBanner`. */
  page?: { content: ComponentChildren; hasBanner: boolean } | undefined;
}

/** A patient's chart. The same view serves the patient, doctors, guardians and colleagues with a share. */
export function PatientChart(props: PatientChartProps) {
  const { chart } = props;
  const open = useOpenForm(chart);
  if (open?.form.isFullPage !== true) return <Chart {...props} open={open} />;
  const banner = chart.reader === 'patient' ? null : <RecordBanner patient={chart.chartRef.patient} />;
  return <Workspace key={open.key} {...{ chart, open, banner }} />;
}

/** The frame: the banner with its actions, the tabs or a page in their place, and the open form. */
function Chart(props: PatientChartProps & { open: OpenForm | undefined }) {
  const { chart, open, page } = props;
  const [isWhole, setWhole] = useState(false);
  useWatchedChart(chart.chartRef);
  // A link to an entry or a trend must open nothing else.
  const isRead = useRef(false);
  isRead.current ||= page?.hasBanner !== true;
  const input = { ...chart.chartRef, ...(isWhole && { isWhole }) };
  const state = useCall('record.getKeyInformation', input, isRead.current);
  const [ofPage, setOfPage] = useState<PageBanner>();
  const isWholeView = state.kind === 'ready' && !state.isPart;
  // The banner of a page that was left follows no change.
  if (ofPage && isWholeView && !page?.hasBanner) setOfPage(undefined);
  const { banner, outdated } = newestBanner(state, ofPage, props);
  useOfflineForms(chart, state.kind === 'ready' || ofPage?.banner !== undefined);
  const isRefused = state.kind === 'failed' && state.error.code === 'no-access';
  return (
    <>
      <OutdatedResult.Provider value={outdated}>
        {banner === undefined ? null : <ChartHeader {...{ banner, chart }} actions={props.actions} />}
      </OutdatedResult.Provider>
      {props.notices}
      {page === undefined ? (
        <ChartTabs {...props} {...{ state, isWhole }} onWhole={() => setWhole(true)} />
      ) : isRefused ? (
        <PageLayout title={t('doctor.patient.title')}>
          <RecordAccessGuard state={state} chart={chart}>
            {() => null}
          </RecordAccessGuard>
        </PageLayout>
      ) : (
        <div class="tabs chart-page">
          {banner === undefined ? null : (
            <TabList label={t('record.parts')} tabs={tabNames(props)} onChoose={(id) => openTab(chart, id)} />
          )}
          <FrameBanner.Provider value={setOfPage}>{page.content}</FrameBanner.Provider>
        </div>
      )}
      {open === undefined || isRefused ? null : (
        <Workspace
          key={open.key}
          {...{ chart, open }}
          name={showsBanner(chart) ? banner?.name : undefined}
          banner={
            <OutdatedResult.Provider value={outdated}>
              {banner && <ChartBanner {...{ banner, chart }} />}
            </OutdatedResult.Provider>
          }
        />
      )}
    </>
  );
}

/** The banner that came with the page, or else the chart's own, or else the patient's name alone. */
function newestBanner(
  state: CallState<KeyInformationView>,
  ofPage: PageBanner | undefined,
  { page, loadingBanner }: PatientChartProps,
): PageBanner {
  if (ofPage?.banner && (page?.hasBanner || state.kind !== 'failed')) return ofPage;
  if (state.kind === 'ready')
    return { banner: bannerOf(state.value, loadingBanner), outdated: outdatedOf(state) };
  const hasFailed =
    page !== undefined && (state.kind === 'failed' || (page.hasBanner && ofPage !== undefined));
  return {
    banner: hasFailed && loadingBanner ? { ...loadingBanner, gap: 'unread' } : loadingBanner,
    outdated: undefined,
  };
}

/** The chart's tabs, in order. */
function tabNames({
  categories,
  isSummary,
  tabs = [],
}: PatientChartProps): Parameters<typeof TabList>[0]['tabs'] {
  const kind = (id: string, shortLabel?: string) =>
    isSummary || categories?.includes(id) === false ? [] : [{ id, label: categoryName(id), shortLabel }];
  return [
    { id: 'holds', label: t('record.holds'), shortLabel: t('record.holds.short') },
    ...kind('laboratory', t('record.results.short')),
    { id: 'timeline', label: t('record.timeline') },
    ...kind('document'),
    ...tabs,
  ];
}

/** The history's state names the tab too, so that `Tabs` does not move the focus into its first field. */
const openTab = (chart: ChartLocation, id: string): void =>
  navigate(`${chartPath(chart)}?tab=${id}`, 'push', id);

type ChartTabsProps = PatientChartProps & {
  state: CallState<KeyInformationView>;
  isWhole: boolean;
  onWhole: () => void;
};

function ChartTabs(props: ChartTabsProps) {
  const { chart, categories, state, isWhole, onWhole, isSummary = false } = props;
  const calls = useOverviewCalls(chart, state, !isSummary);
  const isLong = useIsReadingLongLog(state);
  const link = tabLink(new URLSearchParams(currentQuery.value));
  const contentOf = (id: string, keyInformation: KeyInformationView): ComponentChildren => {
    if (id === 'timeline') return <Timeline {...props} view={keyInformation} />;
    if (id !== 'holds')
      return <Category {...{ chart, id }} latest={calls.latest} letters={keyInformation.resultLetters} />;
    if (isSummary) return <ChartKeyInformation chart={chart} view={keyInformation} />;
    return (
      <>
        <Overview {...{ chart, categories, keyInformation, ...calls }} onCheck={onWhole} />
        <UnopenedNote count={keyInformation.unopened} onOpen={onWhole} />
        {isWhole && mayCheck(chart, keyInformation) && !keyInformation.checkpoint ? (
          <p class="soft small" role="status">
            {t('record.checkpoint.checked')}
          </p>
        ) : null}
      </>
    );
  };
  return (
    <>
      <RecordAccessGuard state={state} chart={chart}>
        {(keyInformation) =>
          keyInformation.outage ? (
            <OutageNotice cause={keyInformation.outage} onRetry={state.reload} />
          ) : (
            <ListedUnreadable.Provider value={keyInformation.proof?.unreadable ?? []}>
              <UnreadableEntries chart={chart} ids={keyInformation.proof?.unreadable} />
              {isSummary ? null : (
                <>
                  <GapNotice
                    proof={
                      isExplained(keyInformation, props) ? null : withoutUnreadable(keyInformation.proof)
                    }
                    keyHelp={
                      chart.reader === 'colleague' ? null : <KeyHelp patient={chart.chartRef.patient} />
                    }
                  />
                  <MissingLimitsNotice chartRef={chart.chartRef} />
                </>
              )}
              <Tabs
                label={t('record.parts')}
                link={link}
                tabs={tabNames(props).map((tab) => ({
                  content: () => contentOf(tab.id, keyInformation),
                  ...tab,
                }))}
              />
            </ListedUnreadable.Provider>
          )
        }
      </RecordAccessGuard>
      {isLong ? (
        <NewestRecords input={{ ...chart.chartRef, count: RECORDS_PER_PAGE }} base={chart.base} />
      ) : null}
    </>
  );
}

/** A chart that does not open may still be named by its team's roster. */
const bannerOf = ({ banner, outage }: KeyInformationView, known: BannerView | undefined): BannerView =>
  outage && known ? { ...known, gap: banner.gap } : banner;

/** Whether the lists' marks or the page's own notices already state the view's gap. */
const isExplained = (
  { proof, isGapMarked }: KeyInformationView,
  { isClosedDuplicate }: PatientChartProps,
): boolean =>
  isGapMarked ??
  (isClosedDuplicate === true && proof?.gap === 'duplicate' && proof.unavailable === undefined);

/** Whether opening every entry tells this reader if the checkpoint is true. */
const mayCheck = ({ reader }: ChartLocation, { banner }: KeyInformationView): boolean =>
  banner.gap === null && reader !== 'colleague';

/** A category's tab. The laboratory's begins with the same latest results as the overview. */
function Category(props: {
  chart: ChartLocation;
  id: string;
  latest: Latest;
  letters: KeyInformationView['resultLetters'];
}) {
  const { chart, id, latest, letters } = props;
  return (
    <div class="stack">
      {id === 'laboratory' ? <LatestResults latest={latest} chart={chart} /> : null}
      {id === 'laboratory' ? <ResultLetters letters={letters} base={chart.base} /> : null}
      <FilteredRecords chart={chart} category={id} />
    </div>
  );
}

/** The timeline has no marks on lists, so it gets the notice that they replace. */
function Timeline({ chart, categories, view }: PatientChartProps & { view: KeyInformationView }) {
  return (
    <>
      <GapNotice proof={view.isGapMarked ? view.proof : null} />
      <RecordList chart={chart} categories={categories} />
    </>
  );
}

/** Reads `?tab=`. The parameter is removed once its tab is shown, so that the same link works again. */
function tabLink(query: URLSearchParams) {
  const id = query.get('tab');
  query.delete('tab');
  const address = [location.pathname, query.toString()].filter(Boolean).join('?');
  return { id, onFollowed: () => navigate(address, 'replace') };
}

/** The overview's calls that need not wait for the key information. */
function useOverviewCalls(
  { chartRef, reader }: ChartLocation,
  keyInformation: CallState<unknown>,
  isWanted: boolean,
) {
  const { patient } = chartRef;
  return {
    latest: useLatest(chartRef, keyInformation, isWanted),
    appointments: useCall(
      'contact.listUpcomingAppointments',
      { patient },
      isWanted && reader !== 'colleague',
    ),
  };
}

type OverviewProps = ReturnType<typeof useOverviewCalls> & {
  chart: ChartLocation;
  keyInformation: KeyInformationView;
  categories: PatientChartProps['categories'];
  onCheck: () => void;
};

/** The lists and vital signs, followed by the results, the last note and appointments. */
function Overview({ chart, categories, keyInformation, latest, appointments, onCheck }: OverviewProps) {
  const { reader, chartRef, base } = chart;
  const { sections, lastNote, newerLetters, checkpoint } = keyInformation;
  // The banner already shows the blood group, so its card appears only if it has more information.
  const cards = sections
    .filter((one) => !isOnlyCounts(one))
    .filter(({ section, lines }) => section !== 'blood-group' || lines.length > 1 || !showsBanner(chart));
  const isShared = reader === 'colleague';
  const isForClinician = reader === 'doctor' || isShared;
  const note = useCall(
    'record.recordView',
    { ...chartRef, record: lastNote ?? '', isExcerpt: true },
    lastNote !== undefined,
  );
  useBeforeOlderValues(latest, lastNote !== undefined && note.kind === 'loading');
  const view = latest.state.kind === 'ready' ? latest.state.value : undefined;
  const isUnshared = (list: 'vitals' | 'results'): boolean =>
    isShared && !view?.periods?.[list].shared?.length && view?.[list].length === 0;
  const mark = view && <AbnormalResultsMark {...{ view, sections }} />;
  const vitals = (
    <RecordAccessGuard state={latest.state} chart={chart}>
      {(ready) => (
        <>
          <LeftOutEntries chart={chart} proof={ready.proof} />
          {isUnshared('vitals') ? (
            mark
          ) : (
            <Vitals view={ready} {...{ base, mark }} mayAdd={!isShared || chart.treatment !== undefined} />
          )}
        </>
      )}
    </RecordAccessGuard>
  );
  const results = view && (
    <OutdatedResult.Provider value={outdatedOf(latest.state)}>
      {isUnshared('results') ? null : <FurtherResults {...{ view, base, sections }} />}
      <ResultLetters letters={keyInformation.resultLetters} base={base} />
      <LatestCoverage latest={latest} view={view} isFoldedElsewhere />
      <div class="overview-panels">
        {view.observations && isForClinician && (
          <ObservationTable {...view.observations} latest={view.vitals} base={base} />
        )}
        {lastNote === undefined ? null : (
          <LastNote chart={chart} record={lastNote} state={note} letters={newerLetters} />
        )}
        {isShared ? null : (
          <OutdatedResult.Provider value={outdatedOf(appointments)}>
            <AppointmentsPanel state={appointments} base={base} isComplete={view.proof.gap === undefined} />
          </OutdatedResult.Provider>
        )}
        <PersonalDetails {...{ chart, categories }} view={keyInformation} />
      </div>
    </OutdatedResult.Provider>
  );
  return (
    <div class={isForClinician ? 'stack is-for-clinician' : 'stack'}>
      <ChartKeyInformation
        {...{ chart, vitals, results }}
        view={keyInformation}
        sections={cards}
        hasGapNotice
      />
      {latest.state.kind === 'loading' ? null : (
        <OutdatedResult.Provider value={outdatedOf(latest.state)}>
          <OverviewDetails {...{ keyInformation, latest }}>
            {checkpoint && mayCheck(chart, keyInformation) ? (
              <CheckpointNote {...{ checkpoint, onCheck }} />
            ) : null}
          </OverviewDetails>
        </OutdatedResult.Provider>
      )}
    </div>
  );
}
