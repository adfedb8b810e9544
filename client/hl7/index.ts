/** Receives HL7 v2 messages inside the FHIR server. `#client/clinical/hl7` converts them. */
export { Hl7Feed, type Hl7FeedInit } from './feed.ts';
export { Inbox } from './inbox.ts';
export { MllpServer } from './mllp.ts';
export { QueuePage } from './queue-page.ts';
export type { HeldDetail, HeldList, HeldMessage } from './queue-views.ts';
export { UrgentAlarm } from './urgent-alarm.ts';
export { isFileInUse } from '../sqlite-file.ts';
