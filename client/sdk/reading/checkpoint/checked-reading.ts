/** Reads the key information for display, and checks the checkpoint whenever the whole chart was read. */
import type { ChartRecords } from '../entries/chart-records.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { withView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { readKeyPart, type KeyPacing, type KeyRecords } from './key-records.ts';
import { idOf, resourcesOf } from './key-sources.ts';

/** @param init.shown records that will be displayed beside the key information, and may need its history as context */
export async function readKeyRecords(
  chart: ChartRecords,
  {
    isWhole = false,
    shown = [],
    ...pacing
  }: KeyPacing & { readonly isWhole?: boolean; readonly shown?: readonly OpenedRecord[] },
  given: CallOptions,
): Promise<KeyRecords> {
  const options = withView(given);
  await chart.lend(options);
  const reading = await readKeyPart(chart, { part: 'key', isWhole, ...pacing }, options);
  const { checkpoint, records, state, complete } = reading;
  if (isWhole && complete && state?.checkpoint !== undefined) {
    const { checkCheckpoint } = await import('./upkeep.ts').catch(throwUnreachable);
    const isAccurate = await checkCheckpoint(chart, reading, state.checkpoint, options);
    return { ...reading, isCheckpointDue: !isAccurate && state.canWrite };
  }
  if (checkpoint === undefined) return reading;
  const { touchesHistory } = await import('./long-charts.ts').catch(throwUnreachable);
  const opened = new Set(records.map(({ hit }) => idOf(hit)));
  const others = resourcesOf(shown.filter(({ hit }) => !opened.has(idOf(hit))));
  return touchesHistory(checkpoint, others)
    ? await readKeyRecords(chart, { isWhole: true }, options)
    : reading;
}
