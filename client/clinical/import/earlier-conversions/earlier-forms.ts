import { equalBytes } from '#crypto';
import type { ParsedItem } from '../import-item.ts';

/** Adds the bytes of `stored`, which an earlier release made of the same input, to an item's `earlierForms`. */
export function withForm(item: ParsedItem, stored: ParsedItem): ParsedItem {
  if (item.kind !== 'record' || stored.kind !== 'record') return item;
  const known = item.earlierForms ?? [];
  const added = [stored.bytes, ...(stored.earlierForms ?? [])].filter(
    (form) => ![item.bytes, ...known].some((one) => equalBytes(one, form)),
  );
  return added.length === 0 ? item : { ...item, earlierForms: [...known, ...added] };
}
