/**
 * Counts the records of a file that are stored unchanged but are not plain FHIR R4, so that the import can
 * report them.
 */
import { hasOnlyKnownModifiers } from '../meaning/status.ts';
import { toR4 } from '../fhir-versions/to-r4.ts';
import type { Resource } from '../resource.ts';

export class Readability {
  /** Records with elements of another FHIR version, which are converted when they are read. */
  converted = 0;
  /** Records that are shown with "Cannot be read safely". */
  unsafe = 0;

  add(resource: Resource): void {
    const r4 = toR4(resource);
    if (!hasOnlyKnownModifiers(r4)) this.unsafe += 1;
    else if (r4 !== resource) this.converted += 1;
  }
}
