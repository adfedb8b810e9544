import { whenOf, type When } from '#base';
import { toHex } from '#crypto';
import { isReplaced, type Alert, type AlertEpisode } from '#client/sdk';
import { createRecordContext, effectiveOf, type Resource } from '#client/clinical';
import { resourceDisplayView, type ResourceDisplayView } from '../record/resource-view.ts';

export interface EpisodeView extends Omit<AlertEpisode, 'worst' | 'latest' | 'startMs' | 'endMs'> {
  /** When the first reading beyond the limit was measured, and the time from then to the last. */
  start: When;
  durationMs: number;
  worst: ResourceDisplayView;
  latest: ResourceDisplayView;
  latestWhen: When;
}

/** An alert prepared for display. Ids are hex. */
export interface AlertView {
  /** The record with the worst value. */
  id: string;
  read: ResourceDisplayView;
  when: When;
  /** All records of the alert, and when the first and last were written. */
  records: string[];
  firstMs: number;
  lastMs: number;
  /** The value has been corrected or withdrawn since. */
  isCorrected: boolean;
  isWithdrawn?: true | undefined;
  /** Newest first. `read` is the worst value of the first. */
  episodes: EpisodeView[];
}

export const valueView = (resource: Resource): ResourceDisplayView =>
  resourceDisplayView(resource, createRecordContext([resource], { nowMs: Date.now() }));

const measuredWhen = ({ resource, timeMs }: Pick<Alert, 'resource' | 'timeMs'>): When =>
  whenOf(effectiveOf(resource), timeMs);

export const episodeView = ({ worst, latest, startMs, endMs, ...episode }: AlertEpisode): EpisodeView => ({
  ...episode,
  start: worst.timeMs === startMs ? measuredWhen(worst) : startMs,
  durationMs: endMs - startMs,
  worst: valueView(worst.resource),
  latest: valueView(latest.resource),
  latestWhen: measuredWhen(latest),
});

export function alertView({ resource, timeMs, hit, hits, episodes, isWithdrawn }: Alert): AlertView {
  return {
    id: toHex(hit.recordId),
    read: valueView(resource),
    when: measuredWhen({ resource, timeMs }),
    records: hits.map(({ recordId }) => toHex(recordId)),
    firstMs: (hits[0] ?? hit).timeMs,
    lastMs: (hits.at(-1) ?? hit).timeMs,
    isCorrected: isReplaced(hit),
    isWithdrawn,
    episodes: episodes.map(episodeView),
  };
}
