/**
 * What a person reads of a record: the one place that decides it, for pages, command line, summaries and exports.
 *
 * - `recordContextOf(resources, { nowMs })` reads a whole record once: whose it is, which version of a resource counts.
 * - `readingOf(resource, context)` turns one FHIR R4 resource into a `Reading`: plain data, in the record's own words with
 *   ours named by key, so that it can go from a worker to a page.
 * - `bannerOf(context)` is what stands above every page of a record, `holdingsOf(context)` the key information.
 * - `lineText(reading, words)` prints it; `ENGLISH` has our words, another language the same keys.
 */
export { bannerLines, bannerOf } from './banner.ts';
export type { Banner } from './banner.ts';
export { ENGLISH } from './english.ts';
export type { Message, Word, Wording } from './english.ts';
export { comingAppointments } from './coming.ts';
export type { ComingAppointment } from './coming.ts';
export { absencePhrase, HOLDING_CODES, HOLDING_SECTIONS, holdingsOf } from './holding.ts';
export type { Holding, HoldingSection } from './holding.ts';
export { holdingPhrases } from './holding-lines.ts';
export { HOLDING_CATEGORIES, HOLDING_KEYWORDS } from './holding-search.ts';
export { headPhrase, timePhrase, valuePhrase } from './line.ts';
export { lineText } from './line-text.ts';
export { parseWritten } from './number.ts';
export { lineOf, phraseText } from './phrase-text.ts';
export type { Phrase } from './phrase.ts';
export { othersIn, readingOf } from './read.ts';
export type { Flag, Reading, ReadKind, ReadPart, ReadTime, Standing } from './reading.ts';
export { isSamePerson, recordContextOf } from './record.ts';
export type { RecordContext, RecordInit } from './record.ts';
export { newestOf, RECORD_SYSTEM, seriesOf } from './series.ts';
export type { NewestValue, Series, SeriesReading, SeriesRecord } from './series.ts';
export { resultsOf } from './results.ts';
export type { ResultSeries } from './results.ts';
export { performerOf } from './performer.ts';
export { READING_TAG } from './plausible.ts';
export { summaryOf } from './summary.ts';
export type { SummarySection } from './summary.ts';
export {
  curveLines,
  emergencyLines,
  holdingLines,
  listLines,
  newestPhrase,
  summaryLines,
  valueLines,
} from './views.ts';
