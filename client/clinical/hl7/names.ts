/** Names by which other code recognises converted resources without loading the parser. */
import { codingsOf, isObject } from '../resource.ts';

export const HL7_ID_PREFIX = 'hl7-';
export const HL7_SYSTEM = 'urn:phr-mesh:hl7';
/** The code system of an original message's type, and of its sharing category. */
export const HL7_ORIGINAL_SYSTEM = 'urn:phr-mesh:hl7:original';

/** An original whose clinical content is all in other resources. Summaries need neither open it nor warn of it. */
export const isConvertedOriginal = (resource: unknown): boolean =>
  isObject(resource) &&
  resource['resourceType'] === 'DocumentReference' &&
  codingsOf(resource['type']).some(
    ({ system, code }) => system === HL7_ORIGINAL_SYSTEM && code === 'converted',
  );
