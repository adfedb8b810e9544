/**
 * The key information of a record: everything that is currently valid, whatever its date. Two rules apply
 * throughout.
 * - A heuristic may add a line or a warning, but never hides, merges or negates an entry.
 * - Every resource that belongs to a section is shown or counted. The only exceptions are older versions and
 *   entries made in error, which are no longer part of the record.
 *
 * A patient's correction of a clinician's entry gets a line below that entry, and does not affect where the
 * entry is listed.
 */
import { DAY_MS } from '#base';
import { authorshipOf } from '../../identity/authorship.ts';
import { extractSectionOf } from '../../fhir/extract.ts';
import { changeOf } from '../../identity/clinical-change.ts';
import { at, textOf, type Resource } from '../../resource.ts';
import {
  authorNamePhrase,
  authorsOf,
  authorsPhrase,
  dayOf,
  otherPatientPhrase,
  refilingPhrase,
  type LineAuthor,
} from '../authorship.ts';
import { confirmationPhrase, findConfirmation, type ListConfirmation } from './confirmation.ts';
import { fhirDateStartMs } from '../../datatypes/date.ts';
import { displayResource } from '../display-resource.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { isEnteredInError, type RecordContext } from '../../meaning/record-context.ts';
import { hasKnownOwnModifiers } from '../../meaning/status.ts';
import { absenceStatement, isCodedUnknown, type AbsenceStatement } from '../../meaning/absence.ts';
import { buildAllergyList } from './allergy-list.ts';
import {
  documentSections,
  documentText,
  hasUnquotedSections,
  isDocument,
  keySectionsOf,
  underTitle,
  type DocumentSection,
} from './document-sections.ts';
import {
  comparable,
  contentPhrase,
  dayPhrase,
  distinctPhrases,
  entryHeadPhrase,
  entryTimeMs,
  newestFirst,
  omissionPhrase,
  omit,
  ownEntries,
  sourceNamer,
  type Entry,
  type Item,
  type Listing,
  type Omission,
} from './entry.ts';
import { bloodGroupsDisagree, buildFindingList } from './finding-list.ts';
import { quotePhrase } from './quoted-lists.ts';
import { withStops, type QuotedStop } from './quoted-stops.ts';
import { asShared } from './shared-lists.ts';
import { buildMedicationList } from './medication-list.ts';
import {
  ALLERGY_NAME,
  isUnclassifiedFinding,
  KEY_INFORMATION_SECTIONS,
  keyInformationSectionFor,
  PREGNANCY_MS,
  MEDICATION_SECTIONS,
  mentionsAllergy,
  type KeyInformationSectionId,
} from '../../meaning/sections.ts';
import { notesPhrase } from '../../datatypes/value.ts';
import { containedKeyResults } from '../../meaning/contained-results.ts';
import { isNarrowTitle } from '../../meaning/section-title.ts';
import { mayBeOtherPatient } from '../../identity/undone-merge.ts';

/** A text that is shown as it was written. */
export interface Quote extends Entry {
  /** The document, its date and the title of the section. */
  readonly source: Phrase;
  /** The part of `source` that names the section. */
  readonly title?: Phrase;
  readonly text: Phrase;
  /** The text without the rows that have their own line; set only if that makes it shorter. */
  readonly rest?: string | undefined;
  /**
   * `note`: the source's codes say that there is no entry. `count`: an earlier summary's omission count,
   * which cannot contradict anything.
   */
  readonly kind: 'text' | 'note' | 'count';
  /** For each row of a medication list, the stop that bears on it. @internal */
  readonly stops?: readonly (QuotedStop | undefined)[];
}

export interface KeyInformationGroup extends Listing {
  readonly section: KeyInformationSectionId;
  /** Newest first. */
  readonly quotes: readonly Quote[];
  /** Shown in a section that has no items or quotes: "none known" with its date, or "no information". */
  readonly absence: {
    readonly text: Phrase;
    /**
     * `none`: the section was stated to be empty. `partial`: only one kind of entry was ruled out, such as
     * food allergies.
     */
    readonly kind: 'none' | 'partial' | 'no-information';
    readonly resources: readonly Resource[];
  } | null;
  /** A warning about the section as a whole, or ''. */
  readonly warning: Phrase;
  /** Warnings about the quoted medicines that the record has stopped. @internal */
  readonly stopLines?: readonly Phrase[];
  /** Set on the current medication section if a clinician has confirmed the list. */
  readonly confirmation?: ListConfirmation | undefined;
}

/** Sections that are always shown, because omitting them would be read as "none". */
const REQUIRED: ReadonlySet<KeyInformationSectionId> = new Set(['allergies', 'conditions', 'drugs']);
/**
 * Sections that every letter repeats (medication and problem lists). In old letters they are counted instead
 * of quoted.
 */
const REPEATED: ReadonlySet<KeyInformationSectionId> = new Set(['drugs-quoted', 'conditions']);
const OLD_DOCUMENTS_MAX = 3;
const SOURCES_TO_OPEN_MAX = 5;
export const RECENT_MS = 366 * DAY_MS;

interface StatedAbsence extends Entry {
  readonly absence: AbsenceStatement;
  readonly timeMs: number | undefined;
  readonly asOf: Phrase;
}

/** The entries, quotes and absence statements collected for one section. */
interface Material {
  readonly entries: Entry[];
  readonly quotes: Quote[];
  readonly absences: StatedAbsence[];
  readonly omitted: Omission[];
}
type Materials = Readonly<Record<KeyInformationSectionId, Material>>;

/** Every section, including the empty ones. */
export function buildGroups(context: RecordContext): KeyInformationGroup[] {
  const corrections = context.resources.filter((one) => context.correctedEntry(one) !== undefined);
  let groups = buildGroupsWithout(new Set(corrections), context);
  if (corrections.length > 0) {
    // A correction of an ended entry, such as "I still take it", is new information and is listed like any
    // other entry.
    const listed = new Set<unknown>(
      openItems(groups).flatMap(({ entries }) => entries.map((one) => one.resource)),
    );
    const beside = corrections.filter((one) => listed.has(context.correctedEntry(one)));
    if (beside.length < corrections.length) groups = buildGroupsWithout(new Set(beside), context);
    groups = groups.map((group) => ({
      ...group,
      items: group.items.map((item) => withCorrections(item, beside, context)),
    }));
  }
  const medication = groups.filter(({ section }) => MEDICATION_SECTIONS.some((one) => one === section));
  const confirmation = findConfirmation(context, {
    open: openItems(medication),
    ended: medication.flatMap(({ section, items }) => (section === 'drugs-ended' ? items : [])),
  });
  return groups.map((group) =>
    confirmation && group.section === 'drugs' ? { ...group, confirmation } : group,
  );
}

const openItems = (groups: readonly KeyInformationGroup[]): Item[] =>
  groups.flatMap(({ section, items }) => (section === 'drugs-ended' ? [] : items));

function withCorrections(item: Item, all: readonly Resource[], context: RecordContext): Item {
  const corrections = all
    .filter((one) => item.entries.some(({ resource }) => resource === context.correctedEntry(one)))
    .map((resource) => ({ resource, display: displayResource(resource, context) }));
  return corrections.length === 0
    ? item
    : { ...item, entries: [...item.entries, ...corrections], corrections };
}

function buildGroupsWithout(left: ReadonlySet<Resource>, context: RecordContext): KeyInformationGroup[] {
  const materials = collect(context, left);
  const sourcesOf = sourceNamer(context);
  const medication = buildMedicationList(materials.drugs.entries, context, sourcesOf);
  const listingOf = (section: KeyInformationSectionId): Listing => {
    const { entries } = materials[section];
    if (section === 'allergies') return buildAllergyList(entries, sourcesOf);
    if (!MEDICATION_SECTIONS.some((one) => one === section))
      return buildFindingList(section, entries, context);
    const items = medication.items.filter((item) => item.section === section);
    return { items, omitted: section === 'drugs' ? medication.omitted : [] };
  };
  return KEY_INFORMATION_SECTIONS.map((section) => {
    const group = groupOf(section, materials[section], listingOf(section), {
      nowMs: context.nowMs,
      medication: section === 'drugs' ? medication.items : [],
      hasLists: section === 'drugs' && materials['drugs-quoted'].quotes.length > 0,
    });
    const history = context.history?.filter((one) => one.section === section) ?? [];
    const stops = section === 'drugs-quoted' && withStops(group.quotes, medication.items, context);
    const counted = { ...group, ...stops, omitted: [...group.omitted, ...history] };
    return context.share ? asShared(counted, context.share) : counted;
  });
}

/** The non-empty sections, plus the three that are always shown. */
export function buildKeyInformation(context: RecordContext): KeyInformationGroup[] {
  const groups = buildGroups(context);
  // Hide sections that have only a count: a heading such as "Pregnancy" would be misleading by itself.
  const isVisible = ({ section, items, quotes, absence, omitted }: KeyInformationGroup): boolean =>
    items.length + quotes.length > 0 ||
    absence !== null ||
    REQUIRED.has(section) ||
    omitted.some((one) => mayBeCurrent(one) || section === 'directives');
  const rest = groups.filter((group) => group.section === 'other' || !isVisible(group));
  const omitted = rest.flatMap((group) => group.omitted);
  return groups.flatMap((group) => {
    if (group.section !== 'other') return isVisible(group) ? [group] : [];
    return omitted.length + group.quotes.length > 0 ? [{ ...group, omitted }] : [];
  });
}

/**
 * The newest documents and entries of a section that it cannot show, although they may belong there. A reader should open
 * them. A checkpoint keeps this many.
 */
export const sourcesToOpen = ({ section, omitted }: KeyInformationGroup, context: RecordContext): Entry[] =>
  (section === 'other'
    ? []
    : [...new Set(omitted.filter(isUnread).flatMap(({ resource }) => resource ?? []))]
  )
    .map((resource) => ({ resource, display: displayResource(resource, context) }))
    .toSorted((a, b) => newestFirst(a, b) || recordOf(a).localeCompare(recordOf(b)))
    .slice(0, SOURCES_TO_OPEN_MAX);

const recordOf = ({ resource }: Entry): string => authorshipOf(resource)?.record ?? '';

export const isUnread = ({ reason }: Omission): boolean =>
  reason === 'unreadable' || reason === 'unread-document';

const mayBeCurrent = ({ reason }: Omission): boolean => reason === 'unreadable' || reason === 'not-shared';

function collect(context: RecordContext, left: ReadonlySet<Resource>): Materials {
  const materials = Object.fromEntries(
    KEY_INFORMATION_SECTIONS.map((section): [string, Material] => [
      section,
      { entries: [], quotes: [], absences: [], omitted: [] },
    ]),
  ) as Materials;
  const unread: Entry[] = [];
  const withoutAllergySection: Entry[] = [];
  const current = context.resources
    .filter((one) => !left.has(one) && !context.isSuperseded(one) && !isEnteredInError(one))
    .flatMap((one) => [one, ...containedKeyResults(one).filter((result) => !isEnteredInError(result))]);
  for (const resource of current) {
    const section = keyInformationSectionFor(resource);
    if (section === undefined && isUnclassifiedFinding(resource))
      materials.conditions.omitted.push({ reason: 'finding', resource });
    if (section === undefined && !isDocument(resource)) continue;
    const entry = { resource, display: displayResource(resource, context) };
    const parts = section === undefined ? documentSections(resource, context) : undefined;
    if (section !== undefined) collectEntry(entry, section, materials);
    else if (parts === undefined) unread.push(entry);
    else collectDocument(entry, parts, materials, context);
    if (
      parts?.every((part) => part.section !== 'allergies') &&
      !keySectionsOf(resource).includes('allergies')
    )
      withoutAllergySection.push(entry);
  }
  const mayNameAllergy = allergyDocumentTest(materials.allergies, context);
  for (const entry of unread) {
    const isOwn = entry.display.about === null;
    const section = isOwn && mayNameAllergy(entry) ? 'allergies' : 'other';
    materials[section].omitted.push(omit(entry, isOwn ? 'unread-document' : 'other-person'));
  }
  for (const entry of withoutAllergySection.filter(isOwnLetter).filter(mayNameAllergy))
    materials.allergies.omitted.push(omit(entry, 'unread-document'));
  return materials;
}

const isOwnLetter = ({ resource, display }: Entry): boolean =>
  display.about === null && resource.resourceType !== 'List' && extractSectionOf(resource) === undefined;

/**
 * Whether a document that is not quoted could change the allergy list. Warning about every document would put
 * a warning on every banner, and readers would ignore it.
 */
function allergyDocumentTest(
  { entries, quotes, absences }: Material,
  context: RecordContext,
): (document: Entry) => boolean {
  const isOwn = ({ resource }: Entry): boolean => !mayBeOtherPatient(resource);
  const listed = entries.filter(({ display }) => display.standing === 'current');
  const knownMs = [
    ...[...listed, ...quotes.filter(({ kind }) => kind === 'text')].filter(isOwn).map(entryTimeMs),
    ...absences.filter(({ absence }) => absence.kind === 'none').map(({ timeMs }) => timeMs),
  ].reduce<number>((newest, ms) => Math.max(newest, ms ?? -Infinity), -Infinity);
  const hasListed = listed.some(isOwn);
  return (document) => {
    const isNewer = (entryTimeMs(document) ?? Infinity) > knownMs;
    if (!isNewer && hasListed) return false;
    const text = documentText(document.resource, context);
    return text === undefined ? isNewer : ALLERGY_NAME.test(text);
  };
}

/**
 * A document's medication list has its own title and statuses, so it must not appear under "Current
 * medication".
 */
const quotesFor = (section: KeyInformationSectionId, materials: Materials): Quote[] =>
  materials[section === 'drugs' ? 'drugs-quoted' : section].quotes;

function collectEntry(entry: Entry, own: KeyInformationSectionId, materials: Materials): void {
  const { resource, display } = entry;
  const absence = absenceStatement(resource);
  const isAllergyToo = own !== 'directives' && mentionsAllergy(resource);
  const sections = absence ? [absence.section] : isAllergyToo ? [own, 'allergies' as const] : [own];
  // If only the dosage is unreadable, the patient is still known to take the drug, so it is listed with a
  // warning.
  const isReadable = own === 'drugs' ? hasKnownOwnModifiers(resource) : display.isSafe;
  const note = notesPhrase(resource['note']);
  for (const section of sections) {
    const { entries, quotes, absences, omitted } = materials[section];
    if (display.about !== null) omitted.push(omit(entry, 'other-person'));
    else if (!isReadable) omitted.push(omit(entry, 'unreadable'));
    else if (resource.resourceType === 'MedicationDispense') omitted.push(omit(entry, 'dispensed'));
    else if (absence === undefined && isCodedUnknown(resource))
      quotesFor(section, materials).push({
        ...entry,
        source: otherPatientPhrase(resource),
        text: keyedPhrase('quoted', { text: joinPhrases([display.statement, note], '; ') }),
        kind: 'note',
      });
    else if (absence === undefined) entries.push(section === own ? entry : withPlace(entry));
    else if (mayBeOtherPatient(resource) && isEmptyPhrase(note)) omitted.push(omit(entry, 'absence'));
    else if (isEmptyPhrase(note)) absences.push(statedAbsence(entry, absence));
    // The note may qualify the "none", so both are quoted as written.
    else
      quotes.push({
        ...entry,
        source: otherPatientPhrase(resource),
        text: [absence.text, '; ', note],
        kind: 'text',
      });
  }
}

/**
 * Labels an entry from another section, so that "Allergic rhinitis" is not mistaken for an allergy list
 * entry.
 */
const withPlace = ({ resource, display }: Entry): Entry => ({
  resource,
  display:
    resource.resourceType === 'Condition'
      ? { ...display, qualifiers: [...display.qualifiers, keyedPhrase('from-problem-list')] }
      : display,
});

function collectDocument(
  entry: Entry,
  sections: readonly DocumentSection[],
  materials: Materials,
  context: RecordContext,
): void {
  const { resource, display } = entry;
  if (display.about === null && hasUnquotedSections(resource, context))
    materials.other.omitted.push(omit(entry, 'other-sections'));
  const ageMs = context.nowMs - (entryTimeMs(entry) ?? context.nowMs);
  for (const part of sections) {
    const { quotes, absences, omitted } = materials[part.section];
    const titles = [part.title ?? '', 'isFromCodes' in part ? keyedPhrase('from-codes') : ''];
    const source = joinPhrases(
      distinctPhrases([display.statement, refilingPhrase(resource), dayPhrase(entry), ...titles]),
    );
    const title = joinPhrases(titles);
    if (display.about !== null || part.kind === 'other-person') omitted.push(omit(entry, 'other-person'));
    else if (!display.isSafe || part.kind === 'unreadable') omitted.push(omit(entry, 'unreadable'));
    else if (display.standing === 'ended' || (part.section === 'pregnancy' && ageMs >= PREGNANCY_MS))
      omitted.push(omit(entry, 'earlier'));
    else if (part.kind === 'not-shared') omitted.push(omit(entry, part.kind));
    else if (part.kind === 'absence' && mayBeOtherPatient(resource)) omitted.push(omit(entry, 'absence'));
    else if (part.kind === 'absence') absences.push(statedAbsence(entry, part.absence, part.asOf));
    else if (part.kind !== 'listed') {
      const { kind, text, rest } = part;
      (kind === 'count' ? quotes : quotesFor(part.section, materials)).push({
        ...entry,
        source,
        title,
        kind,
        text,
        rest,
      });
    } else if (!isEnteredInError(part.resource)) {
      const inner = { resource: part.resource, display: displayResource(part.resource, context) };
      const absence = absenceStatement(inner.resource);
      const isAbsence = absence?.section === part.section;
      if (inner.display.about !== null) omitted.push(omit(entry, 'other-person'));
      else if (absence && isAbsence && isEmptyPhrase(notesPhrase(inner.resource['note']))) {
        if (mayBeOtherPatient(resource)) omitted.push(omit(entry, 'absence'));
        else absences.push(statedAbsence(entry, underTitle(absence, part.title).absence));
      } else if (!isAbsence && inner.display.standing !== 'current' && part.section !== 'drugs')
        omitted.push(omit(inner));
      else
        quotesFor(part.section, materials).push({
          ...entry,
          source,
          title,
          kind: 'text',
          text: joinPhrases([contentPhrase(inner.display), part.flag ? `(${part.flag})` : ''], ' '),
        });
    }
  }
}

const STATED_AT = [
  'recordedDate',
  'dateAsserted',
  'authoredOn',
  'effectiveDateTime',
  'date',
  'onsetDateTime',
];

function statedAbsence(entry: Entry, absence: AbsenceStatement, asOf?: Phrase): StatedAbsence {
  const { resource, display } = entry;
  const date = [
    ...STATED_AT.map((member) => resource[member]),
    at(resource, 'effectivePeriod', 'start'),
    display.time?.start,
  ]
    .map(textOf)
    .find((one) => one !== undefined);
  const day = date === undefined ? '' : dayOf(date);
  return { ...entry, absence, timeMs: fhirDateStartMs(date), asOf: asOf ?? day };
}

/** The distinct quotes, newest first, excluding the lists in old letters. */
function shownQuotes(section: KeyInformationSectionId, all: readonly Quote[], nowMs: number): Quote[] {
  // A letter that may be another patient's never displaces one of her own.
  const sorted = all.toSorted(
    (a, b) =>
      Number(mayBeOtherPatient(a.resource)) - Number(mayBeOtherPatient(b.resource)) || newestFirst(a, b),
  );
  // "Yes" under "Latex allergy" does not repeat "Yes" under "Penicillin allergy".
  const same = Map.groupBy(sorted, ({ text, title = '' }) =>
    comparable(
      !REPEATED.has(section) && isNarrowTitle(comparable(title), section) ? [title, ': ', text] : text,
    ),
  );
  // One document may list a drug both on admission and on discharge.
  const quotes = [...same.values()].flatMap((group) => [
    ...new Map(
      group
        .filter(({ resource }) => resource === group[0]?.resource)
        .map((one) => [comparable(one.source), one]),
    ).values(),
  ]);
  const newest = [...new Set(quotes.map(({ resource }) => resource))].slice(0, OLD_DOCUMENTS_MAX);
  return quotes
    .filter(
      (quote) =>
        !REPEATED.has(section) ||
        quote.kind === 'count' ||
        newest.includes(quote.resource) ||
        nowMs - (entryTimeMs(quote) ?? nowMs) < RECENT_MS,
    )
    .toSorted(newestFirst);
}

interface Surroundings {
  readonly nowMs: number;
  /** For the section of current medication: the whole list, and whether documents hold lists of their own. */
  readonly medication: readonly (Item & { readonly section: KeyInformationSectionId })[];
  readonly hasLists: boolean;
}

function groupOf(
  section: KeyInformationSectionId,
  material: Material,
  { items, omitted: unlisted }: Listing,
  { nowMs, medication, hasLists }: Surroundings,
): KeyInformationGroup {
  const quotes = shownQuotes(section, material.quotes, nowMs);
  const quoted = new Set(quotes.map(({ resource }) => resource));
  const unquoted = [...new Set(material.quotes.map(({ resource }) => resource))].filter(
    (one) => !quoted.has(one),
  );
  const hasContent = items.length > 0 || quotes.some(({ kind }) => kind !== 'count');
  const isDoubtful = hasContent || material.omitted.some(mayBeCurrent);
  const dispensedMs = material.omitted
    .filter(({ reason }) => reason === 'dispensed')
    .map(({ resource }) => fhirDateStartMs(textOf(resource?.['whenHandedOver'])) ?? Infinity);
  const stands = ({ timeMs }: StatedAbsence): boolean =>
    !isDoubtful &&
    !hasLists &&
    dispensedMs.every((ms) => ms < (timeMs ?? 0)) &&
    medication.every((item) => item.section === 'drugs-ended');
  const standing = material.absences.filter(stands);
  const isBlank = !isDoubtful && (standing.length > 0 || REQUIRED.has(section));
  const isListed =
    section === 'drugs' &&
    (hasContent || hasLists || medication.some((item) => item.section !== 'drugs-ended'));
  const hasHistory = section === 'drugs' && unlisted.length + dispensedMs.length > 0;
  const silence = hasLists
    ? 'see-documents'
    : medication.length > 0
      ? 'no-further-information'
      : hasHistory
        ? 'no-current-use'
        : 'no-information';
  return {
    section,
    items,
    quotes,
    absence: isBlank ? absenceOf(standing, keyedPhrase(silence)) : null,
    omitted: [
      ...material.omitted,
      ...unlisted,
      ...unquoted.map((resource) => ({ reason: 'more-documents' as const, resource })),
      ...material.absences.filter((one) => !stands(one)).map((one) => omit(one, 'absence')),
    ],
    warning:
      section === 'blood-group' && bloodGroupsDisagree(items)
        ? keyedPhrase('blood-groups-disagree')
        : isListed
          ? keyedPhrase('interactions-unchecked')
          : '',
  };
}

/**
 * Picks the strongest absence statement: "no known allergies", then "no known food allergies", then "no
 * information".
 */
function absenceOf(stated: readonly StatedAbsence[], silence: Phrase): KeyInformationGroup['absence'] {
  const denials = stated
    .filter(({ absence }) => absence.kind === 'none')
    .toSorted((a, b) => (b.timeMs ?? 0) - (a.timeMs ?? 0));
  const whole = denials.find(({ absence }) => absence.isWhole);
  const dated = (text: Phrase, { asOf }: StatedAbsence): Phrase =>
    isEmptyPhrase(asOf)
      ? keyedPhrase('stated-undated', { text })
      : keyedPhrase('stated-on', { text, date: asOf });
  const text =
    whole !== undefined
      ? dated(keyedPhrase('none-known'), whole)
      : denials.length > 0
        ? joinPhrases(distinctPhrases(denials.map((one) => dated(one.absence.text, one))), '; ')
        : silence;
  const kind = whole !== undefined ? 'none' : denials.length > 0 ? 'partial' : 'no-information';
  return { text, kind, resources: stated.map(({ resource }) => resource) };
}

/** One line of a section, as plain data. */
export interface KeyInformationLine {
  /** `entry` and `quote` are content; the others are about the section as a whole. */
  readonly kind: 'entry' | 'quote' | 'absence' | 'warning' | 'omitted' | 'confirmation';
  readonly text: Phrase;
  /** The name of an entry, with its qualifiers. `text` usually begins with it. */
  readonly head?: Phrase;
  /** Set on a quote from a section that is coded as having no entries. */
  readonly isNote?: boolean;
  /** The resource to open for details. */
  readonly resource?: Resource;
  /** The authors according to the ledger. `text` does not include them; see `attributionPhrase`. */
  readonly authors?: readonly LineAuthor[];
  /** Set on the patient's or a guardian's correction of the entry above it. */
  readonly isCorrection?: boolean;
}

/** Attributes a line, e.g. `stated by a doctor`. Returns '' for a line without authors. */
export const attributionPhrase = ({
  kind,
  authors = [],
}: Pick<KeyInformationLine, 'kind' | 'authors'>): Phrase =>
  kind === 'confirmation' && authors[0]
    ? keyedPhrase('confirmed-by', { who: authorNamePhrase(authors[0]) })
    : authorsPhrase(authors);

/** A line with its authors, for views that are plain text. */
export function attributedLinePhrase(line: KeyInformationLine): Phrase {
  const attribution = attributionPhrase(line);
  return isEmptyPhrase(attribution) ? line.text : [line.text, ' [', attribution, ']'];
}

/**
 * Formats a correction as a line. It shares the date of the entry above it, unless it gives a medicine's stop
 * date.
 */
export function correctionLinePhrase(entry: Entry): Phrase {
  const change = changeOf(entry.resource);
  const when =
    change?.action === 'stop' ? keyedPhrase('until', { end: dayOf(change.date) }) : dayPhrase(entry);
  return joinPhrases([contentPhrase(entry.display), when]);
}

function attributed(entries: Parameters<typeof authorsOf>[0]): Pick<KeyInformationLine, 'authors'> {
  const authors = authorsOf(entries);
  return authors.length === 0 ? {} : { authors };
}

/** Whoever stores a letter or its extract has not stated what it says. */
function quoteAuthors(quote: Quote): Pick<KeyInformationLine, 'authors'> {
  const { resource } = quote;
  const isLetter = resource.resourceType === 'DocumentReference' || extractSectionOf(resource) !== undefined;
  const authors = authorsOf([quote]).map((one) => ({ ...one, isImported: one.isImported || isLetter }));
  return authors.length === 0 ? {} : { authors };
}

function itemLines(item: Item): KeyInformationLine[] {
  const lineOf = (
    { resource, display }: Entry,
    text: Phrase,
    entries: readonly Entry[],
  ): KeyInformationLine => ({
    kind: 'entry',
    text,
    head: entryHeadPhrase(display),
    resource,
    ...attributed(entries),
  });
  return [
    lineOf(item, item.text, ownEntries(item)),
    ...(item.corrections ?? []).map((one) => ({
      ...lineOf(one, correctionLinePhrase(one), [one]),
      isCorrection: true,
    })),
  ];
}

/** An entry's name and day, as the text of a link. */
export const linkPhrase = (entry: Entry): Phrase =>
  joinPhrases([entryHeadPhrase(entry.display), dayPhrase(entry)]);

/** The lines of one section; at least one. */
export function sectionLines(group: KeyInformationGroup): KeyInformationLine[] {
  const { items, quotes, absence, warning, omitted, confirmation, stopLines = [] } = group;
  const quoteLines = (isCount: boolean): KeyInformationLine[] =>
    quotes
      .filter((quote) => (quote.kind === 'count') === isCount)
      .map((quote) => ({
        kind: isCount ? 'omitted' : 'quote',
        text: quotePhrase(quote),
        ...(quote.kind === 'note' && { isNote: true }),
        resource: quote.resource,
        ...(!isCount && quoteAuthors(quote)),
      }));
  const lines: KeyInformationLine[] = [
    ...items.flatMap(itemLines),
    ...quoteLines(false),
    { kind: 'absence', text: absence?.text ?? '' },
    { kind: 'omitted', text: omissionPhrase(omitted) },
    ...quoteLines(true),
    ...(confirmation
      ? [
          {
            kind: 'confirmation' as const,
            text: confirmationPhrase(confirmation),
            ...attributed([confirmation]),
          },
        ]
      : []),
    ...[...stopLines, warning].map((text) => ({ kind: 'warning' as const, text })),
  ];
  return lines.filter(({ text }) => !isEmptyPhrase(text));
}
