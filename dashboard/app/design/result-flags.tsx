import type { ResultFlag, UncheckedReason } from '#client/clinical';
import { formatPhrase } from '../i18n/format-phrase.ts';
import { listText } from '../i18n/locale.ts';
import { t } from '../i18n/translate.ts';
import { LevelTag } from './level-tag.tsx';

/** The flags of a result as one tag, such as "high" or "Urgent: low"; nothing if it has none. */
export function ResultFlags({ flags }: { flags: readonly ResultFlag[] }) {
  if (flags.length === 0) return null;
  const isUrgent = flags.includes('critical');
  const exact = flags.filter((flag) => flag !== 'critical' && flag !== 'abnormal');
  const words = exact.length === 0 && !isUrgent ? flags : exact;
  return (
    <LevelTag level={isUrgent ? 'urgent' : 'out-of-range'}>
      {words.length === 0 ? undefined : listText(words.map((word) => formatPhrase({ word })))}
    </LevelTag>
  );
}

/** Explains why a value was not checked against the alert limits. Renders nothing if it was checked. */
export function UncheckedNote({ reason }: { reason: UncheckedReason | undefined }) {
  if (reason === undefined) return null;
  return (
    <span class="unchecked soft small">
      {t('design.unchecked', { reason: formatPhrase({ word: `unchecked.${reason}` }) })}
    </span>
  );
}
