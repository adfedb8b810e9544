import { encodeResource, type Authored } from '../fhir/encode-resource.ts';
import { RecordsError } from '../records-error.ts';
import type { ParsedItem, RejectDetails } from './import-item.ts';
import { digest64, digestHex } from './digest-set.ts';

/**
 * A reading as an Observation of ours, or the reason why it is none: the import goes on. Its id comes out of `key`,
 * so that the same reading has the same id whenever it is imported.
 */
export function observationItem(
  line: number,
  key: string,
  make: (id: string) => Authored<'Observation'>,
  about: RejectDetails = {},
): ParsedItem {
  try {
    const resource = make(`r-${digestHex(digest64(key))}`);
    return { kind: 'record', line, bytes: encodeResource(resource), resource, key };
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    const isTold = error.code === 'unit-unknown' || error.code === 'implausible';
    return { kind: 'reject', line, code: isTold ? error.code : 'bad-value', about };
  }
}
