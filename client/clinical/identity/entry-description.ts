/**
 * The facts about an entry that a chart keeps outside its resource, as one FHIR extension. A Bundle has it on the entry,
 * and NDJSON and the FHIR server have it in `meta`. In a file it is only a claim.
 */
import { RESTRICTED_LABEL } from '../cda/confidentiality.ts';
import { LOINC } from '../codes/vital-sign-codes.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { parseOrigin, type NamedAuthor, type Origin } from './origin.ts';

export const DESCRIPTION_URL = 'urn:phr-mesh:entry';

const RESTRICTIONS = ['patient', 'other', 'lifted'] as const;
/** The origin of a restriction: the patient or a guardian, or else a doctor or the entry's source. `lifted` ends either. */
export type Restriction = (typeof RESTRICTIONS)[number];

export const restricts = (restriction: Restriction | undefined): boolean =>
  restriction === 'patient' || restriction === 'other';

export interface EntryDescription extends Pick<Origin, 'local'> {
  /** For a clinician's entry and the patient's correction of it: a key that the two share. */
  readonly corrected?: string;
  readonly correctionOf?: string;
  readonly restriction?: Restriction;
  /** Set if the entry is on a withheld line, which later repeats follow. */
  readonly isOnLine?: true;
  /** For a line of NDJSON: the hex id of its record and the digest of its content, separated by a space. */
  readonly record?: string;
  /** Like `record`, for a resource that the FHIR server exported. Such a file may hold several charts. */
  readonly served?: string;
  /** `isClaim`: the ledger does not prove this author, whom an imported file named. */
  readonly author?: NamedAuthor & { readonly isClaim?: true };
  /** Set for the stored emergency summary, which only repeats other entries. */
  readonly isDerived?: true;
}

/** A sub-extension, unless it has no value. */
const part = (url: string, type: string, value: unknown): JsonObject[] =>
  value === undefined || value === '' ? [] : [{ url, [`value${type}`]: value }];

const group = (url: string, ...parts: JsonObject[][]): JsonObject[] =>
  parts.flat().length === 0 ? [] : [{ url, extension: parts.flat() }];

/** The extension in a list, which is empty if there is nothing to say. */
export function descriptionExtension(description: EntryDescription): JsonObject[] {
  const { restriction, isOnLine, record, served, author, local, corrected, correctionOf, isDerived } =
    description;
  return group(
    DESCRIPTION_URL,
    part('security', 'Coding', restricts(restriction) ? RESTRICTED_LABEL : undefined),
    part('restriction', 'Code', restriction),
    part('line', 'Boolean', isOnLine),
    part('record', 'String', record),
    part('served', 'String', served),
    group(
      'author',
      part('role', 'Code', author?.kind),
      part('name', 'String', author?.name),
      part('time', 'Instant', author && new Date(author.timeMs).toISOString()),
      part('imported', 'Boolean', author?.isImported),
      part('claimed', 'Boolean', author?.isClaim),
    ),
    part('corrected', 'Id', corrected),
    part('correctionOf', 'Id', correctionOf),
    ...(local?.codes ?? []).map(({ code, loinc, unit }) =>
      group(
        'code',
        part('local', 'String', code),
        part('means', 'Coding', { system: LOINC, code: loinc }),
        part('unit', 'String', unit),
      ),
    ),
    ...(local?.flags ?? []).map(({ flag, means }) =>
      group('flag', part('local', 'String', flag), part('means', 'Code', means)),
    ),
    part('derived', 'Boolean', isDerived),
  );
}

const partsOf = (holder: unknown, name: string): JsonObject[] =>
  objectsOf(at(holder, 'extension')).filter(({ url }) => url === name);

const valueOf = (holder: unknown, name: string, type: string): unknown =>
  partsOf(holder, name)[0]?.[`value${type}`];

/** Reads the description of a Bundle entry or a `meta`, dropping malformed parts. Undefined if there is none. */
export function readDescription(holder: unknown): EntryDescription | undefined {
  const [root] = partsOf(holder, DESCRIPTION_URL);
  if (root === undefined) return undefined;
  const [author] = partsOf(root, 'author');
  const codes = partsOf(root, 'code').map((one) => ({
    code: valueOf(one, 'local', 'String'),
    loinc: at(valueOf(one, 'means', 'Coding'), 'code'),
    unit: valueOf(one, 'unit', 'String'),
  }));
  const flags = partsOf(root, 'flag').map((one) => ({
    flag: valueOf(one, 'local', 'String'),
    means: valueOf(one, 'means', 'Code'),
  }));
  const record = textOf(valueOf(root, 'record', 'String'));
  const served = textOf(valueOf(root, 'served', 'String'));
  const restriction =
    RESTRICTIONS.find((one) => one === valueOf(root, 'restriction', 'Code')) ??
    (partsOf(root, 'security').length > 0 ? 'other' : undefined);
  return {
    ...parseOrigin({
      author: {
        kind: valueOf(author, 'role', 'Code'),
        name: valueOf(author, 'name', 'String'),
        timeMs: Date.parse(textOf(valueOf(author, 'time', 'Instant')) ?? ''),
        isImported: valueOf(author, 'imported', 'Boolean'),
      },
      corrected: valueOf(root, 'corrected', 'Id'),
      correctionOf: valueOf(root, 'correctionOf', 'Id'),
      local: codes.length + flags.length > 0 ? { codes, flags } : undefined,
    }),
    ...(restriction && { restriction }),
    ...(restriction && valueOf(root, 'line', 'Boolean') === true && { isOnLine: true }),
    ...(record && { record }),
    ...(served && { served }),
    ...(valueOf(root, 'derived', 'Boolean') === true && { isDerived: true }),
  };
}

/** The part of a description that is stored beside an imported resource. */
export const originFrom = ({ restriction, ...description }: EntryDescription): Origin =>
  parseOrigin({ ...description, restricted: String(restricts(restriction)) });
