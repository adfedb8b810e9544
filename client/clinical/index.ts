export {
  BUNDLE_BYTES_MAX,
  BUNDLE_ENTRIES_MAX,
  parseBundle,
  parseResource,
  RESOURCE_BYTES_MAX,
} from './parse-bundle.ts';
export type { BundleEntry } from './parse-bundle.ts';
export { CATEGORIES, categoryOf } from './category.ts';
export type { Category } from './category.ts';
export { clinicalMonthOf } from './clinical-month.ts';
export { unitText } from './display/datatypes/value.ts';
export { completeQueryYear } from './search/query-dates.ts';
export { monthsBetween, PERIOD_ALL } from './months.ts';
export { toAppointmentEntry, appointmentResource, cancelledAppointment } from './fhir/appointment.ts';
export type { AppointmentEntry } from './fhir/appointment.ts';
export { attach, documentReference } from './fhir/attachment.ts';
export type { AttachInit } from './fhir/attachment.ts';
export { auditEventOf, auditEventsOf } from './fhir/audit-event.ts';
export type { AuditEventInput } from './fhir/audit-event.ts';
export { encodeResource, RESOURCE_SCHEMAS } from './fhir/encode-resource.ts';
export type { Authored, AuthoredType } from './fhir/encode-resource.ts';
export { CONSENT_CATEGORY, consentOf, consentRecord } from './fhir/consent.ts';
export type { GrantFacts } from './fhir/consent.ts';
export {
  KEY_INFORMATION_ENTRY_KINDS,
  toKeyInformationEntry,
  keyInformationResource,
} from './fhir/key-information-entry.ts';
export type { KeyInformationEntry, KeyInformationEntryKind } from './fhir/key-information-entry.ts';
export { messageResource } from './fhir/communication.ts';
export type { MessageInit, MessageParty } from './fhir/communication.ts';
export type { SummaryEntry, SummaryInit } from './fhir/ips-composition.ts';
export { linkSummaryEntries } from './fhir/ips-entries.ts';
export { SummaryCollector } from './fhir/ips-collector.ts';
export {
  measure,
  measureBloodPressure,
  measureSamples,
  recordBloodGroup,
  recordEcg,
} from './vitals/measure.ts';
export type { BloodGroup, EcgLead, MeasureContext, Samples } from './vitals/measure.ts';
export { bundleOf, encodeSummary, exportEntriesOf, INLINE_BYTES_MAX, ndjsonOf } from './export/bundle.ts';
export type { ExportEntry, ExportFile } from './export/bundle.ts';
export { importAppleHealth } from './import/apple-health/export-parser.ts';
export { importCsv } from './import/table/csv-parser.ts';
export { importBundle, importNdjson } from './import/fhir/json-parser.ts';
export { bundleEntryRejections } from './import/fhir/bundle-entries.ts';
export { IMPORT_FORMATS, REJECT_CODES } from './import/import-item.ts';
export { openRecords } from './import/open-records.ts';
export type { OpenedFile } from './import/open-records.ts';
export { convertFhirXml } from './import/parse-file.ts';
export type { OpenRecordsOptions } from './import/parse-file.ts';
export { importFailure, ImportOverviewBuilder, buildImportOverview } from './import/overview.ts';
export type { ImportOverview, ImportKindSummary, SkippedImportItem } from './import/overview.ts';
export { FilePeople, filePersonIds, subjectPatientId, selectPeople } from './import/file-people.ts';
export type { FilePerson } from './import/file-people.ts';
export { previewResource } from './import/record-preview.ts';
export type { ResourcePreview } from './import/record-preview.ts';
export { isRetractedBy, enteredInErrorCopy, retractionIn } from './import/retraction.ts';
export { REJECT_TEXTS, rejectText, unitName } from './import/reject-messages.ts';
export type {
  ByteSource,
  Checkpoint,
  ImportAnswers,
  ImportFormat,
  ImportItem,
  ImportOptions,
  RejectCode,
  RejectDetails,
} from './import/import-item.ts';
export { flagsOf } from './vitals/legacy-flags.ts';
export { keywordsOf, KEYWORDS_MAX } from './search/keywords.ts';
export { escapeMarkup } from './escape-markup.ts';
export { MESSAGE_LENGTH_MAX, messageKeyword, messageTextOf } from './message.ts';
export type { KeywordContext } from './search/keywords.ts';
export { isInRange, rangeKeywordsOf } from './search/numeric-buckets.ts';
export { isInRangesOf, rangeFaultOf } from './search/range-query.ts';
export type { RangeFault } from './search/range-query.ts';
export { encodeObservation, vitalSignsSchema } from './vitals/vital-signs-profile.ts';
export type { VitalSignsObservation } from './vitals/vital-signs-profile.ts';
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
} from './vitals/vital-sign-codes.ts';
export type { VitalSign } from './vitals/vital-sign-codes.ts';
export { decodeSamples, encodeSamples } from './vitals/sampled-data.ts';
export * from './display/index.ts';
export { csvCell } from './export/csv-cell.ts';
export { cohortTable } from './export/cohort-table.ts';
export type { CohortRow } from './export/cohort-table.ts';
export { exportForResearch } from './export/research-export.ts';
export type { ResearchReport } from './export/research-export.ts';
export { safeHarborFindings } from './export/safe-harbor-check.ts';
export type { SafeHarborFinding } from './export/safe-harbor-check.ts';
export { convertUnit, knownUnit, measuredSignOf, ucumOf } from './vitals/units.ts';
export { isColumnMeaning } from './import/table/layout.ts';
export { COLUMN_MEANINGS, columnRoleFor } from './import/table/column-names.ts';
export { SPREADSHEET_EPOCHS } from './import/table/serial-date.ts';
export { StepSourceByDay } from './import/table/step-deduplication.ts';
export type { SpreadsheetEpoch } from './import/table/serial-date.ts';
export { DATE_ORDERS } from './import/table/parse-time.ts';
export type { DateOrder } from './import/table/parse-time.ts';
export { resolveTimeZoneInput } from './import/table/time-zone.ts';
export * from './vitals/vital-sign-codes.ts';
export { simulateWearable } from './vitals/wearable-simulator.ts';
export type { WearableInit } from './vitals/wearable-simulator.ts';
export { splitQueryWords, searchTermsOf } from './search/search-terms.ts';
export { searchableWords, similarWords } from './search/spelling-suggestions.ts';
export { searchKeywordsOf, wordsOf } from './search/tokenizer.ts';
