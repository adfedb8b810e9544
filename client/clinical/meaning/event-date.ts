/** Tells an entry that was copied long after its event from one that was written just now. */
import { DAY_MS, HOUR_MS } from '#base';
import { at, textOf, type JsonObject } from '../resource.ts';

/** The date, if it lies well before the time of storage. A clock may be an hour off, and a day has no time zone. */
export const dateBefore = (date: string | undefined, storedMs: number): string | undefined =>
  Date.parse(date ?? '') < storedMs - (date?.includes('T') ? HOUR_MS : 2 * DAY_MS) ? date : undefined;

/**
 * When a document's content was written, if that is not its `date`. A system that takes over old notes may index them
 * all today. A later creation is only that of a printout, and one up to 1 January 1970 stands for an empty date.
 */
export function earlierCreationOf(document: JsonObject): string | undefined {
  const creation = textOf(at(document, 'content', 'attachment', 'creation'));
  if (Date.parse(creation ?? '') < DAY_MS) return undefined;
  return dateBefore(creation, Date.parse(textOf(document['date']) ?? '') || Infinity);
}

/** The date on which a note, a report, a prescription or a statement says that it was written. */
export const authoredDateOf = (resource: JsonObject): string | undefined =>
  earlierCreationOf(resource) ??
  ['date', 'issued', 'authoredOn', 'dateAsserted', 'recordedDate', 'dateTime']
    .map((element) => textOf(resource[element]))
    .find(Boolean) ??
  textOf(at(resource, 'context', 'period', 'start'));
