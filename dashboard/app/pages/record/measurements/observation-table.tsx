/** The observation chart: one row for each vital sign and one column for each set, newest first. */
import './observation-table.css';
import { Literal, Panel, ResultFlags, UncheckedNote } from '../../../design/index.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { clockText, dateText, numberText } from '../../../i18n/format.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { currentLocale } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import type {
  ObservationSet,
  ObservationValue,
} from '../../../worker/record/measurements/observation-sets.ts';
import { BLOOD_PRESSURE, MANUAL_MEASURES } from '../../entry/observation-fields.ts';
import { News2, News2Source } from './news2.tsx';
import { UncheckedList } from './unchecked-list.tsx';

const SIGNS = MANUAL_MEASURES.filter(({ field }) => field !== 'diastolic').map(({ field, code, unit }) => ({
  code: field === 'systolic' ? BLOOD_PRESSURE : code,
  unit,
}));

/** `earlier` is the number of older sets from this month and last month that are not shown. */
export function ObservationTable(props: { sets: readonly ObservationSet[]; earlier: number; base: string }) {
  const { earlier, base } = props;
  const valueOf = (set: ObservationSet, code: string) => set.values.find((one) => one.code === code);
  const sets = props.sets.filter((set) => SIGNS.some(({ code }) => valueOf(set, code)));
  const signs = SIGNS.filter(({ code }) => sets.some((set) => valueOf(set, code)));
  // A single value is already shown in its tile.
  if (sets.length * signs.length < 2) return null;
  const isScored = sets.some(({ news2 }) => news2);
  const title = t('record.observations');
  return (
    <Panel title={title} icon="vital-signs">
      <UncheckedList>
        <div class="observations" role="group" aria-label={title} tabIndex={0}>
          <table>
            <caption class="hidden">{title}</caption>
            <thead>
              <tr>
                <th scope="col">{t('record.observations.order')}</th>
                {sets.map(({ timeMs, hasClockTime }, i) => (
                  <th key={i} scope="col">
                    <time dateTime={new Date(timeMs).toISOString()} translate={false}>
                      {dateText(timeMs, hasClockTime ? undefined : 'UTC')}{' '}
                      {hasClockTime ? <strong>{clockText(timeMs).slice(0, 5)}</strong> : null}
                    </time>
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {signs.map(({ code, unit }) => (
                <tr key={code}>
                  <th scope="row">
                    {measurementName(code)} <Literal>{currentLocale().unit(unit)}</Literal>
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
      </UncheckedList>
      {isScored ? <News2Source /> : null}
      {earlier === 0 ? null : (
        <p class="small">
          <a href={`${base}/series/all`}>{t('record.observations.earlier')}</a>
        </p>
      )}
    </Panel>
  );
}

function Cell({ value, base }: { value: ObservationValue | undefined; base: string }) {
  if (value === undefined) return <td />;
  const text = value.numbers
    .map((one) => (one ? `${one.bound ?? ''}${numberText(one.value)}` : '–'))
    .join('/');
  return (
    <td>
      <a href={`${base}/records/${value.record}`} dir="ltr" translate={false}>
        {text}
      </a>{' '}
      <ResultFlags flags={value.flags} />
      <UncheckedNote reason={value.unchecked} />
      {value.mayBeOtherPatient && <div class="small">{formatPhrase({ word: 'other-patient' })}</div>}
    </td>
  );
}
