import './previous-value.css';
import { DAY_MS, localDate, localStartMs, type When } from '#base';
import { DateOrTime, Literal } from '../../../design/index.ts';
import { dateText } from '../../../i18n/format.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import type { LabValueView } from '../../../worker/record/measurements/lab-results.ts';
import type { ReadingView } from '../../../worker/record/measurements/vitals.ts';
import { ValueDetails } from './value-details.tsx';
import { inOwnUnit } from './other-units.ts';

const CLOCK_SHOWN_MS = 7 * DAY_MS;

/** Whether a value is old enough to get only its day. */
export const isOld = ({ when }: { when: When }): boolean => Date.now() - localStartMs(when) > CLOCK_SHOWN_MS;

/** When a vital sign was measured, and a warning if it may be another patient's. */
export function ReadingTime({ reading, isDayOnly = false }: { reading: ReadingView; isDayOnly?: boolean }) {
  const { when, mayBeOtherPatient } = reading;
  return (
    <>
      <DateOrTime when={isDayOnly ? localDate(when) : when} />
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
        <span class="previous-value">
          <Literal>{formatPhrase(inOwnUnit(previous))}</Literal>
        </span>
        {'details' in previous ? <ValueDetails of={previous.details} /> : null}
        {'status' in previous && previous.status !== '' ? (
          <Literal> ({formatPhrase(previous.status)})</Literal>
        ) : null}
      </span>{' '}
      <span>
        <PreviousTime previous={previous} />
      </span>
    </span>
  );
}

function PreviousTime({ previous }: { previous: ReadingView | LabValueView }) {
  if (!('time' in previous)) return <ReadingTime reading={previous} isDayOnly={isOld(previous)} />;
  const { time, when } = previous;
  return <Literal>{isOld(previous) && when !== 0 ? dateText(when) : formatPhrase(time)}</Literal>;
}
