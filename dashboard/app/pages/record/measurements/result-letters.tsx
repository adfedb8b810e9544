import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import type { SourceLink } from '../../../worker/record/key-information.ts';
import { chartPath } from '../chart-location.ts';

const SHOWN_MAX = 3;

/** Points to the letters whose results are only in their text. */
export function ResultLetters({
  letters,
  base,
  label = t('record.results.letters'),
}: {
  letters: readonly SourceLink[] | undefined;
  base: string;
  label?: string;
}) {
  if (letters === undefined) return null;
  return (
    <p class="result-letters small">
      {label}{' '}
      {letters.slice(0, SHOWN_MAX).map(({ record, title }) => (
        <a key={record} href={`${base}/records/${record}`}>
          {formatPhrase(title)}
        </a>
      ))}
      {letters.length > SHOWN_MAX && (
        <a href={`${chartPath({ base })}?tab=document`}>
          {t('design.table.more', { count: letters.length - SHOWN_MAX })}
        </a>
      )}
    </p>
  );
}
