/**
 * Handles `DELETE` on a patient's own server: erases the entry from the chart and reports the result as an
 * OperationOutcome.
 */
import { fromHex, toHex } from '#crypto';
import type { Resource } from '#client/clinical';
import type { EntryCopy, PhrClient } from '#client/sdk';
import { newestVersion, type ResourceView } from '../account/resource-view.ts';
import { fhirError, operationOutcome } from '../fhir-error.ts';

const COPY_NAMES: Record<EntryCopy['kind'], string> = {
  version: 'a version of the resource',
  file: 'an attached file',
  original: 'the original message or report',
  extract: 'an extract for shares',
  readings: 'another record of the same readings',
  summary: 'an emergency summary',
  duplicate: 'the record of a closed duplicate',
  part: 'a result, image, specimen or Medication of the resource',
  drug: 'a Medication, which is now withheld from shares',
};

const describeCopy = ({ kind, id }: EntryCopy): string => `${COPY_NAMES[kind]} (${toHex(id)})`;
const instant = (timeMs: number): string => new Date(timeMs).toISOString();

/**
 * @returns an OperationOutcome that names the remaining copies, if there may be any
 * @throws FhirError 409 if the erasure has to wait, as for a recovered account
 */
export async function eraseResource(client: PhrClient, view: ResourceView): Promise<Resource | undefined> {
  const chart = client.chart({ patient: fromHex(view.patient) });
  const { waiting, kept, complete, otherReadings } = await chart.erase(
    fromHex(newestVersion(view.kept).recordId ?? view.kept.id),
  );
  const held = waiting.find(({ kind }) => kind === 'version');
  if (held !== undefined)
    throw fhirError(
      409,
      'conflict',
      `the erasure was requested and must wait: delete again from ${instant(held.fromMs)}`,
    );
  const warnings = [
    ...kept.map((copy) => `${describeCopy(copy)} was not erased`),
    ...waiting.map((copy) => `${describeCopy(copy)} cannot be erased before ${instant(copy.fromMs)}`),
    ...(complete ? [] : ['part of the record could not be searched for copies']),
    ...(otherReadings ? [`${otherReadings} other readings shared a record with these, and went too`] : []),
  ];
  if (warnings.length === 0) return undefined;
  return operationOutcome(
    warnings.map((diagnostics) => ({ severity: 'warning', code: 'incomplete', diagnostics })),
  );
}
