/**
 * The stored form of an extract: a Composition with what one document says about one list, such as the
 * allergies. It lets a share give that list without the document. Each section has its text, or an `emptyReason`:
 * `nilknown` for a statement such as "no known allergies", `unavailable` for a note, and `withheld` in a
 * notice, which only says that a document has more.
 */
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';

/** The code system of an extract's type, whose code is the section of the key information. */
export const EXTRACT_SYSTEM = 'urn:phr-mesh:extract';

/** The sections that have extracts, with the categories under which these are filed. */
export const EXTRACT_CATEGORIES = {
  directives: 'condition',
  allergies: 'allergy',
  alerts: 'condition',
  conditions: 'condition',
  drugs: 'medication',
} as const;
export type ExtractSection = keyof typeof EXTRACT_CATEGORIES;
export const EXTRACT_SECTIONS = Object.keys(EXTRACT_CATEGORIES) as ExtractSection[];

const SOURCES_MAX = 256;

/** Undefined for a resource that is no extract. */
export const extractSectionOf = ({ type }: JsonObject): ExtractSection | undefined =>
  at(type, 'coding', 'system') === EXTRACT_SYSTEM
    ? EXTRACT_SECTIONS.find((section) => section === at(type, 'coding', 'code'))
    : undefined;

/** The `meta.tag` of an extract whose document was imported by its writer. */
export const IMPORTED_TAG = { system: EXTRACT_SYSTEM, code: 'imported' } as const;

export const isFromImport = (extract: unknown): boolean =>
  at(extract, 'meta', 'tag', 'code') === IMPORTED_TAG.code;

export const isNotice = (extract: unknown): boolean =>
  at(extract, 'section', 'emptyReason', 'coding', 'code') === 'withheld';

/**
 * Whether a treating colleague wrote this notice with his document. It stands for that upload alone. Its status differs
 * from a key holder's, so the repair of every release replaces it with one that is filed and withheld correctly.
 */
export const isInterimNotice = (extract: unknown): boolean =>
  isNotice(extract) && at(extract, 'status') === 'preliminary';

/** The text of a notice's reason if it stands only for pictures, which nobody has withheld. */
export const UNREAD_PICTURES = 'unread pictures';

export const isPictureNotice = (extract: unknown): boolean =>
  at(extract, 'section', 'emptyReason', 'text') === UNREAD_PICTURES;

/** The hex ids of the records that an extract was made from, beginning with its document's. */
export const extractSources = (extract: JsonObject | undefined): string[] =>
  objectsOf(extract?.['relatesTo'])
    .slice(0, SOURCES_MAX)
    .flatMap((link) => /^[\da-f]{64}$/.exec(textOf(at(link, 'targetIdentifier', 'value')) ?? '')?.[0] ?? []);
