import { MINUTE_MS } from '#base';
import { isReplaced, mapPerClient, reportChartView } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf } from './chart-access.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';

/** Half of a visit in the access history, so that the lines of somebody who goes on reading stay in hers. */
const REPEAT_MS = 15 * MINUTE_MS;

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
    const { records } = chartOf(access);
    const { hit } = [...records.opened.values()].findLast((one) => !isReplaced(one.hit)) ?? {};
    if (hit === undefined) return void reported.delete(name);
    const shared = { grant: parseHexId(grant), record: hit.recordId };
    await reportChartView(client, { patient: access.patient, shared }, options);
  } catch (error) {
    reported.delete(name);
    throw error;
  }
}
