import { Tag, type Tone } from '../../design/index.ts';
import type { GuardianshipRow, GuardianshipState } from '../../worker/guardianships.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';

const TONES = {
  proposed: 'wait',
  waiting: 'wait',
  active: 'good',
  ended: 'plain',
  over: 'plain',
} as const satisfies Record<GuardianshipState, Tone>;

export function GuardianshipTag({ state, fromMs }: { state: GuardianshipState; fromMs: number }) {
  return <Tag tone={TONES[state]}>{t(`ties.guardian.state.${state}`, { date: dateText(fromMs) })}</Tag>;
}

export const guardianshipEndText = (untilMs: number): string =>
  t('ties.guardian.until', { date: dateText(untilMs) });

/** Says that a guardianship ends soon, or shows the status of its renewal. */
export function RenewalTag({ isEnding, renewal }: Pick<GuardianshipRow, 'isEnding' | 'renewal'>) {
  if (renewal === null) return isEnding ? <Tag tone="wait">{t('ties.guardian.ending')}</Tag> : null;
  return (
    <Tag tone="wait">{t(`ties.guardian.renewal.${renewal.state}`, { date: dateText(renewal.untilMs) })}</Tag>
  );
}
