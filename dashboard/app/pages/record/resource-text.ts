/** A resource's title and value as plain text. The first load needs these, but not the components. */
import { hasColumns, notedPhrase } from '#client/clinical';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { inOwnUnit } from './measurements/other-units.ts';

/**
 * Whether the resource is a report or a panel with several results. Its flags cover all of them, so they must not be
 * shown after the last one.
 */
export const hasSeveralResults = ({ type, value, parts }: ResourceDisplayView): boolean =>
  type === 'Observation'
    ? parts.length > (formatPhrase(value) === '' ? 1 : 0)
    : type === 'DiagnosticReport' && parts.length > 1;

/**
 * The resource's title. The `[Mass/volume]` in a LOINC name is dropped, since the value's unit says the same.
 */
export const resourceTitleText = ({ head, type }: ResourceDisplayView): string =>
  type === 'Observation'
    ? formatPhrase(head).replace(/ \[(?:[^\]]+\/(?:volume|mass|time|area)|Presence)\](?= in )/i, '')
    : formatPhrase(head);

/** Formats the value and its components on one line. */
export function resourceValueText(read: ResourceDisplayView): string {
  const { parts } = read;
  const isMarked = hasSeveralResults(read);
  const named = parts.map((part) => {
    const found = notedPhrase(isMarked ? part : { ...part, flags: [] });
    const text = formatPhrase(found);
    return listText([formatPhrase(part.name), hasColumns(text) ? `\n${text}` : text].filter(Boolean), ': ');
  });
  return listText([formatPhrase(inOwnUnit(read)), ...named].filter(Boolean), '; ');
}
