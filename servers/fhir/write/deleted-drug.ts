import { at, codingsOf, objectsOf, textOf, type Resource } from '#client/clinical';
import type { ChartView } from '../account/chart-cache.ts';
import type { WriteNode } from './write-graph.ts';

/** A deleted Medication is copied into no further record, so a prescription that refers to one takes its name along. */
export function withDeletedDrugNamed({ resource, links }: WriteNode, chart: ChartView | undefined): Resource {
  const [reference] = objectsOf(resource['medicationReference']);
  const { stored, draft } = links.get(textOf(reference?.['reference']) ?? '') ?? {};
  if (!stored?.isDeleted || draft !== undefined || chart?.byKey.has(stored.key)) return resource;
  const { code } = stored.resource;
  const display = textOf(at(code, 'text')) ?? codingsOf(code).find((one) => one.display)?.display;
  return display ? { ...resource, medicationReference: { display, ...reference } } : resource;
}
