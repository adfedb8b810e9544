import './record.css';
import type { ComponentChildren } from 'preact';
import { GapNotice, PatientBanner, ProofStatus, Tabs } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { KeyInformationView } from '../../worker/record/key-information.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { UpcomingAppointments } from '../entry/upcoming-appointments.tsx';
import { KeyInformationSections } from './key-information.tsx';
import { NewestRecords, useIsReadingLongLog } from './newest-records.tsx';
import { LabResults } from './measurements/lab-results.tsx';
import { RECORDS_PER_PAGE } from './record-rows.tsx';
import type { ChartLocation } from './chart-location.ts';
import { FilteredRecords, RecordList } from './record-list.tsx';
import { RecordAccessGuard } from './access-guard.tsx';
import { Vitals } from './measurements/vitals.tsx';

/** Somebody's record, the same for herself, her doctor, her guardian and a colleague with a share. */
export function PatientChart(props: {
  chart: ChartLocation;
  /** All that the reader may open, where that is not all. */
  categories?: readonly string[];
  /** Further tabs. */
  tabs?: Parameters<typeof Tabs>[0]['tabs'];
  /** Stands there while the record is being read. */
  children?: ComponentChildren;
}) {
  const { chart, categories, tabs = [] } = props;
  const state = useCall('record.holds', chart.chartRef);
  const isLong = useIsReadingLongLog(state);
  const kind = (category: string) =>
    categories?.includes(category) === false
      ? []
      : [
          {
            id: category,
            label: categoryName(category),
            content: () => <FilteredRecords {...{ chart, category }} />,
          },
        ];
  const timeline = () => <RecordList chart={chart} categories={categories} />;
  return (
    <>
      {state.kind === 'loading' ? props.children : null}
      <RecordAccessGuard state={state} chart={chart}>
        {(keyInformation) => (
          <>
            <PatientBanner banner={keyInformation.banner} />
            <GapNotice proof={keyInformation.proof} />
            <Tabs
              label={t('record.parts')}
              tabs={[
                {
                  id: 'holds',
                  label: t('record.holds'),
                  content: () => <Key {...{ chart, keyInformation }} />,
                },
                ...kind('laboratory'),
                { id: 'timeline', label: t('record.timeline'), content: timeline },
                ...kind('document'),
                ...tabs,
              ]}
            />
          </>
        )}
      </RecordAccessGuard>
      {isLong ? (
        <NewestRecords input={{ ...chart.chartRef, count: RECORDS_PER_PAGE }} base={chart.base} />
      ) : null}
    </>
  );
}

/** What holds today first; the newest values come behind it. */
function Key({ chart, keyInformation }: { chart: ChartLocation; keyInformation: KeyInformationView }) {
  const { reader, chartRef, base } = chart;
  const isShared = reader === 'colleague';
  const latest = useCall('record.latest', chartRef);
  return (
    <div class="stack">
      <KeyInformationSections
        sections={keyInformation.sections}
        gap={keyInformation.banner.gap}
        base={base}
        isReadOnly={isShared}
      />
      <RecordAccessGuard state={latest} chart={chart}>
        {({ vitals, results, proof }) => (
          <>
            {isShared && vitals.length === 0 ? null : (
              <Vitals vitals={vitals} base={base} isComplete={proof.gap === undefined} />
            )}
            <LabResults results={results} base={base} caption={t('record.results.latest')} />
            {isShared ? null : (
              <UpcomingAppointments
                patient={chartRef.patient}
                base={base}
                isComplete={proof.gap === undefined}
              />
            )}
            {keyInformation.proof === null ? null : <ProofStatus {...proof} />}
          </>
        )}
      </RecordAccessGuard>
    </div>
  );
}
