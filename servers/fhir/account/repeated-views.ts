import { toHex } from '#crypto';
import { findRepeatedReadings } from '#client/clinical';
import { newestVersion, type ResourceView } from './resource-view.ts';

/** The Observations of devices whose readings are all in others. They keep their addresses, but no list has them. */
export function findRepeatedViews(views: readonly ResourceView[]): Set<ResourceView> {
  const records = views.flatMap((view) => {
    const { resource, recordId, hit } = newestVersion(view.kept);
    const isReading = resource.resourceType === 'Observation' && resource['device'] !== undefined;
    return isReading && recordId && hit ? { view, resource, recordId, writer: toHex(hit.writer) } : [];
  });
  return new Set([...findRepeatedReadings(records)].map(({ view }) => view));
}
