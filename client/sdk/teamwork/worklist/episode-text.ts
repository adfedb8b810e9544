/** Describes episodes in the English `text` of the worklist's items. */
import { MINUTE_MS } from '#base';
import {
  displayResource,
  effectiveOf,
  ENGLISH_DISPLAY_MESSAGES,
  renderPhrase,
  valuePhrase,
} from '#client/clinical';
import type { AlertEpisode } from '../../writing/alerts/alert-list.ts';

const STATES = {
  continuing: '',
  recovered: ', recovered',
  silent: ', no readings since',
  unknown: ', recovery not confirmed',
};

const timeText = (timeMs: number): string =>
  `${new Date(timeMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** `at` a time, or `on` the date of a value that has no time of day. */
function whenText({ resource, timeMs }: AlertEpisode['latest']): string {
  const written = effectiveOf(resource);
  if (written === undefined || written.includes('T')) return `at ${timeText(timeMs)}`;
  return `${written.length < 'YYYY-MM-DD'.length ? 'in' : 'on'} ${written}`;
}

const valueText = ({ resource }: AlertEpisode['worst']): string =>
  renderPhrase(valuePhrase({ ...displayResource(resource), flags: [] }), ENGLISH_DISPLAY_MESSAGES);

function spanText({ startMs, endMs, worst }: AlertEpisode): string {
  if (startMs === endMs) return whenText(worst);
  const minutes = Math.round((endMs - startMs) / MINUTE_MS);
  const duration = minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
  return minutes === 0 ? `at ${timeText(startMs)}` : `from ${timeText(startMs)} for ${duration}`;
}

const courseText = (episode: AlertEpisode): string =>
  `${spanText(episode)}, latest ${valueText(episode.latest)} ${whenText(episode.latest)}${STATES[episode.state]}`;

/** `worst 176 beats/minute from … for 25 min, latest …` */
export const episodeText = (episode: AlertEpisode): string =>
  `worst ${valueText(episode.worst)} ${courseText(episode)}`;

/** The parts that follow a row's leading value. They name every episode, because acknowledging closes them all. */
export function episodeDetails([lead, ...earlier]: readonly AlertEpisode[]): string[] {
  const isAlone = lead?.state === 'unknown' && lead.latest.timeMs === lead.startMs;
  return [
    ...(lead === undefined || isAlone ? [] : [`episode ${courseText(lead)}`]),
    ...earlier.map((episode) => `earlier: ${episodeText(episode)}`),
  ];
}
