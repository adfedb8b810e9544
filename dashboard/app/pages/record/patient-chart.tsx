import './record.css';
import type { ComponentChildren } from 'preact';
import { GapNotice, PatientBanner, ProofLine, Tabs } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { HoldsView } from '../../worker/record/key-information.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { Appointments } from '../entry/upcoming-appointments.tsx';
import { Holds } from './key-information.tsx';
import { Newest, useLongReading } from './newest-records.tsx';
import { Results } from './measurements/lab-results.tsx';
import { LISTED } from './record-rows.tsx';
import type { Place } from './chart-location.ts';
import { Listed, RecordList } from './record-list.tsx';
import { RecordReady } from './access-guard.tsx';
import { Vitals } from './measurements/vitals.tsx';

/** Somebody's record, the same for herself, her doctor, her guardian and a colleague with a share. */
export function RecordChart(props: {
  place: Place;
  /** All that the reader may open, where that is not all. */
  categories?: readonly string[];
  /** Further tabs. */
  tabs?: Parameters<typeof Tabs>[0]['tabs'];
  /** Stands there while the record is being read. */
  children?: ComponentChildren;
}) {
  const { place, categories, tabs = [] } = props;
  const state = useCall('record.holds', place.whose);
  const isLong = useLongReading(state);
  const kind = (category: string) =>
    categories?.includes(category) === false
      ? []
      : [{ id: category, label: categoryName(category), content: () => <Listed {...{ place, category }} /> }];
  const timeline = () => <RecordList place={place} categories={categories} />;
  return (
    <>
      {state.kind === 'loading' ? props.children : null}
      <RecordReady state={state} place={place}>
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
      </RecordReady>
      {isLong ? <Newest input={{ ...place.whose, count: LISTED }} base={place.base} /> : null}
    </>
  );
}

/** What holds today first; the newest values come behind it. */
function Key({ place, holds }: { place: Place; holds: HoldsView }) {
  const { reader, whose, base } = place;
  const isShared = reader === 'colleague';
  const latest = useCall('record.latest', whose);
  return (
    <div class="stack">
      <Holds sections={holds.sections} gap={holds.banner.gap} base={base} isReadOnly={isShared} />
      <RecordReady state={latest} place={place}>
        {({ vitals, results, proof }) => (
          <>
            {isShared && vitals.length === 0 ? null : (
              <Vitals vitals={vitals} base={base} isComplete={proof.gap === undefined} />
            )}
            <Results results={results} base={base} caption={t('record.results.latest')} />
            {isShared ? null : (
              <Appointments patient={whose.patient} base={base} isComplete={proof.gap === undefined} />
            )}
            {holds.proof === null ? null : <ProofLine {...proof} />}
          </>
        )}
      </RecordReady>
    </div>
  );
}
