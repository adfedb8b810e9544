/** #base: small mechanisms that every folder except `crypto/` may use. They run in browsers and import nothing. */
export { BoundedMap, BoundedSet } from './bounded-map.ts';
export {
  calendarDay,
  isCalendarDate,
  localDate,
  localDateTime,
  localStartMs,
  wallClockMs,
  whenOf,
  type CalendarDate,
  type When,
} from './calendar.ts';
export { CodedError } from './coded-error.ts';
export { DAY_MS, HOUR_MS, MINUTE_MS, PROXY_KEEP_ALIVE_MS } from './durations.ts';
export { KeyedQueue, SerialQueue } from './serial-queue.ts';
export { sleep } from './sleep.ts';
export {
  decodeTextFile,
  decodeTextFileLeniently,
  markedEncoding,
  parseJsonFile,
  strictDecoder,
} from './text-file.ts';
