import type { ComponentChildren } from 'preact';
import { Notice } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { FormResult } from '../../worker/record/write-records.ts';
import { PendingWriteNotice } from '../common/pending-write.tsx';
import type { ChartRef } from '../../worker/record/resolve-access.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { CheckedNotice } from './checked-notice.tsx';
import { writesAsClinician } from './writer.ts';

/** The confirmation of a chart form. It says whether the entry was saved or queued in the outbox. */
export function SavedNotice(props: {
  written: FormResult;
  title?: string;
  /** The chart, if the entry belongs in the emergency summary. A colleague cannot check that summary. */
  summaryOf?: ChartRef;
  /** The chart, if the entry has values that may be urgent. Saving them must not look like an all-clear. */
  readingsOf?: ChartLocation | undefined;
  /** Shown only once the entry is saved. */
  children?: ComponentChildren;
}) {
  const { written, title = t('entry.done'), summaryOf, readingsOf } = props;
  if ('pending' in written) return <PendingWriteNotice {...written} />;
  if (readingsOf && !writesAsClinician(readingsOf))
    return (
      <CheckedNotice
        patient={readingsOf.chartRef.patient}
        records={written.records ?? [written.id]}
        title={title}
      >
        {props.children}
      </CheckedNotice>
    );
  return (
    <>
      <Notice tone={readingsOf ? 'plain' : 'good'} title={title}>
        {props.children}
      </Notice>
      {summaryOf === undefined || summaryOf.grant ? null : (
        <OutdatedSummaryNotice patient={summaryOf.patient} />
      )}
    </>
  );
}

/** Warns when a doctor in an emergency would not yet see the new entry. */
function OutdatedSummaryNotice({ patient }: { patient: string }) {
  const state = useCall('entry.isSummaryOutdated', { patient });
  return state.kind === 'ready' && state.value ? (
    <Notice tone="wait" {...titleAndText('entry.missed')} />
  ) : null;
}
