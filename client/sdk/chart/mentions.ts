/** Finds the entries that name a withheld one and stay shared, such as a medicine with its reason. Loaded on demand. */
import { toHex } from '#crypto';
import {
  CATEGORIES,
  categoryOf,
  codingsOf,
  displayResource,
  drugKey,
  isDocument,
  objectsOf,
  ownTextOf,
  textOf,
  wordsOf,
} from '#client/clinical';
import { uniqueBy } from '../network/collections.ts';
import { withView } from '../network/ledger/proven-view.ts';
import type { CallOptions } from '../network/transport/call-options.ts';
import type { ChartContext } from '../reading/entries/context.ts';
import { entriesOf, type ChartEntry } from '../reading/entries/entry.ts';
import {
  completenessOf,
  openingGaps,
  recordGaps,
  searchGaps,
  type Completeness,
} from '../reading/entries/gaps.ts';
import { ChartText } from '../reading/text/chart-text.ts';
import { textTermsOf, withWordForms } from '../reading/text/entry-text.ts';
import { idOf } from '../reading/text/text-listing.ts';
import { isWithheld } from '../records/marks/marks.ts';
import type { Hit } from '../records/search/search.ts';
import { isNotesCompartment, NOTES_CATEGORY } from '../records/sharing/treating-scope.ts';
import type { OpenedRecord } from '../records/store/open-record.ts';
import { buildDisplayContext, isReplaced, parseRecordResource } from '../records/store/versions.ts';

const LISTED_MAX = 64;
const NAMES_MAX = 4;
const WORDS_MAX = 6;
const categories = CATEGORIES.filter((name) => name !== 'administrative');

/** The emergency summary only repeats the chart. The notes in its category reach shares of documents. */
const isSummary = ({ compartment }: Hit): boolean =>
  compartment.category === NOTES_CATEGORY && !isNotesCompartment(compartment);

/** @param withheld the ids of the records that go with the entry */
export async function findMentions(
  context: ChartContext,
  id: Uint8Array,
  withheld: readonly Uint8Array[],
  given: CallOptions,
): Promise<Completeness & { entries: ChartEntry[] }> {
  const [{ client, records: chart }, options] = [context, withView(given)];
  const queries = queriesFor(await chart.get(id, options), [...chart.opened.values()]);
  if (queries.length === 0) return { entries: [], ...completenessOf() };
  const text = await ChartText.of(chart, { categories }, options);
  await text.read(options);
  const [found, known] = [[] as Hit[], text.words()];
  for (const keywords of queries) {
    const tagged = await chart.find({ categories, keywords, isByPeople: true }, options);
    found.push(...tagged.hits, ...text.match(withWordForms(textTermsOf({ keywords }), known)));
  }
  const marks = await client.records.marks({ patient: await chart.source.patient(options) }, options);
  const own = new Set(withheld.map((one) => toHex(one)));
  const hits = uniqueBy(found, idOf).filter(
    (hit) => !own.has(idOf(hit)) && !isWithheld(marks, hit.recordId) && !isReplaced(hit) && !isSummary(hit),
  );
  const { records, ...lacking } = await chart.openAvailable(hits.slice(0, LISTED_MAX), options);
  const entries = [...(await entriesOf(context, records, options)).values()];
  return {
    entries: entries.filter(({ resource }) => resource.resourceType !== 'Binary'),
    ...completenessOf(
      searchGaps(text.listed),
      text.gaps(found),
      openingGaps(lacking),
      recordGaps('unsearched', hits.slice(LISTED_MAX)),
    ),
  };
}

/** The words of each of an entry's names, and its codes. The title of a letter or of a vital sign gives nothing away. */
function queriesFor(record: OpenedRecord, opened: readonly OpenedRecord[]): string[][] {
  const resource = parseRecordResource(record);
  if (resource === undefined || isDocument(resource) || categoryOf(resource) === 'vital-signs') return [];
  const { statement } = displayResource(resource, buildDisplayContext(opened, undefined));
  // Other entries name a relative's disease, and not the whole line of a family history.
  const diseases = objectsOf(resource['condition']).flatMap(({ code }) => objectsOf(code));
  const concept = resource['code'] ?? resource['medicationCodeableConcept'] ?? resource['vaccineCode'];
  const codings = [concept, ...diseases].flatMap((one) => codingsOf(one).slice(0, NAMES_MAX));
  const written = [
    ownTextOf(statement),
    ...diseases.flatMap(({ text }) => textOf(text) ?? []),
    ...codings.flatMap(({ display }) => display ?? []),
  ];
  const drugs = resource.resourceType.startsWith('Medication') ? written.map(drugKey) : [];
  const names = [...written, ...drugs].map((name) => {
    // Other entries seldom repeat a qualifier, as in "Gout (disorder)", or a drug's strength.
    const bare = name
      .replaceAll(/\(.*?\)|\[.*?\]/g, '')
      .replace(/, .*|(?<=\p{L}) +[\d.][\d.,/-]* ?(?:[mµ]?g|mcg|ml|%).*/iu, '');
    return wordsOf(bare).slice(0, WORDS_MAX);
  });
  const codes = record.keywords.flatMap(({ keyword }) =>
    codings.some(({ code }) => keyword.split(/[:|]/).slice(1).at(-1) === code.toLowerCase())
      ? [[keyword]]
      : [],
  );
  return uniqueBy([...names, ...codes], (words) => words.join(' ')).filter(({ length }) => length > 0);
}
