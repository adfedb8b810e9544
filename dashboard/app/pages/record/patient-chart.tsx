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
  place: ChartLocation;
  /** All that the reader may open, where that is not all. */
  categories?: readonly string[];
  /** Further tabs. */
  tabs?: Parameters<typeof Tabs>[0]['tabs'];
  /** Stands there while the record is being read. */
  children?: ComponentChildren;
}) {
  const { place, categories, tabs = [] } = props;
  const state = useCall('record.holds', place.whose);
  const isLong = useIsReadingLongLog(state);
  const kind = (category: string) =>
    categories?.includes(category) === false
      ? []
      : [
          {
            id: category,
            label: categoryName(category),
            content: () => <FilteredRecords {...{ place, category }} />,
          },
        ];
  const timeline = () => <RecordList place={place} categories={categories} />;
  return (
    <>
      {state.kind === 'loading' ? props.children : null}
      <RecordAccessGuard state={state} place={place}>
        {(holds) => (
          <>
            <PatientBanner banner={holds.banner} />
            <GapNotice proof={holds.proof} />
            <Tabs
              label={t('record.parts')}
              tabs={[
                { id: 'holds', label: t('record.holds'), content: () => <Key {...{ place, holds }} /> },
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
        <NewestRecords input={{ ...place.whose, count: RECORDS_PER_PAGE }} base={place.base} />
      ) : null}
    </>
  );
}

/** What holds today first; the newest values come behind it. */
function Key({ place, holds }: { place: ChartLocation; holds: KeyInformationView }) {
  const { reader, whose, base } = place;
  const isShared = reader === 'colleague';
  const latest = useCall('record.latest', whose);
  return (
    <div class="stack">
      <KeyInformationSections
        sections={holds.sections}
        gap={holds.banner.gap}
        base={base}
        isReadOnly={isShared}
      />
      <RecordAccessGuard state={latest} place={place}>
        {({ vitals, results, proof }) => (
          <>
            {isShared && vitals.length === 0 ? null : (
              <Vitals vitals={vitals} base={base} isComplete={proof.gap === undefined} />
            )}
            <LabResults results={results} base={base} caption={t('record.results.latest')} />
            {isShared ? null : (
              <UpcomingAppointments
                patient={whose.patient}
                base={base}
                isComplete={proof.gap === undefined}
              />
            )}
            {holds.proof === null ? null : <ProofStatus {...proof} />}
          </>
        )}
      </RecordAccessGuard>
    </div>
  );
}
