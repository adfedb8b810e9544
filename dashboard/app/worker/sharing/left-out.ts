import type { LeftOut } from '#client/sdk';
import { chartOf } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import type { ShareInput } from './share-calls.ts';

type Choice = Pick<ShareInput, 'categories' | 'months' | 'includeEarlier' | 'includeCurrent' | 'purpose'>;

/** The lines of the key information that the share form's choice leaves out. */
export async function listLeftOut(
  context: WorkerContext,
  { patient, ...choice }: WriteTarget & Choice,
): Promise<Pick<LeftOut, 'lines' | 'complete'>> {
  const chart = await requireWriteAccess(context, patient);
  const { lines, complete } = await chartOf(chart).keyInformationLeftOut(choice, chart.options);
  return { lines, complete };
}
