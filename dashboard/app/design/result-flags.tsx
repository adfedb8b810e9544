import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { ResultFlag, UncheckedReason } from '#client/clinical';
import { formatPhrase } from '../i18n/format-phrase.ts';
import { listText } from '../i18n/locale.ts';
import { t } from '../i18n/translate.ts';
import { LevelTag } from './level-tag.tsx';

const ARROWS: Partial<Record<ResultFlag, string>> = { high: '↑', low: '↓' };

/**
 * The flags of a result as one tag, such as "high" or "Urgent: low"; nothing if it has none. `isCompact` shows only the
 * level's icon and an arrow, for a narrow column.
 */
export function ResultFlags({
  flags,
  isCompact = false,
}: {
  flags: readonly ResultFlag[];
  isCompact?: boolean;
}) {
  if (flags.length === 0) return null;
  const isUrgent = flags.includes('critical');
  const exact = flags.filter((flag) => flag !== 'critical' && flag !== 'abnormal');
  const words = exact.length === 0 && !isUrgent ? flags : exact;
  return (
    <LevelTag
      level={isUrgent ? 'urgent' : 'out-of-range'}
      symbol={isCompact ? exact.map((flag) => ARROWS[flag] ?? '').join('') : undefined}
    >
      {words.length === 0 ? undefined : listText(words.map((word) => formatPhrase({ word })))}
    </LevelTag>
  );
}

/** The footnote marks of the reasons that apply to every result of a test. */
export const UNCHECKED_MARKS: Partial<Record<UncheckedReason, string>> = { limits: '†', test: '‡' };

/** Whether the enclosing list explains those marks; see `UncheckedList`. */
export const UncheckedLegend = createContext(false);

/** "No limits" would read as a contradiction beside a usual range, so those reasons have their own sentences. */
export const uncheckedText = (reason: UncheckedReason): string =>
  reason === 'limits' || reason === 'age' || reason === 'specimen'
    ? t(`design.unchecked.${reason}`)
    : t('design.unchecked', { reason: formatPhrase({ word: `unchecked.${reason}` }) });

/** Explains why a value was not checked against the alert limits. Renders nothing if it was checked. */
export function UncheckedNote({ reason }: { reason: UncheckedReason | undefined }) {
  const hasLegend = useContext(UncheckedLegend);
  if (reason === undefined) return null;
  const [text, mark] = [uncheckedText(reason), hasLegend ? UNCHECKED_MARKS[reason] : undefined];
  return mark === undefined ? (
    <span class="unchecked soft small">{text}</span>
  ) : (
    <span class="unchecked-mark" role="img" aria-label={text} title={text} data-reason={reason}>
      {mark}
    </span>
  );
}
