import { equalBytes } from '#crypto';
import { deviceStreamOf, isEnteredInError } from '#client/clinical';
import type { PhrClient, UploadRecord } from '#client/sdk';
import { newestVersion } from '../account/resource-view.ts';
import type { PlannedWrite } from './write-plan.ts';

/** The versions that retract the other copies of the device readings that these writes mark as entered in error. */
export async function retractCopies(
  client: PhrClient,
  writes: readonly PlannedWrite[],
): Promise<UploadRecord[]> {
  const changed = writes.flatMap(
    ({ current }) => (current && newestVersion(current.kept).hit?.recordId) ?? [],
  );
  const versions: UploadRecord[] = [];
  for (const { resource, current } of writes) {
    const before = current && newestVersion(current.kept);
    if (!before?.hit || !isEnteredInError(resource) || !deviceStreamOf(before.resource)) continue;
    const { patient, recordId } = before.hit;
    for (const version of await client.chart({ patient }).retractionsOfCopies(recordId)) {
      if (changed.some((id) => equalBytes(id, version.amends.recordId))) continue;
      changed.push(version.amends.recordId);
      versions.push(version);
    }
  }
  return versions;
}
