/** Asks before an implausible laboratory result is saved. One tick saves it, because it may be true and urgent. */
import type { ComponentChildren } from 'preact';
import { plausibleResults, unitText, type CellQuantity } from '#client/clinical';
import { CheckboxesField, fieldErrorIf, Notice, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

const FIELD = 'result-confirmed';

interface Confirmed {
  confirmedWarning: string;
}

interface TypedResult {
  test: string;
  unit: string;
  value?: number | string;
  comparator?: CellQuantity['comparator'];
}

/** The draft keeps the result that the writer has confirmed, so that another one asks again. */
export function checkResult(
  { test, unit, value, comparator }: TypedResult,
  form: { values: Confirmed; set: (change: Confirmed) => void },
): { problems: FieldError[]; question: ComponentChildren } {
  const range = plausibleResults(test, unit);
  const isUnlikely =
    range !== undefined &&
    typeof value === 'number' &&
    // "< 0.1" and "> 20" are the limits of an analyser.
    comparator === undefined &&
    (value < range.low || value > range.high);
  if (!isUnlikely) return { problems: [], question: null };
  const result = JSON.stringify([test, value, unit]);
  const isConfirmed = form.values.confirmedWarning === result;
  const facts = { sign: test, value: `${value} ${unitText(unit)}`.trim() };
  return {
    problems: fieldErrorIf(!isConfirmed, FIELD, t('entry.result.unlikely.unconfirmed')),
    question: (
      <Notice tone="halt" title={t('patient.reading.unlikely', facts)} text={t('entry.result.unlikely')}>
        <CheckboxesField
          name={FIELD}
          label={t('entry.check.question')}
          values={isConfirmed ? ['yes'] : []}
          onChange={(chosen) => form.set({ confirmedWarning: chosen.length > 0 ? result : '' })}
          choices={[{ value: 'yes', label: t('entry.result.unlikely.confirm') }]}
        />
      </Notice>
    ),
  };
}
