/** Constants that let other code recognise converted resources without loading the parser. */
import { at, codingsOf, isObject, textOf, type JsonObject } from '../resource.ts';

export const HL7_ID_PREFIX = 'hl7-';
export const HL7_SYSTEM = 'urn:phr-mesh:hl7';
/** The code system of an original message's type, and of its sharing category. */
export const HL7_ORIGINAL_SYSTEM = 'urn:phr-mesh:hl7:original';

/** The extension that marks a result as void because a later version of its report has replaced it. */
export const HL7_REPLACED_URL = `${HL7_SYSTEM}:replaced`;

/** The extension that says which message last stated a report or one of its results. */
export const HL7_REVISION_URL = `${HL7_SYSTEM}:revision`;

/** Matches line numbers such as "Report Line 7", which some senders put in place of the test name. */
export const LINE_NAME = /^(?:report |text )?line ?\d+$/i;

export const isFromMessage = (resource: JsonObject | undefined): boolean =>
  textOf(resource?.['id'])?.startsWith(HL7_ID_PREFIX) === true;

export const isOriginal = ({ type }: JsonObject): boolean =>
  codingsOf(type).some(({ system }) => system === HL7_ORIGINAL_SYSTEM);

/** Returns the stored original message with one character per byte, since its character set is not stored. */
export function originalText(original: JsonObject): string {
  try {
    return atob(textOf(at(original, 'content', 'attachment', 'data')) ?? '');
  } catch {
    return '';
  }
}

export const originalBytes = (original: JsonObject): Uint8Array =>
  Uint8Array.from(originalText(original), (char) => char.charCodeAt(0));

/**
 * Whether a resource is an original message whose clinical content was fully converted. Summaries need not
 * open it or warn about it.
 */
export const isConvertedOriginal = (resource: unknown): boolean =>
  isObject(resource) &&
  resource['resourceType'] === 'DocumentReference' &&
  codingsOf(resource['type']).some(
    ({ system, code }) => system === HL7_ORIGINAL_SYSTEM && code === 'converted',
  );
