/**
 * The pages' forgiving search, in tags and in the records' text. If no record has every word, it tries similar words, and
 * then settles for some of the words. Both steps run on this device, and open no further record.
 */
import { toHex } from '#crypto';
import {
  ChartText,
  textTermsOf,
  withWordForms,
  type FoundRecords,
  type Hit,
  type RecordQuery,
} from '#client/sdk';
import {
  addedSearchNames,
  clinicalWords,
  namesVitalSign,
  parseLooseQuery,
  similarWords,
  untaggableTerms,
  type LooseQuery,
  type QueryLookup,
  type QueryPart,
} from '#client/clinical';
import { chartOf } from './chart-access.ts';
import { findHits } from './find-and-open.ts';
import type { ChartWithGaps } from './proof.ts';
import { textMatches, type TextMatches } from './text-matches.ts';

/** A longer query is searched only as a whole. */
const PARTS_MAX = 8;
/** The number of word forms that a result names. Its sentences mark all of them. */
const NAMED_FORMS_MAX = 12;

/** The ways in which a result differs from what was typed. */
export interface SearchNotes {
  /** Abbreviations, brands, synonyms and word forms that were searched for too. */
  alsoSearched: string[];
  /** The words that replaced unknown ones; null if none was unknown. */
  similar: { words: string[] } | null;
  /** The words that each partial match lacks, by hex record id. Empty if the matches are full. */
  unmatched: Record<string, string[]>;
  /** Single letters and numbers beside words, which are not searched for. */
  ignored: string[];
}

export interface ChartMatches extends FoundRecords, SearchNotes {
  /** Absent if the query has no words, such as a date or a code. */
  text?: TextMatches;
}

interface SearchSteps {
  /** Searches the text of all records, however many must be opened. */
  isWhole?: boolean | undefined;
  /** Receives the matches by tags, if records must be opened for their text. */
  onTagHits?: ((found: ChartMatches) => Promise<void>) | undefined;
}

/** Unless `isExact`, a word also matches its other forms in the opened text. */
type Find = (lookups: readonly QueryLookup[], isExact?: boolean) => Promise<FoundRecords>;

export async function searchChart(
  chart: ChartWithGaps,
  init: Pick<RecordQuery, 'categories'>,
  keywords: readonly string[],
  { isWhole = false, onTagHits }: SearchSteps = {},
): Promise<ChartMatches> {
  const query = parseLooseQuery(keywords.join(' '));
  const isUntaggable = query.parts.length === 0 && untaggableTerms(keywords.join(' ')).length > 0;
  const notes: SearchNotes = {
    alsoSearched: [...new Set([...query.spelledOut, ...keywords.flatMap(addedSearchNames)])],
    ignored: isUntaggable ? [] : query.ignored,
    similar: null,
    unmatched: {},
  };
  const byTags = new Map<string, FoundRecords>();
  const findTagged = async (lookup: RecordQuery): Promise<FoundRecords> => {
    const found = byTags.get(JSON.stringify(lookup)) ?? (await findHits(chart, { ...init, ...lookup }));
    byTags.set(JSON.stringify(lookup), found);
    return found;
  };
  const findOnlyTagged = async (): Promise<ChartMatches> => ({
    ...(await findFullMatches(query, keywords, (lookups) => findAny(lookups, findTagged))),
    ...notes,
  });
  if (query.parts.length === 0 && !isUntaggable) return await findOnlyTagged();

  const { options } = chart;
  const text = await ChartText.of(chartOf(chart).records, { ...init, withReplaced: true }, options);
  if (onTagHits && !isUntaggable && !isWhole && text.mayOpenRecords) await onTagHits(await findOnlyTagged());
  await text.read({ ...options, isWhole });
  const terms = new Map<string, readonly string[]>();
  const [known, forms] = [text.words(), new Set<string>()];
  const findInText = async (lookup: RecordQuery, isExact = false): Promise<FoundRecords> => {
    const exact = textTermsOf(lookup);
    const asked = isExact ? exact : withWordForms(exact, known);
    for (const term of asked) terms.set(term.join(' '), term);
    for (const word of asked.flat()) if (!exact.some((term) => term.includes(word))) forms.add(word);
    const found = { ...text.listed, hits: text.match(asked) };
    return isUntaggable ? found : inEither(await findTagged(lookup), { ...found, complete: true });
  };
  const find: Find = (lookups, isExact) => findAny(lookups, (lookup) => findInText(lookup, isExact));
  const full = { ...(await findFullMatches(query, keywords, find)), ...notes };
  const exact = await findFullMatches(query, keywords, (lookups) => find(lookups, true));
  const found = exact.hits.length > 0 ? full : await findNearMatches(query, full, find, known);
  const named = [...forms].filter((word) => !found.similar?.words.includes(word)).slice(0, NAMED_FORMS_MAX);
  const tagged = new Set([...byTags.values()].flatMap(({ hits }) => hits.map(idOf)));
  return {
    ...found,
    alsoSearched: [...new Set([...notes.alsoSearched, ...named])],
    text: textMatches(chart, text, { hits: found.hits, tagged, terms: [...terms.values()] }),
  };
}

/** Tries similar words, and some of the words, if nothing matches exactly. Their tags reach unopened records too. */
async function findNearMatches(
  query: LooseQuery,
  full: ChartMatches,
  findAll: Find,
  known: ReadonlySet<string>,
): Promise<ChartMatches> {
  const { required, parts } = query;
  const canRelax = parts.length > 1 || parts.some(({ mayBeMisspelt }) => mayBeMisspelt);
  if (!canRelax || parts.length > PARTS_MAX) return full;
  // A device's long lane has thousands of readings, so it is searched again only for a vital sign.
  const find: Find = (lookups, isExact) =>
    findAll(
      lookups.map((one) => ({ ...narrowed(one, required), isByPeople: !namesVitalSign(one) })),
      isExact,
    );
  const { matches, similar } = await matchParts(parts, find, known);
  const best = bestMatches(parts, matches).filter(({ lacks }) => lacks.length === 0 || !query.hasNegation);
  return {
    ...full,
    ...[full, ...matches.values()].reduce(inEither),
    hits: best.map(({ hit }) => hit),
    similar,
    unmatched: Object.fromEntries(
      best
        .filter(({ lacks }) => lacks.length > 0)
        .map(({ hit, lacks }) => [idOf(hit), lacks.map(({ typed }) => typed)]),
    ),
  };
}

/** Whether the SDK's exact search reads these keywords as `searchChart` does. */
export function isLiteralQuery(keywords: readonly string[]): boolean {
  const { parts, ignored } = parseLooseQuery(keywords.join(' '));
  return ignored.length === 0 && parts.every(isLiteral);
}

const isLiteral = ({ typed, lookups }: QueryPart): boolean => lookups[0]?.keywords[0] === typed;

const narrowed = (lookup: QueryLookup, keywords: readonly string[]): QueryLookup => ({
  ...lookup,
  keywords: [...lookup.keywords, ...keywords],
});

async function findFullMatches(
  { required, parts }: LooseQuery,
  keywords: readonly string[],
  find: Find,
): Promise<FoundRecords> {
  if (parts.every(isLiteral)) return await find([{ keywords }]);
  const rest = [...required, ...parts.filter(isLiteral).map(({ typed }) => typed)];
  const each = parts
    .filter((part) => !isLiteral(part))
    .map(({ lookups }) => find(lookups.map((one) => narrowed(one, rest))));
  return (await Promise.all(each)).reduce(inBoth);
}

async function findAny(
  lookups: readonly QueryLookup[],
  find: (lookup: QueryLookup) => Promise<FoundRecords>,
): Promise<FoundRecords> {
  const found: FoundRecords[] = [];
  for (const lookup of lookups) found.push(await find(lookup));
  return found.reduce(inEither);
}

const heaviest = (parts: readonly QueryPart[]): QueryPart[] =>
  parts.filter(({ weight }) => parts.every((other) => other.weight <= weight));

/** Finds the records of each of the heaviest parts, and those among them that have each other part. */
async function matchParts(
  parts: readonly QueryPart[],
  find: Find,
  known: ReadonlySet<string>,
): Promise<Pick<SearchNotes, 'similar'> & { matches: Map<QueryPart, FoundRecords> }> {
  const matches = new Map<QueryPart, FoundRecords>();
  const fruitful: QueryLookup[] = [];
  const words: string[] = [];
  let vocabulary: Iterable<string>[] | undefined;
  for (const part of heaviest(parts)) {
    let found = await find(part.lookups, true);
    if (found.hits.length === 0 && part.mayBeMisspelt) {
      vocabulary ??= [known, clinicalWords()];
      for (const word of new Set(vocabulary.flatMap((some) => similarWords(part.typed, some)))) {
        const before: number = found.hits.length;
        const lookups = [{ keywords: [word] }];
        found = inEither(found, await find(lookups, true));
        if (found.hits.length === before) continue;
        fruitful.push(...lookups);
        words.push(word);
      }
    }
    const inAnyForm = await find(part.lookups);
    if (inAnyForm.hits.length > 0) fruitful.push(...part.lookups);
    matches.set(part, inEither(found, inAnyForm));
  }
  for (const part of parts) {
    const lookups = part.lookups.flatMap(({ keywords }) => fruitful.map((one) => narrowed(one, keywords)));
    if (!matches.has(part) && lookups.length > 0) matches.set(part, await find(lookups));
  }
  return { matches, similar: vocabulary ? { words } : null };
}

/** The full matches, or else each record unless another has all of its heaviest parts and more of them. */
function bestMatches(
  parts: readonly QueryPart[],
  matches: ReadonlyMap<QueryPart, FoundRecords>,
): { hit: Hit; lacks: QueryPart[] }[] {
  const ids = new Map([...matches].map(([part, { hits }]) => [part, new Set(hits.map(idOf))]));
  const subjects = heaviest(parts);
  const rows = [...matches.values()].reduce(inEither).hits.map((hit) => {
    const lacks = parts.filter((part) => !ids.get(part)?.has(idOf(hit)));
    return { hit, lacks, mask: subjects.reduce((bits, part) => 2 * bits + Number(!lacks.includes(part)), 0) };
  });
  const full = rows.filter(({ lacks }) => lacks.length === 0);
  if (full.length > 0) return full;
  const masks = [...new Set(rows.map(({ mask }) => mask))];
  return rows.filter(({ mask }) => !masks.some((other) => other !== mask && (other & mask) === mask));
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);

function inEither(one: FoundRecords, other: FoundRecords): FoundRecords {
  const gap = one.gap ?? other.gap;
  return {
    ...(gap === undefined ? {} : { gap }),
    hits: [...new Map([...one.hits, ...other.hits].map((hit) => [idOf(hit), hit])).values()],
    height: Math.min(one.height, other.height),
    complete: one.complete && other.complete,
    matched: one.matched === 'questions' ? 'questions' : other.matched,
  };
}

function inBoth(one: FoundRecords, other: FoundRecords): FoundRecords {
  const ids = new Set(other.hits.map(idOf));
  return { ...inEither(one, other), hits: one.hits.filter((hit) => ids.has(idOf(hit))) };
}
