/**
 * Reads the result metadata of a stored DiagnosticReport. Each entry of `result` records its revision and its
 * kind.
 */
import { DAY_MS } from '#base';
import { findingOf, namesOrganism, testNameOf } from '../laboratory/microbiology.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import type { ChartDraft } from './chart-draft.ts';
import { HL7_SYSTEM, LINE_NAME } from '../codes/hl7-names.ts';
import { ATTACHED, resultId, type LineSpan, type Result } from './orders.ts';
import { revisionExtension, revisionOf, type Revision } from './revision.ts';

export const ORDER_SYSTEM = `${HL7_SYSTEM}:order`;
const KIND_URL = `${HL7_SYSTEM}:kind`;
/**
 * Maximum change of the collection time in a correction. A larger change means that the laboratory has reused
 * the order number.
 */
export const COLLECTION_SHIFT_MS_MAX = 31 * DAY_MS;

export interface StoredResult extends Pick<Result, 'test' | 'kind' | 'span'> {
  readonly id: string;
  readonly resource: Resource;
  readonly revision: Revision | undefined;
  /** Filed by release 0.3.0, which recorded no kind and stored each numbered line of a text as a result. */
  readonly isLegacy: boolean;
  /** @param position its place among the results of the same test and sub-id */
  hasSubId(subId: string, position?: number): boolean;
}

/** The extension that keeps OBX-14 of a result that is dated by its collection. */
export const OBSERVED_URL = `${HL7_SYSTEM}:observed`;

export const observedTimeOf = ({ extension }: JsonObject): string | undefined =>
  textOf(objectsOf(extension).find(({ url }) => url === OBSERVED_URL)?.['valueDateTime']);

/** The time by which later messages identify a result or a report. */
export const timeOf = (resource: JsonObject): number =>
  Date.parse(observedTimeOf(resource) ?? textOf(resource['effectiveDateTime']) ?? '');

/** Returns the test of a stored resource, as it was sent in OBX-3 or OBR-4. */
export function storedTest({ code }: JsonObject): string {
  const test = textOf(at(code, 'coding', 'code') ?? at(code, 'text')) ?? '';
  return ['Results', 'Report text', 'Unnamed result'].includes(test) || LINE_NAME.test(test) ? '' : test;
}

export const hasOrderKey = ({ identifier }: JsonObject, key: string): boolean =>
  objectsOf(identifier).some(({ value }) => value === key);

export const hasNumber = ({ identifier }: JsonObject, numbers: readonly JsonObject[]): boolean =>
  objectsOf(identifier).some((own) =>
    numbers.some(({ system, value }) => own['system'] === system && own['value'] === value),
  );

export const resultEntry = (
  id: string,
  revision: Revision,
  { kind, span }: Pick<Result, 'kind' | 'span'>,
): JsonObject => ({
  reference: `Observation/${id}`,
  extension: [
    ...revisionExtension(revision),
    { url: KIND_URL, valueString: [kind, ...(span ?? [])].join(' ') },
  ],
});

/** Returns a report's stored results in the report's order, skipping any that were erased. */
export function storedResults(draft: ChartDraft, report: Resource | undefined): StoredResult[] {
  const entries = objectsOf(report?.['result']);
  return entries.flatMap((entry) => {
    const resource = draft.get(String(entry['reference']));
    if (resource === undefined) return [];
    const [id, test] = [String(resource['id']), storedTest(resource)];
    const hasSubId = (subId: string, position = 0): boolean =>
      (test === '' ? ['', testNameOf(resource)] : [test]).some(
        (sent) => id === resultId(report?.['id'], sent, subId, position),
      );
    const noted = objectsOf(entry['extension']).find(({ url }) => url === KIND_URL);
    const [kind = legacyKind(resource), ...numbers] = textOf(noted?.['valueString'])?.split(' ') ?? [];
    const line =
      noted === undefined && kind === 'text'
        ? Array.from({ length: entries.length + 1 }, (_, n) => n).find((n) => hasSubId(String(n)))
        : undefined;
    const span = line === undefined ? numbers.map(Number) : [line, line, 1];
    return {
      id,
      test,
      resource,
      kind: kind as Result['kind'],
      span: span.length === 3 ? (span as unknown as LineSpan) : undefined,
      revision: revisionOf(entry),
      isLegacy: noted === undefined,
      hasSubId,
    };
  });
}

function legacyKind(resource: Resource): Result['kind'] {
  const text = findingOf(resource);
  if (text === ATTACHED) return 'file';
  const isIsolate = namesOrganism(text) && text.split(' ').length <= 3;
  return resource['valueString'] === undefined || isIsolate ? 'value' : 'text';
}
