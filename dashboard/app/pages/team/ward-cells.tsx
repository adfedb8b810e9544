/** The cells of a ward's row that come from the patient's record. */
import { Literal, ResultFlags, UncheckedNote } from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { dateText, minuteText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { LatestObservations } from '../../worker/team/latest-observations.ts';
import type { WardBanner } from '../../worker/team/ward-banners.ts';

const Loading = () => <span class="soft">{t('design.loading')}</span>;

export function Observations(props: { latest: LatestObservations | undefined; isSummary: boolean }) {
  const { latest } = props;
  if (props.isSummary) return <span class="soft">{t('team.list.observations.summary')}</span>;
  if (latest === undefined) return <Loading />;
  if (typeof latest === 'string') return <span class="soft">{t(`team.list.observations.${latest}`)}</span>;
  const { timeMs, hasClockTime, values } = latest;
  return (
    <div>
      <ul class="latest-observations">
        {values.map(({ code, value, flags, unchecked }) => (
          <li key={code}>
            <span class="soft small">{measurementName(code)}</span>{' '}
            <strong>
              <Literal>{formatPhrase(value)}</Literal>
            </strong>{' '}
            <ResultFlags flags={flags} />
            <UncheckedNote reason={unchecked} />
          </li>
        ))}
      </ul>
      <time class="soft small" dateTime={new Date(timeMs).toISOString()} translate={false}>
        {hasClockTime ? minuteText(timeMs) : dateText(timeMs, 'UTC')}
      </time>
    </div>
  );
}

/**
 * Shows the patient's allergies. Like the chart's banner, it says "none" only if the whole record was read.
 */
export function Allergies({ banner }: { banner: WardBanner | undefined }) {
  if (banner === undefined) return <Loading />;
  const { allergies, allergyNotes, noAllergies, omittedAllergies, gap } = banner;
  const absence = gap === null ? formatPhrase(noAllergies) : t(`clinical.gap.${gap}`);
  return (
    <div class="ward-allergies">
      {allergies.length === 0 ? (
        absence
      ) : (
        <strong>
          <Literal>{listText(allergies.map(formatPhrase), '; ')}</Literal>
        </strong>
      )}
      {allergyNotes.length === 0 ? null : <div>{listText(allergyNotes.map(formatPhrase), '; ')}</div>}
      {gap === null || allergies.length === 0 ? null : (
        <div class="soft small">{t(`clinical.gap.rest.${gap}`)}</div>
      )}
      {omittedAllergies === '' ? null : <div class="soft small">{formatPhrase(omittedAllergies)}</div>}
    </div>
  );
}
