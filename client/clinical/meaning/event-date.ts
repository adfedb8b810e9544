/** Tells an entry that was copied long after its event from one that was written just now. */
import { DAY_MS, HOUR_MS } from '#base';
import { at, textOf, type JsonObject } from '../resource.ts';

/** The date, if it lies well before the time of storage. A clock may be an hour off, and a day has no time zone. */
export const dateBefore = (date: string | undefined, storedMs: number): string | undefined =>
  Date.parse(date ?? '') < storedMs - (date?.includes('T') ? HOUR_MS : 2 * DAY_MS) ? date : undefined;

/** The date on which a note, a report, a prescription or a statement says that it was written. */
export const authoredDateOf = (resource: JsonObject): string | undefined =>
  ['date', 'issued', 'authoredOn', 'dateAsserted', 'recordedDate', 'dateTime']
    .map((element) => textOf(resource[element]))
    .find(Boolean) ?? textOf(at(resource, 'content', 'attachment', 'creation'));
