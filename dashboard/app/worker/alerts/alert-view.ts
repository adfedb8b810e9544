import { toHex } from '#crypto';
import { isReplaced, type Alert, type AlertEpisode } from '#client/sdk';
import { createRecordContext, type Resource } from '#client/clinical';
import { resourceDisplayView, type ResourceDisplayView } from '../record/resource-view.ts';

export interface EpisodeView extends Omit<AlertEpisode, 'worst' | 'latest'> {
  worst: ResourceDisplayView;
  latest: ResourceDisplayView;
  latestMs: number;
}

/** An alert prepared for display. Ids are hex. */
export interface AlertView {
  /** The record with the worst value. */
  id: string;
  read: ResourceDisplayView;
  timeMs: number;
  /** All records of the alert, and when the first and last were written. */
  records: string[];
  firstMs: number;
  lastMs: number;
  /** The value has been corrected or withdrawn since. */
  isCorrected: boolean;
  /** Newest first. `read` is the worst value of the first. */
  episodes: EpisodeView[];
}

export const valueView = (resource: Resource): ResourceDisplayView =>
  resourceDisplayView(resource, createRecordContext([resource], { nowMs: Date.now() }));

export const episodeView = ({ worst, latest, ...episode }: AlertEpisode): EpisodeView => ({
  ...episode,
  worst: valueView(worst.resource),
  latest: valueView(latest.resource),
  latestMs: latest.timeMs,
});

export function alertView({ resource, timeMs, hit, hits, episodes }: Alert): AlertView {
  return {
    id: toHex(hit.recordId),
    read: valueView(resource),
    timeMs,
    records: hits.map(({ recordId }) => toHex(recordId)),
    firstMs: (hits[0] ?? hit).timeMs,
    lastMs: (hits.at(-1) ?? hit).timeMs,
    isCorrected: isReplaced(hit),
    episodes: episodes.map(episodeView),
  };
}
