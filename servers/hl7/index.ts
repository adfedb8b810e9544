/** Receives HL7 v2 messages inside the FHIR server. `#client/clinical/hl7` converts them. */
export { ArrivalLists } from './arrival-lists.ts';
export type { Hl7FeedInit, Wards } from './feed-init.ts';
export { Hl7Feed } from './feed.ts';
export { HeldReporter } from './held-reporter.ts';
export { Inbox } from './inbox.ts';
export { MllpServer, type MllpServerInit } from './mllp.ts';
export { Hl7Monitor } from './monitor.ts';
export { QueuePage } from './queue-page.ts';
export type { HeldDetail, HeldList, HeldMessage } from './queue-views.ts';
export { hasUnusedAuthority } from './trust-anchors.ts';
export { callPager, UrgentAlarm } from './urgent-alarm.ts';
export { isFileInUse, SqliteFile } from '../sqlite-file.ts';
