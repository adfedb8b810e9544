/** Types and helpers shared by all summary sections: entries, lines and omission counts. */
import { codingsOf, type Resource } from '../../resource.ts';
import { authorsOf, authorsPhrase } from '../authorship.ts';
import { fhirDateStartMs } from '../../datatypes/date.ts';
import { ENGLISH_DISPLAY_MESSAGES, type DisplayMessageKey } from '../../wording/english.ts';
import { headPhrase, timePhrase, valuePhrase } from '../line.ts';
import { performerOf } from '../performer.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, renderPhrase, type Phrase } from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import type { ResourceDisplay } from '../types.ts';
import type { DisplayStatus } from '../../meaning/status.ts';
import { OMISSION_REASONS, type OmissionReason } from '../../meaning/sections.ts';

export interface Entry {
  readonly resource: Resource;
  readonly display: ResourceDisplay;
}

/** The parts of a medicine's line that follow its name. */
export interface MedicineLine {
  readonly dose: Phrase;
  /** Notes, dates, sources and the drug's other entries. */
  readonly details: Phrase;
  /** Says that other entries contradict or repeat this one; '' if none does. */
  readonly warning: Phrase;
}

/** One line of a section. `resource` and `display` are those of its main entry. */
export interface Item extends Entry {
  /** Entries under another name that a remark on this line rests on. */
  readonly cited?: readonly Entry[];
  readonly text: Phrase;
  /** @internal */
  readonly medicine?: MedicineLine;
  /** Every entry whose content the line shows, the main one first. */
  readonly entries: readonly Entry[];
  /**
   * The subset of `entries` that are a patient's or guardian's corrections. Each gets its own line below this
   * one.
   */
  readonly corrections?: readonly Entry[];
}

/** The entries of a line, without their corrections. */
export const ownEntries = ({ entries, corrections = [] }: Pick<Item, 'entries' | 'corrections'>): Entry[] =>
  entries.filter((entry) => !corrections.includes(entry));

/** Names the authors of one part of a line, if the line's parts have different kinds of author. */
export function partAuthorsPhrase(part: readonly Entry[], line: readonly Entry[]): Phrase {
  const kinds = new Set(authorsOf(line).map(({ kind, isImported }) => `${kind} ${isImported}`));
  return kinds.size > 1 && part.length < line.length ? authorsPhrase(authorsOf(part)) : '';
}

/** A resource that belongs to a section but is not shown in it, or a count from `RecordContext.history`. */
export interface Omission {
  readonly reason: OmissionReason;
  readonly resource?: Resource;
  readonly count?: number;
}

/** The contents of a section. Every input entry appears either in an item or in `omitted`. */
export interface Listing {
  readonly items: readonly Item[];
  readonly omitted: readonly Omission[];
}

const REASONS: Readonly<Record<DisplayStatus, OmissionReason>> = {
  current: 'earlier',
  ended: 'ended',
  void: 'ended',
  planned: 'proposed',
  proposed: 'proposed',
  'not-done': 'not-done',
  excluded: 'ruled-out',
};

export const omit = ({ resource, display }: Entry, reason = REASONS[display.standing]): Omission => ({
  reason,
  resource,
});

/**
 * Summarises the omissions, e.g. `not shown: 2 entries about somebody else, 1 ended`. Returns '' if there are
 * none.
 */
export function omissionPhrase(omitted: readonly Omission[]): Phrase {
  const counts = OMISSION_REASONS.map((reason) => {
    const count = omitted.reduce((sum, one) => sum + (one.reason === reason ? (one.count ?? 1) : 0), 0);
    return count === 0 ? '' : keyedPhrase(`omitted.${reason}`, { count });
  });
  return omitted.length === 0 ? '' : keyedPhrase('not-shown', { counts: joinPhrases(counts) });
}

/** Length of `2026-11-22`: summaries leave out the time of day. */
export const DAY_LENGTH = 10;

export const entryTimeMs = ({ display: { time } }: Entry): number | undefined =>
  fhirDateStartMs(time?.start ?? time?.end);

export const newestFirst = (a: Entry, b: Entry): number => (entryTimeMs(b) ?? 0) - (entryTimeMs(a) ?? 0);

/** Labels that only repeat the heading of a section. */
const HEADING_LABELS: ReadonlySet<DisplayMessageKey> = new Set([
  'allergy',
  'prescribed',
  'family',
  'alert',
  'directive',
]);

export const withoutHeadingLabels = (display: ResourceDisplay): ResourceDisplay => ({
  ...display,
  labels: display.labels.filter(
    (label) => !(typeof label === 'object' && 'word' in label && HEADING_LABELS.has(label.word)),
  ),
});

/** The subject of an entry, which begins its line. */
export const entryHeadPhrase = (display: ResourceDisplay): Phrase =>
  headPhrase(withoutHeadingLabels(display));

/** Everything that an entry says, except its date. */
export const contentPhrase = (display: ResourceDisplay): Phrase =>
  joinPhrases([entryHeadPhrase(display), valuePhrase(display)], ': ');

export const dayPhrase = ({ display }: Entry): Phrase => timePhrase(display.time, DAY_LENGTH);

/** Normalises a phrase for comparison, ignoring case and spacing. */
export const comparable = (phrase: Phrase): string =>
  renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES)
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/\s+/g, ' ')
    .trim();

/** Removes phrases whose normalised text repeats an earlier one. */
export const distinctPhrases = (phrases: readonly Phrase[]): Phrase[] =>
  [...Map.groupBy(phrases, comparable).values()].flatMap(([first]) =>
    isEmptyPhrase(first) ? [] : [first ?? ''],
  );

/** Groups entries with identical content, in order of first appearance. */
export const groupByContent = <T extends Entry>(entries: readonly T[]): [T, ...T[]][] =>
  [...Map.groupBy(entries, ({ display }) => comparable(contentPhrase(display))).values()] as [T, ...T[]][];

/** Names the sources of entries: the hospitals if the record has several, or else the entries' authors. */
export type SourceNamer = (entries: readonly Entry[]) => Phrase;

export function sourceNamer(context: RecordContext): SourceNamer {
  const hasSeveral = new Set(context.resources.map((one) => context.sourceOf(one))).size > 1;
  return (entries) => {
    const names = entries.map(
      ({ resource }) =>
        (hasSeveral ? context.sourceOf(resource) : undefined) ?? performerOf(resource, context),
    );
    const source = joinPhrases(distinctPhrases(names));
    return isEmptyPhrase(source) ? '' : keyedPhrase('from-source', { source });
  };
}

/** An entry's name, for comparison. Undefined if its source gave it none. */
export const nameOf = ({ statement }: ResourceDisplay): string | undefined =>
  isEmptyPhrase(statement) || (typeof statement === 'object' && 'word' in statement)
    ? undefined
    : comparable(statement);

/**
 * Groups entries by name, in order of first appearance. A shared code never merges two names, because sources
 * use one catch-all code for everything they cannot code. It only places their groups next to each other.
 */
export function groupByName<T extends Entry>(entries: readonly T[], conceptOf: (entry: T) => unknown): T[][] {
  const groups = Map.groupBy(entries, ({ resource, display }) => nameOf(display) ?? resource);
  const firstWithCode = new Map<string, number>();
  const ranked = [...groups.values()].map((group, i) => {
    const codes = group.flatMap((entry) => codeKeys(conceptOf(entry)));
    const rank = codes.reduce((first, code) => Math.min(first, firstWithCode.get(code) ?? i), i);
    for (const code of codes) if (!firstWithCode.has(code)) firstWithCode.set(code, rank);
    return { group, rank };
  });
  return ranked.toSorted((a, b) => a.rank - b.rank).map(({ group }) => group);
}

export const codeKeys = (concept: unknown): string[] =>
  codingsOf(concept).map(({ system, code }) => `${system}|${code}`);
