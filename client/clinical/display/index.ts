/**
 * What a person reads of a record: the one place that decides it, for pages, command line, summaries and exports.
 *
 * - `recordContextOf(resources, { nowMs })` reads a whole record once: whose it is, which version of a resource counts.
 * - `readingOf(resource, context)` turns one FHIR R4 resource into a `Reading`: plain data, in the record's own words with
 *   ours named by key, so that it can go from a worker to a page.
 * - `bannerOf(context)` is what stands above every page of a record, `holdingsOf(context)` the key information.
 * - `lineText(reading, words)` prints it; `ENGLISH` has our words, another language the same keys.
 */
export { bannerLines, bannerOf } from './summary/patient-banner.ts';
export type { Banner } from './summary/patient-banner.ts';
export { ENGLISH } from './english.ts';
export type { Message, Word, Wording } from './english.ts';
export { comingAppointments } from './summary/upcoming-appointments.ts';
export type { ComingAppointment } from './summary/upcoming-appointments.ts';
export { absencePhrase, HOLDING_CODES, HOLDING_SECTIONS, holdingsOf } from './summary/key-information.ts';
export type { Holding, HoldingSection } from './summary/key-information.ts';
export { holdingPhrases } from './summary/key-information-lines.ts';
export { HOLDING_CATEGORIES, HOLDING_KEYWORDS } from './summary/key-information-search.ts';
export { headPhrase, timePhrase, valuePhrase } from './line.ts';
export { lineText } from './line-text.ts';
export { parseWritten } from './datatypes/decimal.ts';
export { lineOf, phraseText } from './render-phrase.ts';
export type { Phrase } from './phrase.ts';
export { othersIn, readingOf } from './display-resource.ts';
export type { Flag, Reading, ReadKind, ReadPart, ReadTime, Standing } from './types.ts';
export { isSamePerson, recordContextOf } from './record-context.ts';
export type { RecordContext, RecordInit } from './record-context.ts';
export { newestOf, RECORD_SYSTEM, seriesOf } from './measurements/series.ts';
export type { NewestValue, Series, SeriesReading, SeriesRecord } from './measurements/series.ts';
export { resultsOf } from './measurements/lab-results.ts';
export type { ResultSeries } from './measurements/lab-results.ts';
export { performerOf } from './performer.ts';
export { READING_TAG } from './measurements/plausibility.ts';
export { summaryOf } from './summary/patient-summary.ts';
export type { SummarySection } from './summary/patient-summary.ts';
export {
  curveLines,
  emergencyLines,
  holdingLines,
  listLines,
  newestPhrase,
  summaryLines,
  valueLines,
} from './text-views.ts';
