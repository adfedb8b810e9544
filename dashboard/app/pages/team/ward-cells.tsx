/** The cells of a ward's row that come from the patient's record. */
import { useEffect, useRef } from 'preact/hooks';
import { AllergyGaps, Literal, noAllergiesText, ResultFlags, UncheckedNote } from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { LatestObservations } from '../../worker/team/latest-observations.ts';
import type { WardBanner } from '../../worker/team/ward-banners.ts';
import { Ago } from '../alerts/alert-value.tsx';
import { News2 } from '../record/measurements/news2.tsx';
import { ValueDetails } from '../record/measurements/value-details.tsx';
import { inOwnUnit } from '../record/measurements/other-units.ts';

const Loading = () => <span class="soft">{t('design.loading')}</span>;

/** The latest values with their age. `onView` reports when the cell scrolls into or out of view. */
export function Observations(props: {
  latest: LatestObservations | undefined;
  /** Whether `latest` is kept current. Paper also has the rows that are out of view. */
  isFollowed: boolean;
  onView: (isInView: boolean) => void;
}) {
  const { latest, onView } = props;
  const isCurrent = props.isFollowed && latest !== undefined;
  const cell = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver((changes) => onView(changes.at(-1)?.isIntersecting === true));
    if (cell.current) observer.observe(cell.current);
    return () => {
      observer.disconnect();
      onView(false);
    };
  }, []);
  return (
    <div ref={cell} class="latest-cell">
      {isCurrent ? null : <span class="print-only">{t('team.list.observations.unprinted')}</span>}
      <div class={isCurrent ? undefined : 'no-print'}>
        {latest === undefined ? (
          <Loading />
        ) : typeof latest === 'string' ? (
          <span class="soft">{t(`team.list.observations.${latest}`)}</span>
        ) : (
          <Values {...latest} />
        )}
      </div>
    </div>
  );
}

function Values({ moments, news2, isPartial }: Exclude<LatestObservations, string>) {
  return (
    <>
      {isPartial && <div class="small">{t('team.list.observations.partial')}</div>}
      {news2 && (
        <div>
          <News2 score={news2} />{' '}
          <span class="soft small">
            (<Ago when={news2.when} />)
          </span>
        </div>
      )}
      {moments.map(({ when, values }) => (
        <ul key={when} class="latest-observations">
          {values.map(({ code, value, reading, details, flags, unchecked, unconfirmed }) => (
            <li key={code}>
              <span class="soft small">
                {unconfirmed === undefined ? (
                  measurementName(code)
                ) : (
                  <Literal>{formatPhrase(unconfirmed)}</Literal>
                )}
              </span>{' '}
              <strong>
                <Literal>{formatPhrase(inOwnUnit({ value, reading }))}</Literal>
              </strong>{' '}
              <ResultFlags flags={flags} />
              <UncheckedNote reason={unchecked} />
              <ValueDetails of={unconfirmed === undefined ? details : { word: 'unconfirmed' }} />
            </li>
          ))}
          <li class="soft small">
            <Ago when={when} />
          </li>
        </ul>
      ))}
    </>
  );
}

/**
 * Shows the patient's allergies. Like the chart's banner, it says "none" only if the whole record was read.
 */
export function Allergies({ banner, base }: { banner: WardBanner | undefined; base: string | undefined }) {
  if (banner === undefined) return <Loading />;
  const { allergies, allergyNotes } = banner;
  return (
    <div class="ward-allergies">
      {allergies.length === 0 ? (
        noAllergiesText(banner)
      ) : (
        <strong>
          <Literal>{listText(allergies.map(formatPhrase), '; ')}</Literal>
        </strong>
      )}
      {allergyNotes.length === 0 ? null : <div>{listText(allergyNotes.map(formatPhrase), '; ')}</div>}
      <AllergyGaps {...{ banner, base }} />
    </div>
  );
}
