import { MINUTE_MS, sleep } from '#base';
import { isReplaced, mapPerClient, reportChartView, type Chart, type Hit } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf } from './chart-access.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';

/** Half of a visit in the access history, so that the lines of somebody who goes on reading stay in hers. */
const REPEAT_MS = 15 * MINUTE_MS;

/** How long a page may take to open its first shared record, and how often the report looks for one. */
const OPENING_MS = MINUTE_MS;
const LOOK_MS = 250;

/** When a view was last reported, by the hex id of the grant or the patient. */
const reportedMs = mapPerClient<number>();

/** Tells the patient that a person has her chart on screen. */
export async function reportViewed(context: WorkerContext, { patient, grant }: ChartRef): Promise<void> {
  const { client } = context.signedIn();
  const [reported, name] = [reportedMs(client), grant ?? patient];
  if (Date.now() - (reported.get(name) ?? -Infinity) < REPEAT_MS) return;
  reported.set(name, Date.now());
  const options = { signal: context.signal };
  try {
    if (grant === undefined) return await reportChartView(client, { patient: parseHexId(patient) }, options);
    const access = await requireReadAccess(context, { patient, grant });
    const hit = await findOpened(chartOf(access), context.signal);
    if (hit === undefined) return void reported.delete(name);
    const shared = { grant: parseHexId(grant), record: hit.recordId };
    await reportChartView(client, { patient: access.patient, shared }, options);
  } catch (error) {
    reported.delete(name);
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
