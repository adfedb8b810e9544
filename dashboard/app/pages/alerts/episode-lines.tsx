import { MINUTE_MS } from '#base';
import { Literal } from '../../design/index.ts';
import { recentTimeText, whenText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { EpisodeView } from '../../worker/alerts/alert-view.ts';
import { resourceValueText } from '../record/resource-text.ts';

/** "25 min" or "2 h 4 min". */
export function durationText(durationMs: number): string {
  const minutes = Math.round(durationMs / MINUTE_MS);
  const hours = Math.floor(minutes / 60);
  if (hours === 0) return t('urgent.minutes', { minutes });
  return t(minutes % 60 === 0 ? 'urgent.hours' : 'urgent.hours-minutes', { hours, minutes: minutes % 60 });
}

/** The course of the newest episode, and then each earlier one. Acknowledging closes them all, so none is left out. */
export function EpisodeLines({ episodes }: { episodes: readonly EpisodeView[] }) {
  return (
    <>
      {episodes.map((episode, i) => (
        <span key={i} class="episode">
          {i === 0 ? null : (
            <strong>
              {t('urgent.episode.earlier')} <Literal>{resourceValueText(episode.worst)}</Literal>
              {' · '}
            </strong>
          )}
          {courseText(episode)}
        </span>
      ))}
    </>
  );
}

function courseText({ state, start, durationMs, latest, latestWhen }: EpisodeView): string {
  const isSingle = latestWhen === start;
  const latestTime = whenText(latestWhen, recentTimeText);
  const time = whenText(start, recentTimeText);
  return [
    durationMs < MINUTE_MS ? time : t('urgent.episode.span', { time, duration: durationText(durationMs) }),
    !isSingle && t('urgent.episode.latest', { value: resourceValueText(latest), time: latestTime }),
    state !== 'continuing' && !(isSingle && state === 'unknown') && t(`urgent.episode.${state}`),
  ]
    .filter(Boolean)
    .join(' · ');
}
