/**
 * What a person reads of a record: the one place that decides it, for pages, command line, summaries and exports.
 *
 * - `createRecordContext(resources, { nowMs })` reads a whole record once: whose it is, which version of a resource counts.
 * - `displayResource(resource, context)` turns one FHIR R4 resource into a `ResourceDisplay`: plain data, in the record's own words with
 *   ours named by key, so that it can go from a worker to a page.
 * - `buildPatientBanner(context)` is what stands above every page of a record, `buildKeyInformation(context)` the key information.
 * - `renderDisplayLine(display, words)` prints it; `ENGLISH_DISPLAY_MESSAGES` has our words, another language the same keys.
 */
export { bannerLines, buildPatientBanner, type PatientBannerData } from './summary/patient-banner.ts';
export { ENGLISH_DISPLAY_MESSAGES, type DisplayMessages } from './english.ts';
export { upcomingAppointments, type UpcomingAppointment } from './summary/upcoming-appointments.ts';
export { buildKeyInformation, sectionLines, type KeyInformationLine } from './summary/key-information.ts';
export {
  ALLERGY_KEYWORDS,
  KEY_INFORMATION_CATEGORIES,
  KEY_INFORMATION_KEYWORDS,
  KEY_INFORMATION_SECTIONS,
  type KeyInformationSectionId,
} from './summary/sections.ts';
export {
  affectsHistory,
  HISTORY_REASONS,
  ownNamesOf,
  referredNamesOf,
  splitHistory,
  type HistoryCount,
} from './summary/history.ts';
export { summaryQuotes, xmlOriginalsOf } from './summary/document-sections.ts';
export {
  headPhrase,
  markedPhrase,
  renderDisplayLine,
  timePhrase,
  uncheckedPhrase,
  valuePhrase,
} from './line.ts';
export { parseJsonKeepingDecimals } from './datatypes/decimal.ts';
export { renderPhrase, renderPhraseInline, type Phrase } from './phrase.ts';
export { displayResource, otherSubjects } from './display-resource.ts';
export type { DisplayPart, DisplayStatus, ResourceDisplay, ResultFlag, UncheckedReason } from './types.ts';
export { createRecordContext, isSamePerson, type RecordContext } from './record-context.ts';
export {
  latestValues,
  RECORD_SYSTEM,
  seriesOf,
  type LatestValue,
  type Series,
  type SeriesReading,
  type SeriesRecord,
} from './measurements/series.ts';
export { labResultSeries, type LabResult, type LabResultSeries } from './measurements/lab-results.ts';
export {
  labResultTime,
  latestValueLines,
  latestValuePhrase,
  signScale,
  trendLines,
} from './measurements/measurement-lines.ts';
export { holdersOf, isReportHolder } from './report-parts.ts';
export { attachedText } from './resources/document.ts';
export { performerOf } from './performer.ts';
export { READING_TAG } from './measurements/plausibility.ts';
export { patientSummarySections, type SummarySection } from './summary/patient-summary.ts';
export { emergencyViewLines, patientSummaryLines, resourceListLines } from './text-views.ts';
