/**
 * One medication list across all sources, with a line for each drug. Entries are joined only by a shared code, an equal
 * name or an explicit reference, and a line shows every different name and dose among its open entries.
 */
import { at, objectsOf, type JsonObject, type Resource } from '../../resource.ts';
import { fhirDateEndMs, fhirDateStartMs } from '../datatypes/date.ts';
import { valuePhrase } from '../line.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../phrase.ts';
import type { RecordContext } from '../record-context.ts';
import {
  contentPhrase,
  DAY_LENGTH,
  dayPhrase,
  distinctPhrases,
  groupByContent,
  joinByKeys,
  omit,
  substanceKeys,
  type Entry,
  type Item,
  type Omission,
  type OmissionReason,
  type SourceNamer,
} from './entry.ts';
import { medicationEntry, type MedicationEntry, type MedicationState } from './medication-state.ts';
import type { MedicationSectionId } from './sections.ts';

interface MedicationList {
  readonly items: readonly (Item & { readonly section: MedicationSectionId })[];
  readonly omitted: readonly Omission[];
}

/** The first of these states that any entry of a drug has decides the drug's section. */
const SECTION_BY_STATE: readonly (readonly [MedicationState, MedicationSectionId])[] = [
  ['taken', 'drugs'],
  ['paused', 'drugs-paused'],
  ['planned', 'drugs-planned'],
  ['lapsed', 'drugs-ended'],
];

const OMITTED_AS: Readonly<Partial<Record<MedicationState, OmissionReason>>> = {
  stopped: 'ended',
  over: 'ended',
  supply: 'supply',
  proposed: 'proposed',
  cancelled: 'not-done',
};

/** States in which a prescription has taken the place of its `priorPrescription`. */
const REPLACING: ReadonlySet<MedicationState> = new Set(['taken', 'paused', 'lapsed', 'stopped', 'over']);

/** The members in which an entry names the prescription that it reports on. */
const BASES = ['basedOn', 'derivedFrom'];

/** The resources that these members of a resource refer to, by reference or by business identifier. */
type LinkReader = (resource: Resource, members: readonly string[]) => Resource[];

function linkReader(entries: readonly Entry[], context: RecordContext): LinkReader {
  const keysOf = (holder: JsonObject): string[] =>
    objectsOf(holder['identifier']).flatMap(({ system, value }) =>
      typeof system === 'string' && typeof value === 'string' ? [`${system}|${value}`] : [],
    );
  const byIdentifier = Map.groupBy(
    entries.flatMap(({ resource }) => keysOf(resource).map((key) => ({ key, resource }))),
    ({ key }) => key,
  );
  return (resource, members) =>
    members
      .flatMap((member) => objectsOf(resource[member]))
      .flatMap(
        (link) =>
          context.resolve(link, resource) ??
          keysOf(link).flatMap((key) => byIdentifier.get(key)?.map((one) => one.resource) ?? []),
      )
      .filter((target) => target !== resource && target.resourceType.startsWith('Medication'));
}

export function buildMedicationList(
  found: readonly Entry[],
  context: RecordContext,
  sourcesOf: SourceNamer,
): MedicationList {
  const linksOf = linkReader(found, context);
  const read = found.map((entry) => medicationEntry(entry, context.nowMs));
  const replaced = new Set(
    read.flatMap(({ resource, state }) =>
      REPLACING.has(state) ? linksOf(resource, ['priorPrescription']) : [],
    ),
  );
  const entries = read
    .map((entry): MedicationEntry =>
      replaced.has(entry.resource) && OMITTED_AS[entry.state] === undefined
        ? { ...entry, state: 'lapsed', remark: keyedPhrase('replaced-prescription') }
        : entry,
    )
    .toSorted((a, b) => (fhirDateStartMs(b.date) ?? 0) - (fhirDateStartMs(a.date) ?? 0));
  const drugs = joinByKeys(entries, (entry) => [
    ...drugKeys(entry, context),
    entry.resource,
    ...linksOf(entry.resource, BASES),
  ]);
  const items = drugs.flatMap((drug) => drugItem(drug, linksOf, sourcesOf) ?? []);
  const shown = new Set(items.flatMap((item) => item.entries.map(({ resource }) => resource)));
  return {
    items,
    omitted: entries
      .filter(({ resource }) => !shown.has(resource))
      .map((entry) => omit(entry, OMITTED_AS[entry.state] ?? 'earlier')),
  };
}

function drugKeys({ resource, display }: Entry, context: RecordContext): string[] {
  const concept =
    resource['medicationCodeableConcept'] ??
    at(resource, 'medication', 'concept') ??
    context.resolve(resource['medicationReference'], resource)?.['code'];
  return substanceKeys(concept, display.statement);
}

/** False if either entry has no date, or if their dates overlap. */
const isBefore = (a: MedicationEntry, b: MedicationEntry): boolean =>
  (fhirDateEndMs(a.date ?? '') ?? Infinity) < (fhirDateStartMs(b.date) ?? -Infinity);

/** Whether a stop or a pause may apply to an open entry. It does unless dates or references show otherwise. */
function contradicts(stop: MedicationEntry, open: MedicationEntry, linksOf: LinkReader): boolean {
  if (linksOf(stop.resource, BASES).includes(open.resource)) return true;
  // A change of dose stops the old prescription and writes the new one at the same time.
  const stopsAnother = linksOf(stop.resource, ['priorPrescription']).length > 0;
  return stopsAnother ? isBefore(open, stop) : !isBefore(stop, open);
}

/** The line for one drug, from its entries, newest first; undefined if all of them are closed. */
function drugItem(
  drug: readonly MedicationEntry[],
  linksOf: LinkReader,
  sourcesOf: SourceNamer,
): MedicationList['items'][number] | undefined {
  const having = (...states: MedicationState[]): MedicationEntry[] =>
    states.flatMap((state) => drug.filter((entry) => entry.state === state));
  // A supply request is listed only when nothing else says how the drug is used.
  const [state, section] = SECTION_BY_STATE.find(([one]) => having(one).length > 0) ?? [
    'supply',
    'drugs-planned',
  ];
  const [main] = having(state);
  if (main === undefined || (state === 'supply' && having('stopped', 'over').length > 0)) return undefined;
  const stops = (state === 'paused' ? having('stopped') : having('stopped', 'paused')).filter((stop) =>
    contradicts(stop, main, linksOf),
  );
  const isDisputed = stops.length > 0 && (state === 'taken' || state === 'paused');
  const open = state === 'supply' ? having('supply') : having('taken', 'paused', 'planned');
  // An earlier stop is history, but its reason may still matter: "stopped after a bleed".
  const reasoned = having('stopped').filter(({ resource }) => resource['statusReason'] !== undefined);
  const entries = [...new Set([...open, ...having('lapsed'), ...stops, ...reasoned])];
  const doses = distinctPhrases(having('taken').map(({ display }) => valuePhrase({ ...display, note: '' })));
  const warning = isDisputed ? 'entries-disagree' : doses.length > 1 ? 'doses-differ' : undefined;
  const parts = [...Map.groupBy(entries, (entry) => entry.state).values()]
    .flatMap((same) => groupByContent(same))
    .map((same, i) => entryPhrase(same, i === 0, sourcesOf));
  return {
    resource: main.resource,
    display: main.display,
    section: isDisputed ? 'drugs-disputed' : section,
    entries,
    text: joinPhrases([...parts, warning === undefined ? '' : keyedPhrase(warning)], '; '),
  };
}

/** Entries that say the same, with the newest one's date and all their sources. */
function entryPhrase(
  same: readonly [MedicationEntry, ...MedicationEntry[]],
  isFirst: boolean,
  sourcesOf: SourceNamer,
): Phrase {
  const [entry] = same;
  const { display, written, remark, state } = entry;
  const day = dayPhrase(entry);
  const writtenDay = written?.slice(0, DAY_LENGTH);
  const isNews = writtenDay !== undefined && writtenDay !== display.time?.start?.slice(0, DAY_LENGTH);
  const when = joinPhrases([day, isNews ? keyedPhrase('recorded', { date: { date: writtenDay } }) : '']);
  const text = joinPhrases([
    contentPhrase(display),
    isEmptyPhrase(when) ? keyedPhrase('no-date') : when,
    remark,
    sourcesOf(same),
  ]);
  if (isFirst) return text;
  return keyedPhrase(state === 'lapsed' ? 'probably-ended-entry' : 'another-entry', { entry: text });
}
