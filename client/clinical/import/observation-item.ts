import { encodeResource, type Authored } from '../fhir/encode-resource.ts';
import { RecordsError } from '../records-error.ts';
import type { ParsedItem, RejectDetails } from './import-item.ts';
import { digest64 } from './digest-set.ts';

const hex = (word: number): string => word.toString(16).padStart(8, '0');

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
  const [high, low] = digest64(key);
  try {
    const resource = make(`r-${hex(high)}${hex(low)}`);
    return { kind: 'record', line, bytes: encodeResource(resource), resource, key };
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    const isTold = error.code === 'unit-unknown' || error.code === 'implausible';
    return { kind: 'reject', line, code: isTold ? error.code : 'bad-value', about };
  }
}
