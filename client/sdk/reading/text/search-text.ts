/** `chart.search` with `fullText`. */
import {
  categoryOf,
  clinicalMonthOf,
  ENGLISH_DISPLAY_MESSAGES,
  isWord,
  keywordsOf,
  markedSentences,
  MATCH_MARK,
  renderPhrase,
  untaggableTerms,
  wordsOf,
  type Phrase,
} from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import { withView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { buildDisplayContext } from '../../records/store/versions.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import { searchEmergency, type EmergencyReading } from '../entries/emergency-reading.ts';
import type { MatchedSentence } from '../entries/entry.ts';
import { completenessOf, recordGaps, type UnreadFile } from '../entries/gaps.ts';
import { openCurrent, tagQueryOf, type ChartQuery, type Reading } from '../entries/read-current.ts';
import { ChartText } from './chart-text.ts';
import { matchesText, readEntryText, shownResource, textTermsOf, withWordForms } from './entry-text.ts';
import { idOf } from './text-listing.ts';

/** The matches by tags, followed by the matches in the text. */
export async function searchText(
  chart: ChartRecords,
  query: ChartQuery,
  given: CallOptions,
): Promise<Reading> {
  const { text: words = '', fullText, categories, months } = query;
  const exact = textTermsOf({ keywords: [words || '*'] });
  const isTaggable = untaggableTerms(words).length === 0;
  const { tags, types } = tagQueryOf(isTaggable ? query : { ...query, text: '' });
  const options = withView(given);
  const tagged = await chart.source.search(tags, options);
  if (!exact.flat().some(isWord)) return await openCurrent(chart, query, tagged, options);

  const scope = {
    ...(categories && { categories }),
    ...(months && { months }),
    ...(types && { anyOf: types }),
  };
  const text = await ChartText.of(chart, scope, options);
  await text.read({ ...options, isWhole: fullText === 'all' });
  const terms = query.wordForms ? withWordForms(exact, text.words()) : exact;
  const hits = uniqueBy([...(isTaggable ? tagged.hits : []), ...text.match(terms)], idOf);
  const reading = await openCurrent(chart, query, { ...tagged, hits }, options);
  return {
    records: reading.records,
    ...completenessOf(reading.missing, text.gaps(hits)),
    sentences: inEnglish(await text.sentences(reading.records, terms)),
    unreadFiles: text.unreadFiles,
  };
}

/** An emergency has opened all of its records already. */
export async function searchEmergencyText(reading: EmergencyReading, query: ChartQuery): Promise<Reading> {
  const context = buildDisplayContext(reading.records, undefined, { urls: reading.urls });
  const exact = textTermsOf({ keywords: [query.text || '*'] });
  const [found, unreadFiles] = [new Map<OpenedRecord, Phrase[]>(), [] as UnreadFile[]];
  const { limit: _, ...scope } = query;
  for (const record of searchEmergency(reading, scope, () => true).records) {
    const resource = shownResource(record);
    // The entries of the summary carry its keywords instead of their own.
    const keywords = keywordsOf(resource, {
      category: categoryOf(resource),
      month: clinicalMonthOf(resource),
    });
    const text = { ...(await readEntryText(record, context)), keywords: new Set(keywords) };
    const terms = query.wordForms ? withWordForms(exact, new Set(wordsOf(text.folded))) : exact;
    if (matchesText(text, terms)) found.set(record, markedSentences(text.passages, terms));
    unreadFiles.push(...text.unread.map(({ title, isPartly }) => ({ entry: record.hit, title, isPartly })));
  }
  const { records, missing } = searchEmergency(reading, query, (record) => found.has(record));
  const unread = recordGaps(
    'no-text',
    unreadFiles.map(({ entry }) => entry),
  );
  return { records, ...completenessOf(missing, unread), sentences: inEnglish(found), unreadFiles };
}

const inEnglish = (
  found: ReadonlyMap<OpenedRecord, readonly Phrase[]>,
): Map<OpenedRecord, MatchedSentence[]> =>
  new Map([...found].map(([record, sentences]) => [record, sentences.map(matchedSentence)]));

function matchedSentence(sentence: Phrase): MatchedSentence {
  const marks: [number, number][] = [];
  let text = '';
  for (const [i, part] of renderPhrase(sentence, ENGLISH_DISPLAY_MESSAGES).split(MATCH_MARK).entries()) {
    if (i % 2 === 1) marks.push([text.length, text.length + part.length]);
    text += part;
  }
  return { text, marks };
}
