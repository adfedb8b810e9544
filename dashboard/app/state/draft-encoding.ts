/** Converts a form's values to and from the map of strings that the worker seals. */
import type { DraftValues } from '../worker/browser-store/drafts.ts';

/**
 * Marks a field that is stored as JSON. Strings are stored unchanged, for compatibility with earlier
 * releases.
 */
export const JSON_SUFFIX = ' json';

/**
 * Keys that are stored alongside the fields while a submission is unconfirmed. The id is the key's own name if
 * the form has been edited since, and in the drafts of early releases.
 */
export const SENT_ID = ' sent';
export const SENT_AT = ' sent at';
/** Present if every submission was turned down. The submission is kept, since a part of it may have been stored. */
export const REJECTED = ' rejected';
/** The key of the time at which the oldest value was typed. */
export const TYPED_AT = ' typed at';
/** The key of the labels under which the values were typed, as JSON by `textsIn`'s paths. */
export const FIELD_LABELS = ' labels';
/** The field that confirms a warning. */
export const CONFIRMATION = 'confirmedWarning';

/** Whether a draft was submitted, and no answer says what became of it. */
export const mayBeSent = (stored: DraftValues): boolean => SENT_ID in stored && !(REJECTED in stored);

/** Every text in a value, by its path. */
export const textsIn = (value: unknown, path = ''): [path: string, text: string][] =>
  typeof value === 'string'
    ? [[path, value]]
    : Object.entries(value ?? {}).flatMap(([name, inner]) => textsIn(inner, `${path}/${name}`));

/** Encodes the fields that differ from `initial`, so that an untouched default is computed afresh on restore. */
export function encodeDraft<V extends object>(values: V, initial: V): DraftValues {
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]: [string, unknown]): [string, string][] => {
      const json = JSON.stringify(value ?? null);
      if (json === JSON.stringify(initial[name as keyof V] ?? null)) return [];
      return [typeof value === 'string' ? [name, value] : [name + JSON_SUFFIX, json]];
    }),
  );
}

/** Decodes a draft. Fields that the form does not have, or that have another type now, are left out. */
export function decodeDraft<V extends object>(stored: DraftValues, initial: V): Partial<V> {
  return Object.fromEntries(
    Object.entries(initial).flatMap(([name, first]: [string, unknown]): [string, unknown][] => {
      const json = stored[name + JSON_SUFFIX];
      const value: unknown = json === undefined ? stored[name] : JSON.parse(json);
      if (value === undefined) return [];
      if (value === null) return [[name, null]];
      const isSameType = typeof value === typeof first && Array.isArray(value) === Array.isArray(first);
      return isSameType || first === null || first === undefined ? [[name, value]] : [];
    }),
  ) as Partial<V>;
}
