export {
  BUNDLE_BYTES_MAX,
  BUNDLE_ENTRIES_MAX,
  parseBundle,
  parseResource,
  RESOURCE_BYTES_MAX,
} from './bundle.ts';
export type { BundleEntry } from './bundle.ts';
export { CATEGORIES, categoryOf } from './category.ts';
export type { Category } from './category.ts';
export { clinicalMonthOf } from './clinical-month.ts';
export { unitText } from './reading/value.ts';
export { withYear } from './query-parts.ts';
export { monthsBetween, PERIOD_ALL } from './months.ts';
export { appointmentOf, appointmentResource, cancelledAppointment } from './fhir/appointment.ts';
export type { AppointmentEntry } from './fhir/appointment.ts';
export { attach, documentReference } from './fhir/attach.ts';
export type { AttachInit } from './fhir/attach.ts';
export { auditEventOf, auditEventsOf } from './fhir/audit-export.ts';
export type { AuditFacts } from './fhir/audit-export.ts';
export { encodeResource, RESOURCE_SCHEMAS } from './fhir/author.ts';
export type { Authored, AuthoredType } from './fhir/author.ts';
export { CONSENT_CATEGORY, consentOf, consentRecord } from './fhir/consent-export.ts';
export type { GrantFacts } from './fhir/consent-export.ts';
export { KEY_ENTRY_KINDS, keyEntryOf, keyEntryResource } from './fhir/key-entry.ts';
export type { KeyEntry, KeyEntryKind } from './fhir/key-entry.ts';
export { messageResource } from './fhir/message.ts';
export type { MessageInit, MessageParty } from './fhir/message.ts';
export type { SummaryEntry, SummaryInit } from './fhir/ips.ts';
export { summaryRecord } from './fhir/ips-entry.ts';
export { SummarySieve } from './fhir/ips-sieve.ts';
export {
  measure,
  measureBloodPressure,
  measureSamples,
  recordBloodGroup,
  recordEcg,
} from './fhir/measure.ts';
export type { BloodGroup, EcgLead, MeasureContext, Samples } from './fhir/measure.ts';
export { bundleOf, encodeSummary, exportEntriesOf, INLINE_BYTES_MAX, ndjsonOf } from './export-bundle.ts';
export type { ExportEntry, ExportFile } from './export-bundle.ts';
export { importAppleHealth } from './import/apple-health.ts';
export { importCsv } from './import/csv-vitals.ts';
export { importBundle, importNdjson } from './import/fhir-import.ts';
export { standingsOf } from './import/bundle-standing.ts';
export { IMPORT_FORMATS, REJECT_CODES } from './import/import-item.ts';
export { openRecords } from './import/open-records.ts';
export type { OpenedFile } from './import/open-records.ts';
export { jsonOfXml } from './import/found-in.ts';
export type { OpenOptions } from './import/found-in.ts';
export { failureOf, OverviewCount, overviewOf } from './import/overview.ts';
export type { ImportOverview, KindView, LeftOut } from './import/overview.ts';
export { FilePeople, idsOf, personOf, takenAmong } from './import/people.ts';
export type { FilePerson } from './import/people.ts';
export { storedViewOf } from './import/stored-view.ts';
export type { StoredView } from './import/stored-view.ts';
export { isWithdrawnBy, struckCopyOf, withdrawnIn } from './import/withdrawal.ts';
export { REJECT_TEXTS, rejectText, unitName } from './import/reject-texts.ts';
export type {
  ByteSource,
  Checkpoint,
  ImportAnswers,
  ImportFormat,
  ImportItem,
  ImportOptions,
  RejectCode,
  RejectFacts,
} from './import/import-item.ts';
export { flagsOf } from './flags-of.ts';
export { keywordsOf, KEYWORDS_MAX } from './keywords.ts';
export { escapeMarkup } from './markup.ts';
export { MESSAGE_LENGTH_MAX, messageKeyword, messageTextOf } from './message.ts';
export type { KeywordContext } from './keywords.ts';
export { isInRange, rangeKeywordsOf } from './numeric-buckets.ts';
export { isInRangesOf, rangeFaultOf } from './range-query.ts';
export type { RangeFault } from './range-query.ts';
export { encodeObservation, vitalSignsSchema } from './observation.ts';
export type { VitalSignsObservation } from './observation.ts';
export { isProtocol, purposeOf, PURPOSES, STUDY_TITLE_LENGTH_MAX, studyPurpose } from './purpose.ts';
export type { Purpose, PurposeCode, Study } from './purpose.ts';
export { RECORDS_ERROR_CODES, RecordsError } from './records-error.ts';
export type { RecordsErrorCode } from './records-error.ts';
export { at, isObject, numberOf, objectsOf, textOf } from './resource.ts';
export type { JsonObject, Resource } from './resource.ts';
export {
  BLOOD_PRESSURE_PANEL,
  DIASTOLIC,
  LOINC,
  OBSERVATION_CATEGORY,
  PULSE_OXIMETRY,
  SYSTOLIC,
  UCUM,
  vitalSignOf,
} from './vital-sign-codes.ts';
export type { VitalSign } from './vital-sign-codes.ts';
export { decodeSamples, encodeSamples } from './sampled-data.ts';
export * from './reading/index.ts';
export { csvCell } from './csv-cell.ts';
export { cohortTable } from './cohort-table.ts';
export type { CohortRow } from './cohort-table.ts';
export { exportForResearch } from './research-export.ts';
export type { ResearchReport } from './research-export.ts';
export { safeHarborFindings } from './safe-harbor-findings.ts';
export type { Finding } from './safe-harbor-findings.ts';
export { convertUnit, knownUnit, measuredSignOf, ucumOf } from './units.ts';
export { isColumnMeaning } from './import/table/layout.ts';
export { COLUMN_MEANINGS, roleOfWords } from './import/table/words.ts';
export { DAYS_SINCE } from './import/table/day-number.ts';
export { StepDays } from './import/table/step-days.ts';
export type { DaysSince } from './import/table/day-number.ts';
export { DATE_ORDERS } from './import/table/written-time.ts';
export type { DateOrder } from './import/table/written-time.ts';
export { zoneMeant } from './import/table/zone.ts';
export * from './vital-sign-codes.ts';
export { simulateWearable } from './wearable.ts';
export type { WearableInit } from './wearable.ts';
export { plainWordsOf, searchTermsOf } from './search-terms.ts';
export { searchedWordsIn, similarWords } from './similar-words.ts';
export { searchKeywordsOf, wordsOf } from './words.ts';
