/**
 * A date or time that means "now" until somebody changes it. Its value is null while it is untouched. Once the form's
 * values are a few minutes old, "now" would misdate them, so the field is empty and asks for a time.
 */
import { calendarDay } from '#base';
import { useEffect, useState } from 'preact/hooks';
import { Button, DateField, fieldErrorIf, type FieldError } from '../../design/index.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { FormState } from '../../state/use-draft.ts';
import { localNow, withLocalOffset } from './parse-input.ts';

const TICK_MS = 5_000;
/** How far in the future a time may be, so that the user can type a minute that is about to begin. */
const AHEAD_MS_MAX = 60_000;

type TimedForm = Pick<FormState<object>, 'staleSince' | 'firstSentAt' | 'renew'>;

export function NowField(props: {
  form: TimedForm;
  name: string;
  label: string;
  value: string | null;
  onChange: (value: string | null) => void;
  withTime?: boolean;
}) {
  const { form, name, label, value, onChange, withTime = false } = props;
  const [nowMs, setNowMs] = useState(Date.now);
  useEffect(() => {
    // Pause the clock while the field has the focus, so that it does not overwrite the user's typing.
    const timer = setInterval(() => document.activeElement?.id !== name && setNowMs(Date.now()), TICK_MS);
    return () => clearInterval(timer);
  }, [name]);
  const reset = (): void => {
    setNowMs(Date.now());
    onChange(null);
    form.renew();
    document.getElementById(name)?.focus();
  };
  const unit = withTime ? 'time' : 'date';
  const stale = staleText(form, value);
  const textAt = (atMs: number): string => (withTime ? localNow(atMs) : calendarDay(atMs));
  const sentAtMs = form.firstSentAt();
  const shown = stale === undefined ? (value ?? (sentAtMs === undefined ? null : textAt(sentAtMs))) : '';
  return (
    <DateField
      {...{ name, label, withTime }}
      {...(value === null && sentAtMs === undefined && { hint: stale ?? t(`design.now.${unit}`) })}
      value={shown ?? textAt(nowMs)}
      onInput={onChange}
    >
      {shown === null ? null : (
        <Button kind="quiet" onClick={reset}>
          {t(`design.now.${unit}.reset`)}
        </Button>
      )}
    </DateField>
  );
}

function staleText(form: TimedForm, value: string | null): string | undefined {
  const sinceMs = value === null ? form.staleSince() : undefined;
  return sinceMs === undefined ? undefined : t('drafts.stale', { time: minuteText(sinceMs) });
}

/**
 * Checks a `NowField` as its form is submitted. It reads the clock itself, because timers stop while a computer sleeps.
 * @param wrong the error for a value that is incomplete or in the future
 */
export const nowFieldErrors = (
  form: TimedForm,
  name: string,
  value: string | null,
  wrong: string,
): FieldError[] =>
  staleText(form, value) === undefined
    ? fieldErrorIf(!isNowOrPast(value), name, wrong)
    : [{ field: name, text: t('drafts.stale.missing') }];

/** The value of a `NowField` with time, as a FHIR dateTime with this browser's offset. */
export function timeOrNow(value: string | null, nowMs: number): string {
  const seconds = String(new Date(nowMs).getSeconds()).padStart(2, '0');
  return value === null ? withLocalOffset(`${localNow(nowMs)}:${seconds}`, nowMs) : withLocalOffset(value);
}

/** The value of a `NowField` without time, as a FHIR date. */
export const dateOrToday = (value: string | null, nowMs: number): string => value ?? calendarDay(nowMs);

/** False for a value that is incomplete or in the future. */
export const isNowOrPast = (value: string | null): boolean =>
  value === null || Date.parse(value.includes('T') ? value : `${value}T00:00`) <= Date.now() + AHEAD_MS_MAX;
