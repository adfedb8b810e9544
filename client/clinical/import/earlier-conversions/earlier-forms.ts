import { equalBytes } from '#crypto';
import type { ParsedItem, ParsedRecord } from '../import-item.ts';

/** Adds the bytes that earlier releases made of the same input to an item's `earlierForms`, each once. */
export function withForms(item: ParsedRecord, forms: readonly Uint8Array[]): ParsedRecord {
  const all = [item.bytes, ...(item.earlierForms ?? [])];
  for (const form of forms) if (!all.some((one) => equalBytes(one, form))) all.push(form);
  return all.length === 1 ? item : { ...item, earlierForms: all.slice(1) };
}

export const withForm = (item: ParsedItem, old: ParsedItem): ParsedItem =>
  item.kind === 'record' && old.kind === 'record'
    ? withForms(item, [old.bytes, ...(old.earlierForms ?? [])])
    : item;
