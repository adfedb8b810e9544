/**
 * One medication list across all sources, with a line for each drug name. The entries' statuses determine the
 * heading, and a line shows every distinct dose among its open entries. Stopped drugs are listed under their
 * own names, so a stop is shown even if it cannot be matched to another entry.
 */
import { DAY_MS } from '#base';
import { yieldsTo } from '../../identity/authorship.ts';
import { at, objectsOf, type JsonObject, type Resource } from '../../resource.ts';
import { dayOn, type Clock } from '../../datatypes/clock.ts';
import { fhirDateEndMs, fhirDateStartMs } from '../../datatypes/date.ts';
import { isSaidIn } from '../../datatypes/repetition.ts';
import { performerOf } from '../performer.ts';
import { authorsOf, dayOf } from '../authorship.ts';
import { valuePhrase } from '../line.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { statusReasonPhrase } from '../resources/rule.ts';
import {
  codeKeys,
  comparable,
  contentPhrase,
  dayPhrase,
  distinctPhrases,
  groupByContent,
  groupByName,
  omit,
  partAuthorsPhrase,
  type Entry,
  type Item,
  type Omission,
  type SourceNamer,
} from './entry.ts';
import { substancesIn } from '../../meaning/same-drug.ts';
import { briefNotePhrase } from './medicine-line.ts';
import {
  medicationEntry,
  statedPeriod,
  type MedicationEntry,
  type MedicationState,
} from './medication-state.ts';
import type { MedicationSectionId, OmissionReason } from '../../meaning/sections.ts';
import { isForeignTo, mayBeOtherPatient } from '../../identity/undone-merge.ts';

interface MedicationList {
  readonly items: readonly (Item & { readonly section: MedicationSectionId })[];
  readonly omitted: readonly Omission[];
}

/**
 * Maps states to sections, in order of precedence. A drug is listed under the first state that any of its
 * entries has.
 */
const SECTION_BY_STATE: readonly (readonly [MedicationState, MedicationSectionId])[] = [
  ['taken', 'drugs'],
  ['paused', 'drugs-paused'],
  ['planned', 'drugs-planned'],
];

/** How long a stopped drug stays listed after its start date, if it has no stop date. */
const UNDATED_STOP_MS = 5 * 366 * DAY_MS;
/** How long an entry is listed after it was closed without a reason. */
const RECENT_MS: Readonly<Partial<Record<MedicationState, number>>> = {
  stopped: 366 * DAY_MS,
  over: 92 * DAY_MS,
};

const OMITTED_AS: Readonly<Partial<Record<MedicationState, OmissionReason>>> = {
  stopped: 'ended',
  over: 'ended',
  supply: 'supply',
  proposed: 'proposed',
  cancelled: 'not-done',
};

/** States in which a prescription has replaced its `priorPrescription`. */
const REPLACING: ReadonlySet<MedicationState> = new Set(['taken', 'paused', 'stopped', 'over']);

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
  const read = found.map((entry) => medicationEntry(entry, context));
  const replaced = new Set(
    read.flatMap(({ resource, state }) =>
      REPLACING.has(state)
        ? linksOf(resource, ['priorPrescription']).filter(
            (prior) => !yieldsTo(resource, prior) && !isForeignTo(resource, prior),
          )
        : [],
    ),
  );
  const entries = read
    .map((entry): MedicationEntry =>
      replaced.has(entry.resource) && OMITTED_AS[entry.state] === undefined
        ? { ...entry, remark: keyedPhrase('replaced-prescription') }
        : entry,
    )
    .toSorted((a, b) => (fhirDateStartMs(b.decided) ?? 0) - (fhirDateStartMs(a.decided) ?? 0));
  const drugs = groupByName(entries, (entry) => conceptOf(entry, context));
  const reader = {
    context,
    linksOf,
    sourcesOf,
    replaced,
    entries,
    aliasesOf: aliasFinder(entries.filter(({ resource }) => !replaced.has(resource))),
  };
  const remarked = new Set(
    entries
      .filter(({ state, remark }) => state === 'taken' && !isEmptyPhrase(remark))
      .map(({ resource }) => resource),
  );
  const items = drugs
    .flatMap((drug) => openItem(drug, reader) ?? closedItem(drug, reader) ?? [])
    .toSorted((a, b) => Number(remarked.has(a.resource)) - Number(remarked.has(b.resource)));
  const shown = new Set(items.flatMap((item) => item.entries.map(({ resource }) => resource)));
  return {
    items,
    omitted: entries
      .filter(({ resource }) => !shown.has(resource))
      .map((entry) => omit(entry, OMITTED_AS[entry.state] ?? 'earlier')),
  };
}

interface ListReader {
  readonly context: RecordContext;
  readonly linksOf: LinkReader;
  readonly sourcesOf: SourceNamer;
  readonly replaced: ReadonlySet<Resource>;
  /** The whole list. */
  readonly entries: readonly MedicationEntry[];
  readonly aliasesOf: (entry: MedicationEntry) => Entry[];
}

/** Finds the open entries that have an entry's substance under another name, such as Coumadin beside warfarin. */
function aliasFinder(entries: readonly MedicationEntry[]): ListReader['aliasesOf'] {
  const open = new Map(
    entries
      .filter(({ state }) => OMITTED_AS[state] === undefined)
      .map((entry) => [entry, substancesIn(comparable(entry.display.statement))]),
  );
  return (entry) =>
    [...(open.get(entry) ?? [])].flatMap(([substance, names]) =>
      [...open].flatMap(([other, its]) =>
        its.get(substance)?.every((name) => !names.includes(name)) ? other : [],
      ),
    );
}

const conceptOf = ({ resource }: Entry, context: RecordContext): unknown =>
  resource['medicationCodeableConcept'] ??
  at(resource, 'medication', 'concept') ??
  context.resolve(resource['medicationReference'], resource)?.['code'];

/**
 * Whether entry `a` is certainly earlier than entry `b`. False if either has no date, or if their dates
 * overlap.
 */
const isBefore = (a: MedicationEntry, b: Pick<MedicationEntry, 'decided'>): boolean =>
  (fhirDateEndMs(a.decided ?? '') ?? Infinity) < (fhirDateStartMs(b.decided) ?? -Infinity);

/** Whether a stop says when the use began, but not when it ended. */
const hasOnlyStart = ({ resource, written, endedOn }: MedicationEntry): boolean =>
  at(resource, 'effectivePeriod', 'start') !== undefined &&
  (written ?? endedOn ?? at(resource, 'effectivePeriod', 'end')) === undefined;

/**
 * Whether a stop or a pause may apply to an open entry. It is assumed to apply unless dates or references
 * show otherwise.
 */
function contradicts(stop: MedicationEntry, open: MedicationEntry, linksOf: LinkReader): boolean {
  if (isForeignTo(stop.resource, open.resource)) return false;
  if (linksOf(stop.resource, BASES).includes(open.resource)) return true;
  const isRenewal = linksOf(open.resource, ['priorPrescription']).includes(stop.resource);
  if (!isRenewal && isBefore(open, { decided: stop.endedOn })) return true;
  if (hasOnlyStart(stop) && open.resource.resourceType === 'MedicationStatement') {
    const { start } = statedPeriod(open.resource);
    if (start ? !isBefore(stop, { decided: start }) : isBefore(open, { decided: stop.closed })) return true;
  }
  // A change of dose or a renewal closes the old prescription and writes the new one at the same time.
  const stopsAnother = linksOf(stop.resource, ['priorPrescription', 'basedOn']).length > 0;
  return stopsAnother ? isBefore(open, stop) : !isBefore(stop, open);
}

/**
 * Whether two entries may be the same drug: one name contains the other (as "Warfarin 5 mg tablet" contains
 * "Warfarin"), or the stop refers to the open entry.
 */
const mayBeSameDrug = (stop: Entry, open: Entry, linksOf: LinkReader): boolean =>
  linksOf(stop.resource, BASES).includes(open.resource) ||
  isSaidIn(open.display.statement, stop.display.statement) ||
  isSaidIn(stop.display.statement, open.display.statement);

const hasReason = ({ resource }: Entry): boolean =>
  resource['statusReasonReference'] !== undefined || !isEmptyPhrase(statusReasonPhrase(resource, 'en'));

/** Whether a closed entry is recent enough to be listed. An entry without a date counts as recent. */
function isRecent({ state, closed, isEndDated }: MedicationEntry, nowMs: number): boolean {
  const windowMs = state === 'stopped' && !isEndDated ? UNDATED_STOP_MS : RECENT_MS[state];
  return nowMs - (fhirDateEndMs(closed ?? '') ?? nowMs) < (windowMs ?? -Infinity);
}

/** Whether a prescription ended too long ago to be listed and does not affect any other prescription. */
export function isFinishedCourse(entry: Entry, clock: Clock): boolean {
  const read = medicationEntry(entry, clock);
  return (
    read.state === 'over' && !isRecent(read, clock.nowMs) && entry.resource['priorPrescription'] === undefined
  );
}

/**
 * Maps each stop that a newer one repeats to the newest such stop. Whatever entries are added later, the list shows a
 * repeat only together with that newest stop, and in the same words.
 */
export function findRepeatedStops(
  entries: readonly Entry[],
  context: RecordContext,
): Map<Resource, Resource> {
  const endMs = (date = ''): number => fhirDateEndMs(date) ?? Number.NaN;
  const stops = entries
    .map((entry) => medicationEntry(entry, context))
    .filter((entry) => entry.state === 'stopped' && !hasReason(entry) && !Number.isNaN(endMs(entry.decided)))
    .filter(({ resource }) => [...BASES, 'priorPrescription'].every((member) => !(member in resource)))
    .toSorted((a, b) => endMs(b.decided) - endMs(a.decided));
  const kinds = Map.groupBy(stops, (entry) =>
    JSON.stringify([
      contentPhrase(entry.display),
      conceptOf(entry, context),
      entry.isEndDated,
      hasOnlyStart(entry),
      entry.endedOn === undefined,
      context.sourceOf(entry.resource),
      performerOf(entry.resource, context),
      authorsOf([entry]),
    ]),
  );
  const repeats = new Map<Resource, Resource>();
  for (const [newest, ...older] of kinds.values())
    for (const { resource, closed } of older)
      if (newest && endMs(closed) <= endMs(newest.closed)) repeats.set(resource, newest.resource);
  return repeats;
}

/** Whether an entry of the medication list can still be stopped, or have its dose changed. */
export const isOpenMedication = (entry: Entry, clock: Clock): boolean =>
  ['taken', 'paused', 'planned', 'supply', 'proposed'].includes(medicationEntry(entry, clock).state);

/** The open entries on which the list shows this stop or pause. */
export function findStopped(entry: Entry, others: readonly Entry[], context: RecordContext): Entry[] {
  const [stop, linksOf] = [medicationEntry(entry, context), linkReader(others, context)];
  if (stop.state !== 'stopped' && stop.state !== 'paused') return [];
  return others
    .map((one) => medicationEntry(one, context))
    .filter((open) => bearsOn(stop, open, { context, linksOf }));
}

function bearsOn(
  stop: MedicationEntry,
  open: MedicationEntry,
  { context, linksOf }: Pick<ListReader, 'context' | 'linksOf'>,
): boolean {
  if (OMITTED_AS[open.state] !== undefined || !contradicts(stop, open, linksOf)) return false;
  const codes = codeKeys(conceptOf(stop, context));
  return (
    codeKeys(conceptOf(open, context)).some((code) => codes.includes(code)) ||
    mayBeSameDrug(stop, open, linksOf)
  );
}

/**
 * Whether a medicine was stopped, paused or ended under this name or a longer or shorter one, and not started again.
 * @param entries the current versions of all medicines
 * @param open the open entries that have exactly this name
 */
export function isStoppedByName(
  name: string,
  entries: readonly Entry[],
  open: readonly Resource[],
  context: RecordContext,
): boolean {
  const linksOf = linkReader(entries, context);
  const read = entries.map((entry) => medicationEntry(entry, context));
  const own = read.filter(({ resource }) => open.includes(resource));
  return read
    .filter(
      ({ resource, display: { statement } }) =>
        !mayBeOtherPatient(resource) &&
        !isEmptyPhrase(statement) &&
        (isSaidIn(statement, name) || isSaidIn(name, statement)),
    )
    .some((entry) =>
      entry.state === 'stopped'
        ? own.every((one) => contradicts(entry, one, linksOf))
        : own.length === 0 &&
          ['paused', 'over', 'cancelled'].includes(entry.state) &&
          !isFinishedCourse(entry, context),
    );
}

type DrugItem = MedicationList['items'][number];

/** The line for one name, from its entries, newest first; undefined if all of them are closed. */
function openItem(drug: readonly MedicationEntry[], reader: ListReader): DrugItem | undefined {
  const { linksOf, replaced } = reader;
  const rankOf = ({ resource }: Entry): number =>
    2 * Number(mayBeOtherPatient(resource)) + Number(replaced.has(resource));
  const having = (...states: MedicationState[]): MedicationEntry[] =>
    states
      .flatMap((state) => drug.filter((entry) => entry.state === state))
      .toSorted((a, b) => rankOf(a) - rankOf(b));
  // A supply request is listed only if no other entry describes how the drug is used.
  const [state, section] = SECTION_BY_STATE.find(([one]) => having(one).length > 0) ?? [
    'supply',
    'drugs-planned',
  ];
  const [main] = having(state);
  if (main === undefined) return undefined;
  const isForeign = ({ resource }: Entry): boolean => isForeignTo(resource, main.resource);
  if (state === 'supply' && !having('stopped', 'over').every(isForeign)) return undefined;
  const stops = (state === 'paused' ? having('stopped') : having('stopped', 'paused')).filter((stop) =>
    contradicts(stop, main, linksOf),
  );
  const isDisputed = stops.length > 0 && (state === 'taken' || state === 'paused');
  const open = state === 'supply' ? having('supply') : having('taken', 'paused', 'planned');
  const namesOpenEntry = (stop: Entry): boolean =>
    linksOf(stop.resource, BASES).some((basis) => open.some(({ resource }) => resource === basis));
  // An earlier stop is history, but its reason may still matter: "stopped after a bleed".
  const entries = [
    ...new Set([
      main,
      ...open,
      ...stops,
      ...having('stopped').filter((stop) => hasReason(stop) || isForeign(stop) || namesOpenEntry(stop)),
    ]),
  ];
  const doses = having('taken')
    .filter(({ resource }) => !replaced.has(resource))
    .map(({ display }) => valuePhrase({ ...display, note: '' }));
  const warning = isDisputed
    ? 'entries-disagree'
    : distinctPhrases(doses).length > 1
      ? 'doses-differ'
      : undefined;
  const cited = reader.entries
    .filter((one) => (one.state === 'stopped' || one.state === 'paused') && !drug.includes(one))
    .filter((stop) => contradicts(stop, main, linksOf) && mayBeSameDrug(stop, main, linksOf));
  const namesakes = cited.map(({ display }) => keyedPhrase('see-stop', { name: display.statement }));
  const aliases = reader
    .aliasesOf(main)
    .map(({ display }) => keyedPhrase('same-drug', { name: display.statement }));
  const remarks = [
    warning === undefined ? '' : keyedPhrase(warning),
    ...distinctPhrases([...namesakes, ...aliases]),
  ];
  return { ...itemOf(main, entries, isDisputed ? 'drugs-disputed' : section, remarks, reader), cited };
}

/** The line for a drug whose entries are all closed; undefined if they are old and no longer relevant. */
function closedItem(drug: readonly MedicationEntry[], reader: ListReader): DrugItem | undefined {
  const { context } = reader;
  const bearsOnOpenEntry = (stop: MedicationEntry): boolean =>
    reader.entries.some((open) => bearsOn(stop, open, reader));
  const listed = drug.filter(
    (entry) =>
      isRecent(entry, context.nowMs) ||
      (entry.state === 'stopped' && (hasReason(entry) || bearsOnOpenEntry(entry))),
  );
  const entries = listed.filter((entry, i) => i === 0 || entry.state === 'stopped');
  return entries[0] && itemOf(entries[0], entries, 'drugs-ended', [], reader);
}

function itemOf(
  { resource, display }: Entry,
  entries: readonly MedicationEntry[],
  section: MedicationSectionId,
  remarks: readonly Phrase[],
  { context, sourcesOf, replaced }: ListReader,
): DrugItem {
  const parts = [...Map.groupBy(entries, (one) => `${one.state} ${replaced.has(one.resource)}`).values()]
    .flatMap((same) => groupByContent(same))
    .map((same) => ({
      entry: same[0],
      facts: factsOf(same, sourcesOf, context),
      authors: partAuthorsPhrase(same, entries),
    }));
  const phrases = (contentOf: (entry: Entry, isFirst: boolean) => Phrase): Phrase[] =>
    parts.map(({ entry, facts, authors }, i) => {
      const text = joinPhrases([contentOf(entry, i === 0), ...facts]);
      return joinPhrases([i === 0 ? text : keyedPhrase('another-entry', { entry: text }), authors]);
    });
  const details = phrases((entry, isFirst) =>
    isFirst ? briefNotePhrase(entry) : contentPhrase({ ...entry.display, note: briefNotePhrase(entry) }),
  );
  return {
    resource,
    display,
    section,
    entries,
    text: joinPhrases([...phrases((entry) => contentPhrase(entry.display)), ...remarks], '; '),
    medicine: {
      dose: display.value,
      details: joinPhrases(details, '; '),
      warning: joinPhrases(remarks, '; '),
    },
  };
}

/** The newest date, the remark and all the sources of identical entries. */
function factsOf(
  same: readonly [MedicationEntry, ...MedicationEntry[]],
  sourcesOf: SourceNamer,
  clock: Clock,
): Phrase[] {
  const [entry] = same;
  const { display, written, remark } = entry;
  const day = dayPhrase(entry);
  const isNews = written !== undefined && dayOn(written, clock) !== dayOn(display.time?.start ?? '', clock);
  const when = joinPhrases([day, isNews ? keyedPhrase('recorded', { date: dayOf(written) }) : '']);
  return [isEmptyPhrase(when) ? keyedPhrase('no-date') : when, remark, sourcesOf(same)];
}
