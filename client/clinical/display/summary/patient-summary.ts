import { categoryOf, isLabResult } from '../../category.ts';
import { notSaidIn } from '../../datatypes/repetition.ts';
import { resultsOf } from '../../meaning/specimen.ts';
import type { ResourceDisplay } from '../types.ts';
import { resourceTypeOf, type JsonObject, type Resource } from '../../resource.ts';
import type { DisplayMessages } from '../../wording/english.ts';
import { isDocument } from './document-sections.ts';
import type { Entry } from './entry.ts';
import { isListable } from './key-findings.ts';
import {
  attributedLinePhrase,
  buildKeyInformation,
  isUnread,
  sectionLines,
  type KeyInformationGroup,
  type KeyInformationLine,
} from './key-information.ts';
import { storedResourceOf } from '../../meaning/contained-results.ts';
import {
  keyInformationSectionFor,
  MEDICATION_SECTIONS,
  type KeyInformationSectionId,
} from '../../meaning/sections.ts';
import { renderDisplayLine } from '../line.ts';
import {
  isEmptyPhrase,
  joinPhrases,
  keyedPhrase,
  renderPhrase,
  renderPhraseInline,
  type Phrase,
} from '../../wording/phrase.ts';
import { newestResults } from '../measurements/summary-results.ts';
import { isEnteredInError, type RecordContext } from '../../meaning/record-context.ts';

/** A section of an International Patient Summary. */
export interface SummarySection {
  readonly title: string;
  /** LOINC code of the section (International Patient Summary, 2.0); '' for the closing count of what is left out. */
  readonly code: string;
  readonly lines: readonly string[];
  /** Texts quoted from documents, for which there is no resource. Each row has its own line. */
  readonly quotes: readonly string[];
  /** The quotes from sources that are coded as having no entries. */
  readonly notes?: readonly string[];
  /** Counts of what the section leaves out. */
  readonly omitted: readonly string[];
  /** Whether what it leaves out may belong on the list, as an unread or unshared document may. @internal */
  readonly isDoubtful?: boolean;
  readonly resources: readonly Resource[];
  /** Why the section has no resources: an absence was stated, or the record has no information. */
  readonly empty: 'nilknown' | 'unavailable' | null;
}

const SECTIONS: readonly (readonly [title: string, code: string, of: readonly KeyInformationSectionId[]])[] =
  [
    ['Medication summary', '10160-0', MEDICATION_SECTIONS],
    ['Allergies and intolerances', '48765-2', ['allergies']],
    ['Problem list', '11450-4', ['conditions']],
    ['Advance directives', '42348-3', ['directives']],
    ['Alerts', '104605-1', ['alerts']],
    ['Medical devices', '46264-8', ['devices']],
    ['Pregnancy', '10162-6', ['pregnancy']],
    ['Immunizations', '11369-6', ['immunizations']],
    ['History of procedures', '47519-4', ['procedures']],
    ['Family history', '10157-6', ['family']],
    ['Next of kin and contacts', '', ['contacts']],
  ];

const isResult = (resource: Resource): boolean =>
  (resourceTypeOf(resource) === 'DiagnosticReport' && categoryOf(resource) !== 'vital-signs') ||
  (resourceTypeOf(resource) === 'Observation' && isLabResult(resource));
const isVital = (resource: Resource): boolean =>
  resourceTypeOf(resource) === 'Observation' && categoryOf(resource) === 'vital-signs';

/** How many results and vital signs a record has, without older versions and entries made in error. */
export interface FindingCounts {
  readonly results: number;
  readonly vitals: number;
}

export const countFindings = (resources: readonly Resource[]): FindingCounts => ({
  results: resources.filter((one) => isResult(one) && !isEnteredInError(one)).length,
  vitals: resources.filter((one) => isVital(one) && !isEnteredInError(one)).length,
});

/**
 * Builds the sections of an International Patient Summary: the key information, then the newest value of each
 * result and vital sign. The three sections that the IPS requires are included even when empty. The
 * emergency summary has only the results that are key information.
 *
 * @param totals the counts of the whole record, if the context holds only the findings that can be shown
 */
export function patientSummarySections(
  context: RecordContext,
  words: DisplayMessages,
  totals = countFindings(
    context.resources.filter((one) => !context.isSuperseded(one) && isListable(one, context)),
  ),
): SummarySection[] {
  const groups = new Map(buildKeyInformation(context).map((group) => [group.section, group]));
  const held = SECTIONS.flatMap(([title, code, of]) =>
    keySection(
      title,
      code,
      of.flatMap((section) => groups.get(section) ?? []),
      words,
    ),
  );
  const dispute = context.deathDispute ? renderPhraseInline(context.deathDispute, words) : undefined;
  const about = { title: 'About the patient', code: '', quotes: [], omitted: [], resources: [], empty: null };
  const bloodGroups = groups.get('blood-group');
  const known = new Set([...groups.values()].flatMap(shownResources));
  // A revoked directive must not be listed among the results.
  const isListed = (one: Resource): boolean =>
    isResult(one) && keyInformationSectionFor(one) !== 'directives';
  const newest = (isMeant: (one: Resource) => boolean): Entry[] =>
    newestResults(context, (one) => isMeant(one) && isListable(one, context));
  // A result in another section still replaces the older ones of its test.
  const results = newest(isListed).filter(({ resource }) => !known.has(resource));
  const blood = keySection('', '', bloodGroups === undefined ? [] : [bloodGroups], words);
  const vitals = newest(isVital);
  const shown = countFindings([
    ...new Set([
      ...[...held, ...blood]
        .flatMap(({ resources }) => resources)
        .filter((one) => storedResourceOf(one) === one),
      ...[...results, ...vitals].map((one) => one.resource),
    ]),
  ]);
  const rest = groups.get('other');
  return [
    ...(dispute === undefined ? [] : [{ ...about, lines: [dispute] }]),
    ...held,
    ...findingSection('Diagnostic results', '30954-2', results, withoutRepeats(results, context), words, {
      omitted: totals.results - shown.results,
      key: blood[0],
    }),
    ...findingSection(
      'Vital signs',
      '8716-3',
      vitals,
      vitals.map(({ display }) => display),
      words,
      {
        omitted: totals.vitals - shown.vitals,
      },
    ),
    ...keySection('Rest of the record', '', rest === undefined ? [] : [rest], words).map((one) => ({
      ...one,
      empty: null,
    })),
  ];
}

/** The lines of some results. A report that only repeats its one result has none, and gives that result its name. */
function withoutRepeats(entries: readonly Entry[], context: RecordContext): ResourceDisplay[] {
  const displays = new Map<JsonObject, ResourceDisplay>(entries.map((one) => [one.resource, one.display]));
  for (const { resource, display } of entries) {
    const [only] = resultsOf(resource, context);
    const result = only && displays.get(only);
    const isRepeat =
      display.parts.length === 1 &&
      isEmptyPhrase(joinPhrases([display.value, display.note, ...display.labels]));
    if (!only || !result || !isRepeat || resource['presentedForm'] !== undefined) continue;
    const said = joinPhrases([result.statement, ...result.qualifiers]);
    const qualifiers = [...notSaidIn(said, [display.statement, ...display.qualifiers]), ...result.qualifiers];
    displays.set(only, { ...result, qualifiers }).delete(resource);
  }
  return [...displays.values()];
}

/** IPS has no `emptyReason` code for "No known drug allergies", so that statement is kept as an entry. */
const shownResources = ({ items, absence }: KeyInformationGroup): Resource[] => [
  ...items.flatMap(({ entries, cited = [] }) => [...entries, ...cited].map(({ resource }) => resource)),
  ...(absence?.kind === 'partial' ? absence.resources.filter((one) => !isDocument(one)) : []),
];

/**
 * Builds one section from key information groups. Lines keep their group's heading, except in the first
 * group of a section with a title.
 */
function keySection(
  title: string,
  code: string,
  groups: readonly KeyInformationGroup[],
  words: DisplayMessages,
): SummarySection[] {
  if (groups.length === 0) return [];
  const all = groups.flatMap((group, i) => {
    const heading: Phrase = i === 0 && title !== '' ? '' : [keyedPhrase(`section.${group.section}`), ': '];
    // A document's "Latex allergy: None" has no entry that could carry it, so it is stored as a note.
    const isQuoted = group.absence?.kind === 'partial' && group.absence.resources.every(isDocument);
    const lines = sectionLines(group).map((line): KeyInformationLine =>
      isQuoted && line.kind === 'absence' ? { ...line, kind: 'quote', isNote: true } : line,
    );
    return lines.map((line) => ({
      kind: line.kind,
      isNote: line.isNote,
      // A quote already includes its section title.
      text:
        line.kind === 'quote'
          ? renderPhrase(line.text, words)
          : renderPhraseInline([heading, attributedLinePhrase(line)], words),
    }));
  });
  const textsOf = (...kinds: KeyInformationLine['kind'][]): string[] =>
    all.filter(({ kind }) => kinds.includes(kind)).map(({ text }) => text);
  const resources = [...new Set(groups.flatMap(shownResources))];
  const isNoneKnown = groups.every(({ absence }) => absence?.kind === 'none');
  return [
    {
      title,
      code,
      lines: [...textsOf('entry', 'absence'), ...textsOf('confirmation', 'warning')],
      quotes: textsOf('quote'),
      notes: all.filter(({ isNote }) => isNote).map(({ text }) => text),
      omitted: textsOf('omitted'),
      isDoubtful: groups.some(
        ({ omitted, quotes }) =>
          omitted.some((one) => isUnread(one) || one.reason === 'not-shared') ||
          quotes.some(({ kind }) => kind === 'count'),
      ),
      resources: [...resources, ...groups.flatMap(({ confirmation }) => confirmation?.resource ?? [])],
      empty: resources.length > 0 ? null : isNoneKnown ? 'nilknown' : 'unavailable',
    },
  ];
}

/** @param init.key the key information that the section begins with */
function findingSection(
  title: string,
  code: string,
  entries: readonly Entry[],
  lines: readonly ResourceDisplay[],
  words: DisplayMessages,
  { omitted, key }: { readonly omitted: number; readonly key?: SummarySection | undefined },
): SummarySection[] {
  if (entries.length === 0 && omitted <= 0 && key === undefined) return [];
  const resources = [...(key?.resources ?? []), ...entries.map(({ resource }) => resource)];
  const count = keyedPhrase('not-shown', { counts: keyedPhrase('omitted.results', { count: omitted }) });
  return [
    {
      title,
      code,
      lines: [...(key?.lines ?? []), ...lines.map((display) => renderDisplayLine(display, words))],
      quotes: [],
      omitted: omitted > 0 ? [renderPhraseInline(count, words)] : [],
      resources,
      empty: resources.length > 0 ? null : 'unavailable',
    },
  ];
}
