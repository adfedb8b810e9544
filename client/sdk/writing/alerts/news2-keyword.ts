/** The keyword in which a writer stores a set's NEWS2. */
import type { News2Score } from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';

/** A score as it was when its set was written. */
export interface StoredNews2 extends News2Score {
  readonly isUrgent: boolean;
  /** The time of the set's first observation. With the writer, it identifies the set. */
  readonly timeMs: number;
}

export const news2Keyword = ({ timeMs, total, saturationScale, isComplete, isUrgent }: StoredNews2): string =>
  `alert:news2/${[timeMs, total, saturationScale, isComplete, isUrgent].map(Number).join('/')}`;

export function storedNews2({ keywords }: Pick<OpenedRecord, 'keywords'>): StoredNews2 | undefined {
  const found = keywords.find(({ keyword }) =>
    /^alert:news2\/\d{1,14}\/\d\d?\/[12]\/[01]\/[01]$/.test(keyword),
  );
  if (found === undefined) return undefined;
  const [, timeMs = 0, total = 0, scale, complete, urgent] = found.keyword.split('/').map(Number);
  return {
    timeMs,
    total,
    saturationScale: scale === 2 ? 2 : 1,
    isComplete: complete === 1,
    isUrgent: urgent === 1,
  };
}
