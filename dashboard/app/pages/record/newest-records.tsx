import { useRef } from 'preact/hooks';
import { Notice } from '../../design/index.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { InputOf } from '../../worker/calls.ts';
import type { ProgressStep } from '../../worker/rpc/protocol.ts';
import { t } from '../../i18n/translate.ts';
import { RecordsByDay } from './records-by-day.tsx';

/**
 * The number of unread records at which a log counts as long. Below it, the full list loads as quickly as a
 * preview.
 */
const LONG = 200;

/** Whether the page's call is waiting for a long log to be read. */
export function useIsReadingLongLog(
  state: Pick<CallState<unknown>, 'kind'> & { step?: ProgressStep },
): boolean {
  const { kind, step } = state;
  const isLong = useRef(false);
  if (kind !== 'loading') isLong.current = false;
  else if (step?.what === 'read' && step.total - step.done > LONG) isLong.current = true;
  return isLong.current;
}

/** The newest rows, shown while the full list loads. Errors are left for the full list to report. */
export function NewestRecords({ input, base }: { input: InputOf<'record.newestRecordRows'>; base: string }) {
  const state = useCall('record.newestRecordRows', input);
  if (state.kind !== 'ready' || state.value.length === 0) return null;
  return (
    <>
      <Notice text={t('record.list.newest')} />
      <RecordsByDay rows={state.value} base={base} />
    </>
  );
}
