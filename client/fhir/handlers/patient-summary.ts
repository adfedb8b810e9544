import { encodeSummary, type Resource } from '#client/clinical';
import type { ChartView } from '../account/chart-cache.ts';
import { FhirError } from '../fhir-error.ts';

/** An International Patient Summary of a record: http://hl7.org/fhir/uv/ips/OperationDefinition/summary */
export function patientSummaryBundle(
  base: string,
  patient: string,
  view: ChartView,
  nowMs: number,
): Resource {
  // A summary is read as a statement about the whole patient, and few readers look at tags.
  if (!view.isComplete)
    throw new FhirError(409, {
      code: 'incomplete',
      diagnostics:
        'some records of this patient cannot be read, so a summary could omit something important; $everything returns the rest',
    });
  const entries = view.all.map(({ key, resource }) => ({
    fullUrl: `${base}/${key}`,
    // Who reads values wants numbers, not how they were written.
    resource: JSON.parse(JSON.stringify(resource)) as Resource,
  }));
  const fullUrl = `${base}/Patient/${patient}`;
  const person = entries.find((entry) => entry.fullUrl === fullUrl);
  if (person === undefined) throw new Error('a record without a patient');
  const document = encodeSummary({
    documentId: `urn:uuid:${crypto.randomUUID()}`,
    compositionId: `urn:uuid:${crypto.randomUUID()}`,
    patient: person,
    author: fullUrl,
    timeMs: nowMs,
    entries: entries.filter((entry) => entry !== person),
  });
  return JSON.parse(new TextDecoder().decode(document)) as Resource;
}
