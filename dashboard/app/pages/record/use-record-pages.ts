import { useRef, useState } from 'preact/hooks';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { InputOf } from '../../worker/calls.ts';
import type { RecordListView } from '../../worker/record/record-list.ts';
import { RECORDS_PER_PAGE } from './record-rows.tsx';

/** A list of records that grows on request. Its rows stay while earlier ones load, so that the reader keeps the place. */
export function useRecordPages(input: Omit<InputOf<'record.buildRecordList'>, 'count'>, firstCount: number) {
  const [count, setCount] = useState(firstCount);
  const loaded = useCall('record.buildRecordList', { ...input, count });
  const kept = useRef<RecordListView | undefined>(undefined);
  if (loaded.kind === 'failed' || (loaded.kind === 'ready' && !loaded.isPart)) kept.current = undefined;
  const showEarlier = (): void => {
    if (loaded.kind !== 'ready') return;
    const list = loaded.value;
    kept.current = { ...list, coming: Math.min(list.left, RECORDS_PER_PAGE) };
    setCount(Math.max(count, list.reached) + RECORDS_PER_PAGE);
  };
  const state: CallState<RecordListView> = kept.current
    ? { kind: 'ready', value: kept.current, isPart: true, isReloading: true, reload: loaded.reload }
    : loaded;
  return { state, count, showEarlier };
}
