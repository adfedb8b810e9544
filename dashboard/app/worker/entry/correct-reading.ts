import { ClientError } from '#client/sdk';
import { recordById } from '../record/find-and-open.ts';
import { observationResources, type ObservationsInput } from '../record/measurements/add-observations.ts';
import { plainReadingOf } from '../record/measurements/plain-reading.ts';
import { requireFormAccess } from '../record/resolve-access.ts';
import type { FormResult } from '../record/write-records.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { openedResource, replaceRecord } from './entries.ts';

/** Replaces the number of a reading. Its time stays, so it remains part of its set. */
export async function correctReading(
  context: WorkerContext,
  input: ObservationsInput & { record: string },
): Promise<FormResult> {
  const chart = await requireFormAccess(context, input);
  const before = await recordById(chart, input.record);
  const stored = openedResource(before);
  const [typed] = observationResources(context, chart, input);
  if (typed === undefined || plainReadingOf(stored)?.code !== input.readings[0]?.code)
    throw new ClientError('input-invalid', { what: 'measure' });
  const { component, valueQuantity } = typed;
  const corrected = { ...stored, ...(component ? { component } : { valueQuantity }) };
  const written = await replaceRecord(chart, before, corrected, {
    key: input.submission,
    input: input.readings,
  });
  return { ...written, records: [written.id] };
}
