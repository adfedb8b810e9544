import './previous-value.css';
import { Literal, Time } from '../../../design/index.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import type { LabValueView } from '../../../worker/record/measurements/lab-results.ts';
import type { ReadingView } from '../../../worker/record/measurements/vitals.ts';

/** When a vital sign was measured, and a warning if it may be another patient's. */
export function ReadingTime({ reading: { date, timeMs, mayBeOtherPatient } }: { reading: ReadingView }) {
  return (
    <>
      {date === undefined ? <Time atMs={timeMs} /> : <Literal>{formatPhrase({ date })}</Literal>}
      {mayBeOtherPatient && <span> {formatPhrase({ word: 'other-patient' })}</span>}
    </>
  );
}

/** The value before the latest one, with its date. In a table, the column's heading is the label. */
export function PreviousValue(props: { of: ReadingView | LabValueView | undefined; isLabelled?: boolean }) {
  const { of: previous, isLabelled = true } = props;
  if (previous === undefined) return null;
  return (
    <span class="previous soft small">
      <span>
        {isLabelled ? `${t('latest.previous')}: ` : null}
        <Literal>{formatPhrase(previous.value)}</Literal>
        {'status' in previous && previous.status !== '' ? (
          <Literal> ({formatPhrase(previous.status)})</Literal>
        ) : null}
      </span>{' '}
      <span>
        {'time' in previous ? (
          <Literal>{formatPhrase(previous.time)}</Literal>
        ) : (
          <ReadingTime reading={previous} />
        )}
      </span>
    </span>
  );
}
