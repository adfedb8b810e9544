/** Describes an entry for every export and for the FHIR server, and puts a description into `meta` or takes it out. */
import { utf8 } from '#crypto';
import { RESTRICTED_LABEL } from '../cda/confidentiality.ts';
import { authorshipOf, readEntryAuthorship } from '../identity/authorship.ts';
import {
  DESCRIPTION_URL,
  descriptionExtension,
  restricts,
  type EntryDescription,
  type Restriction,
} from '../identity/entry-description.ts';
import { originExtension, type ExportNote } from '../identity/entry-origin.ts';
import { claimedAuthorOf, originOf, withOrigin, type Origin } from '../identity/origin.ts';
import { at, isObject, objectsOf, type JsonObject, type Resource } from '../resource.ts';
import { withMember } from '../staff-entry.ts';
import { hasRestrictingLabel, withholdingOf } from '../withholding.ts';

/** The facts of the ledger that one reader's descriptions draw on. */
export interface LedgerFacts {
  /** By hex record id. */
  readonly restrictions: ReadonlyMap<string, Restriction>;
  /** The hex ids of the records on withheld lines. */
  readonly lines?: ReadonlySet<string> | undefined;
  /** The names that the reader may see, by hex account id. Undefined for a study, which gets no claimed name either. */
  readonly names: ReadonlyMap<string, string> | undefined;
}

/** An entry's place in its chart. */
interface EntryPlace {
  readonly category?: string | undefined;
  /** For a patient's correction: the hex id of the clinician's record. */
  readonly corrects?: string | undefined;
  readonly isCorrected?: boolean;
}

/** @param resource a resource with its origin and authorship */
export function describeEntry(
  resource: Resource,
  { restrictions, lines, names }: LedgerFacts,
  { category, corrects, isCorrected }: EntryPlace = {},
): EntryDescription {
  const { local, restricted, record: holder } = originOf(resource);
  const record = authorshipOf(resource)?.record ?? holder;
  const restriction = restrictions.get(record ?? '') ?? (restricted && 'other');
  const isOnLine = lines?.has(record ?? '') === true;
  // A lifted mark matters only if the entry would be withheld again.
  const isSaid =
    restriction !== 'lifted' || isOnLine || withholdingOf(withOrigin(resource, {})) !== undefined;
  const author = authorOf(resource, names);
  const isDerived = category === 'emergency' && objectsOf(resource['entry']).some(readEntryAuthorship);
  return {
    ...(restriction && isSaid && { restriction }),
    ...(restriction && isOnLine && { isOnLine }),
    ...(author && { author }),
    ...(local && { local }),
    ...(corrects && { correctionOf: corrects }),
    ...(isCorrected && record && { corrected: record }),
    ...(isDerived && { isDerived }),
  };
}

/** A device is left out, because its readings name it. */
function authorOf(resource: Resource, names: LedgerFacts['names']): EntryDescription['author'] {
  const claimed = claimedAuthorOf(resource);
  if (claimed) return { ...claimed, name: names && claimed.name, isClaim: true };
  const { kind = 'device', writer = '', timeMs = 0, isImported } = authorshipOf(resource) ?? {};
  if (kind === 'device') return undefined;
  return { kind, name: names?.get(writer), timeMs, ...(isImported && { isImported }) };
}

/** The value of `Bundle.entry.extension`. */
export function entryExtension(note: Origin & ExportNote, description: EntryDescription = {}): JsonObject[] {
  const { restricted: _, ...origin } = note;
  // An import stores this member in the entry's origin, which keeps the entry withheld.
  const restricted = restricts(description.restriction) && ({ restricted: 'true' } as const);
  return [...originExtension({ ...origin, ...restricted }), ...descriptionExtension(description)];
}

/** Tells the label of a description from one that a source set. */
const ADDED = { url: `${DESCRIPTION_URL}:label`, valueBoolean: true };

export const isAddedLabel = (label: JsonObject): boolean => at(label, 'extension', 'url') === ADDED.url;

/** Replaces lists in `meta`. FHIR has no empty lists or objects. */
export function withMetaLists(resource: Resource, lists: Record<string, readonly JsonObject[]>): Resource {
  const { meta, ...rest } = resource;
  const members = Object.entries({ ...(isObject(meta) && meta), ...lists }).filter(
    ([name]) => lists[name]?.length !== 0,
  );
  return members.length === 0 ? rest : { ...resource, meta: Object.fromEntries(members) };
}

export const metaList = ({ meta }: Resource, name: string): JsonObject[] =>
  isObject(meta) ? objectsOf(meta[name]) : [];

/** Adds a description to `meta`, with the label `R` if the entry is withheld and has no label of its own. */
export function withDescription(described: Resource, description: EntryDescription): Resource {
  const resource = withoutDescription(described);
  const added = descriptionExtension(description);
  if (added.length === 0) return resource;
  const needsLabel = restricts(description.restriction) && !hasRestrictingLabel({ meta: resource['meta'] });
  return withMetaLists(resource, {
    extension: [...metaList(resource, 'extension'), ...added],
    ...(needsLabel && {
      security: [...metaList(resource, 'security'), { ...RESTRICTED_LABEL, extension: [ADDED] }],
    }),
  });
}

/** Undoes `withDescription`. Returns the same object if it has no description. */
export function withoutDescription(resource: Resource): Resource {
  const [extension, security] = [metaList(resource, 'extension'), metaList(resource, 'security')];
  const own = {
    extension: extension.filter(({ url }) => url !== DESCRIPTION_URL),
    security: security.filter((label) => !isAddedLabel(label)),
  };
  const isPlain = own.extension.length + own.security.length === extension.length + security.length;
  return isPlain ? resource : withMetaLists(resource, own);
}

const EMPTY_META = ',"meta":{}}';

/** Gives stored bytes the `meta` of `resource`, and keeps the rest. A `meta` that this added can be removed again. */
export function withMetaOf(bytes: Uint8Array, { meta }: Resource): Uint8Array {
  const changed = withMember(bytes, 'meta', meta ?? {});
  if (meta !== undefined) return changed;
  const text = new TextDecoder().decode(changed).trimEnd();
  return text.endsWith(EMPTY_META) ? utf8(`${text.slice(0, -EMPTY_META.length)}}`) : changed;
}
