import { NEWS2_URGENT_MIN, type News2Score } from '#client/clinical';
import { LevelTag } from '../../../design/index.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';

/** "NEWS2 9". The total of an incomplete set is worded as a lower bound. */
export const news2Text = ({ total, isComplete, saturationScale }: News2Score): string =>
  listText([
    t(isComplete ? 'news2.total' : 'news2.at-least', { total }),
    ...(saturationScale === 2 ? [t('news2.scale.2')] : []),
  ]);

export function News2({ score }: { score: News2Score & { mayBeOtherPatient?: true } }) {
  return (
    <>
      <strong>{news2Text(score)}</strong>{' '}
      {score.total >= NEWS2_URGENT_MIN ? <LevelTag level="urgent" /> : null}
      {score.mayBeOtherPatient && <span class="small"> ({formatPhrase({ word: 'other-patient' })})</span>}
    </>
  );
}

export const News2Source = () => <p class="soft small">{t('news2.source')}</p>;
