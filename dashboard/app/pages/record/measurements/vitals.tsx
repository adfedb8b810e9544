import '../record.css';
import './vitals.css';
import { useContext } from 'preact/hooks';
import { Link, Literal, Panel, ResultFlags, UncheckedNote } from '../../../design/index.ts';
import type { LatestView } from '../../../worker/record/measurements/latest.ts';
import type { VitalView } from '../../../worker/record/measurements/vitals.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { numberText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import { formPath } from '../chart-location.ts';
import { emptyText, latestTitle, WholeHistory } from './latest-coverage.tsx';
import { PreviousValue, ReadingTime } from './previous-value.tsx';
import { UncheckedList } from './unchecked-list.tsx';
import { inOwnUnit } from './other-units.ts';

/** `base` is the path of the series pages. */
export function Vitals(props: { view: LatestView; base: string; mayAdd?: boolean }) {
  const { view, base } = props;
  const { vitals } = view;
  const all = vitals.length < 2 ? null : <Link to={`${base}/series/all`}>{t('record.latest.all')}</Link>;
  const actions = (
    <span class="vitals-actions no-print">
      {all}
      {props.mayAdd === true ? <Link to={formPath(base, 'reading')}>{t('entry.reading.title')}</Link> : null}
    </span>
  );
  const title = latestTitle(t('record.latest'), view, 'vitals', useContext(WholeHistory));
  return (
    <Panel title={title} icon="vital-signs">
      {vitals.length === 0 ? (
        <p class="soft">{emptyText(view, 'vitals')}</p>
      ) : (
        <UncheckedList>
          <div class="vitals">
            {vitals.map((vital) => (
              <Vital key={vital.code} vital={vital} base={base} />
            ))}
          </div>
        </UncheckedList>
      )}
      {actions}
    </Panel>
  );
}

function Vital({ vital, base }: { vital: VitalView; base: string }) {
  const { code, bmi, flags, doubted, origin } = vital;
  return (
    <a class="vital" href={`${base}/series/${code === '85354-9' ? '8480-6' : code}`}>
      <span class="vital-name">{measurementName(code)}</span>
      <span class="vital-reading">
        <span class="vital-value">
          <Literal>{formatPhrase(inOwnUnit(vital))}</Literal>
        </span>
        <ResultFlags flags={flags} />
        <UncheckedNote reason={vital.unchecked} />
      </span>
      <span class="vital-time soft small">
        <ReadingTime reading={vital} />
      </span>
      {doubted === 0 ? null : (
        <span class="soft small">{formatPhrase({ word: 'later-doubted', facts: { count: doubted } })}</span>
      )}
      <span class="vital-more soft">
        {origin === 'sensed' ? <span>{t('record.origin.sensed')} </span> : null}
        {bmi && (
          <span>
            {t('latest.bmi', {
              bmi: numberText(bmi.value, 1),
              height: formatPhrase(inOwnUnit(bmi.height)),
            })}{' '}
          </span>
        )}
        <PreviousValue of={vital.previous} />
      </span>
    </a>
  );
}
