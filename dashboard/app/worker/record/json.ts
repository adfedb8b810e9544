import { isObject, type JsonObject } from '#client/clinical';

/** JSON of a record's bytes, whoever wrote them; undefined when they are none. */
export function parseRecordJson(bytes: Uint8Array): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
