import { MINUTE_MS, sleep } from '#base';
import { toHex } from '#crypto';
import {
  isLedgerRefusal,
  isReplaced,
  mapPerClient,
  reportChartView,
  type Chart,
  type Hit,
  type ViewedPart,
} from '#client/sdk';
import { parseHexId } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf } from './chart-access.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';

/** Half of a visit in the access history, so that the lines of somebody who goes on reading stay in hers. */
const REPEAT_MS = 15 * MINUTE_MS;

/** How long a page may take to open its first shared record, and how often the report looks for one. */
const OPENING_MS = MINUTE_MS;
const LOOK_MS = 250;

/** When a view was last reported, by the hex id of the grant, or that of the patient and the part. */
const reportedMs = mapPerClient<number>();

export interface View extends Pick<ChartRef, 'patient' | 'grant'> {
  part?: ViewedPart;
}

/** Tells the patient that a person has her content on screen. */
export async function reportViewed(context: WorkerContext, { patient, grant, part }: View): Promise<void> {
  const { client } = context.signedIn();
  const reported = reportedMs(client);
  const name = grant ?? `${patient} ${part ?? ''}`;
  if (patient === toHex(client.keys.id) || Date.now() - (reported.get(name) ?? -Infinity) < REPEAT_MS) return;
  reported.set(name, Date.now());
  const options = { signal: context.signal, reports: 'later' } as const;
  try {
    if (grant === undefined)
      return await reportChartView(client, { patient: parseHexId(patient), part }, options);
    const access = await requireReadAccess(context, { patient, grant });
    const hit = await findOpened(chartOf(access), context.signal);
    if (hit === undefined) return void reported.delete(name);
    const shared = { grant: parseHexId(grant), record: hit.recordId };
    await reportChartView(client, { patient: access.patient, shared }, options);
  } catch (error) {
    // The ledger would refuse the same report again.
    if (!isLedgerRefusal(error, 'not-permitted')) reported.delete(name);
    throw error;
  }
}

/** A delegate's report names a record. A share may have no key information, and its other records then open later. */
async function findOpened({ records }: Chart, signal: AbortSignal): Promise<Hit | undefined> {
  for (let waitedMs = 0; waitedMs < OPENING_MS; waitedMs += LOOK_MS) {
    const opened = [...records.opened.values()].findLast(({ hit }) => !isReplaced(hit));
    if (opened !== undefined) return opened.hit;
    await sleep(LOOK_MS, signal);
  }
  return undefined;
}
