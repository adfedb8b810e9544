/** The observation chart: one row for each vital sign and one column for each set, newest first. */
import './observation-table.css';
import { useState } from 'preact/hooks';
import { WEIGHT } from '#client/clinical';
import { Button, Literal, NotPrinted, Panel, ResultFlags, UncheckedNote } from '../../../design/index.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { clockText, dateText, numberText } from '../../../i18n/format.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { currentLocale } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import type {
  ObservationSet,
  ObservationValue,
} from '../../../worker/record/measurements/observation-sets.ts';
import type { VitalView } from '../../../worker/record/measurements/vitals.ts';
import { BLOOD_PRESSURE, MANUAL_MEASURES } from '../../entry/observation-fields.ts';
import { News2, News2Source } from './news2.tsx';
import { ValueDetails } from './value-details.tsx';
import { UncheckedList } from './unchecked-list.tsx';
import { displayScale } from './display-scale.ts';
import { isInOtherUnit } from './other-units.ts';

const SIGNS = MANUAL_MEASURES.filter(({ field }) => field !== 'diastolic').map(({ field, code, unit }) => ({
  code: field === 'systolic' ? BLOOD_PRESSURE : code,
  unit,
}));

/** The number of sets that fit beside the key information without scrolling. Further ones get another table below. */
const SETS_A_TABLE = 5;
const SETS_A_TABLE_ON_PHONE = 2;
/** The same breakpoint as in the style sheet. */
const PHONE = '(max-width: 43.99rem)';

const valueOf = (set: ObservationSet, code: string) => set.values.find((one) => one.code === code);
const signsOf = (sets: readonly ObservationSet[]) =>
  SIGNS.filter(({ code }) => sets.some((set) => valueOf(set, code)));

/** `earlier` is the number of older sets from this month and last month that are not shown. */
export function ObservationTable(props: {
  sets: readonly ObservationSet[];
  earlier: number;
  latest: readonly VitalView[];
  base: string;
}) {
  const { earlier, base } = props;
  const [tables, setTables] = useState(1);
  // A value that stands alone in its row and its column is already among the latest vital signs.
  const isAlone = (set: ObservationSet): boolean =>
    set.values.length === 1 &&
    props.latest.some(({ record }) => record === set.values[0]?.record) &&
    props.sets.every((other) => other === set || !valueOf(other, set.values[0]?.code ?? ''));
  const sets = props.sets.filter(
    (set) => set.news2 !== undefined || (signsOf([set]).length > 0 && !isAlone(set)),
  );
  const repeatsLatest = signsOf(sets).every(({ code }) => {
    const [value, ...older] = sets.flatMap((set) => valueOf(set, code) ?? []);
    return older.length === 0 && props.latest.some(({ record }) => record === value?.record);
  });
  if ((repeatsLatest || sets.length * signsOf(sets).length < 2) && !sets.some(({ news2 }) => news2))
    return null;
  const perTable = matchMedia(PHONE).matches ? SETS_A_TABLE_ON_PHONE : SETS_A_TABLE;
  const shown = sets.slice(0, tables * perTable);
  return (
    <Panel title={t('record.observations')} icon="vital-signs">
      <UncheckedList>
        {[...Map.groupBy(shown, (_, i) => Math.floor(i / perTable))].map(([key, some]) => (
          <Sets key={key} sets={some} base={base} />
        ))}
      </UncheckedList>
      {shown.some(({ news2 }) => news2) ? <News2Source /> : null}
      <NotPrinted count={sets.length - shown.length} />
      {shown.length < sets.length ? (
        <Button kind="quiet" onClick={() => setTables(tables + 1)}>
          {t('design.table.more', { count: sets.length - shown.length })}
        </Button>
      ) : earlier === 0 ? null : (
        <p class="small">
          <a href={`${base}/series/all`}>{t('record.observations.earlier')}</a>
        </p>
      )}
    </Panel>
  );
}

function Sets({ sets, base }: { sets: readonly ObservationSet[]; base: string }) {
  const [title, signs, isScored] = [t('record.observations'), signsOf(sets), sets.some(({ news2 }) => news2)];
  return (
    <div class="observations" role="group" aria-label={title} tabIndex={0}>
      <table>
        <caption class="hidden">{title}</caption>
        <thead>
          <tr>
            <th scope="col">{t('record.observations.order')}</th>
            {sets.map(({ when }, i) => (
              <th key={i} scope="col">
                <time
                  dateTime={typeof when === 'string' ? when : new Date(when).toISOString()}
                  translate={false}
                >
                  {dateText(when)}{' '}
                  {typeof when === 'number' ? <strong>{clockText(when).slice(0, 5)}</strong> : null}
                </time>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {signs.map(({ code, unit }) => (
            <tr key={code}>
              <th scope="row">
                {measurementName(code)}{' '}
                <Literal>
                  {currentLocale().unit(isInOtherUnit(code) ? displayScale(code).unit : unit)}
                </Literal>
              </th>
              {sets.map((set, i) => (
                <Cell key={i} value={valueOf(set, code)} base={base} />
              ))}
            </tr>
          ))}
          {isScored ? (
            <tr>
              <th scope="row">{t('news2.name')}</th>
              {sets.map(({ news2 }, i) => (
                <td key={i}>
                  {news2 && <News2 score={news2} />}
                  {news2?.findings.map((one) => (
                    <div key={one} class="small">
                      {t(`news2.finding.${one}`)}
                    </div>
                  ))}
                </td>
              ))}
            </tr>
          ) : null}
        </tbody>
      </table>
    </div>
  );
}

function Cell({ value, base }: { value: ObservationValue | undefined; base: string }) {
  if (value === undefined) return <td />;
  // Kilograms are never shown as grams here, because a row has one unit.
  const shown = (number: number): number =>
    value.code === WEIGHT.code && !isInOtherUnit(value.code)
      ? number
      : displayScale(value.code).convert(number);
  const text = value.numbers
    .map((one) => (one ? `${one.bound ?? ''}${numberText(shown(one.value))}` : '–'))
    .join('/');
  return (
    <td>
      <a href={`${base}/records/${value.record}`} dir="ltr" translate={false}>
        {text}
      </a>{' '}
      <ResultFlags flags={value.flags} isCompact />
      <UncheckedNote reason={value.unchecked} />
      <ValueDetails of={value.details} />
      {value.mayBeOtherPatient && <div class="small">{formatPhrase({ word: 'other-patient' })}</div>}
    </td>
  );
}
