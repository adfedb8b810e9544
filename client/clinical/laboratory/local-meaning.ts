/**
 * The entries of an institution's local codes that apply to one record. The writer stores them beside the resource, so
 * that the resource keeps its bytes and a reader at another institution needs no file.
 */
import { isObject, numberOf, objectsOf, textOf } from '../resource.ts';
import type { LocalLimit } from './urgent-limits.ts';

export interface LocalTest {
  /** The result's code, or its name if it has no code. */
  readonly code: string;
  readonly loinc: string;
  /** The default unit for a number that has none. */
  readonly unit?: string | undefined;
}

export interface LocalFlag {
  readonly flag: string;
  /** A code of HL7's ObservationInterpretation. */
  readonly means: string;
}

export interface LocalMeaning {
  readonly codes: readonly LocalTest[];
  readonly flags: readonly LocalFlag[];
  readonly limits: readonly LocalLimit[];
}

/**
 * Maximum size of a `LocalMeaning` as UTF-8 JSON. It is stored in the record's keyword list, so a larger one
 * is dropped.
 */
const MEANING_BYTES_MAX = 3000;

/** The codes of a CodeableConcept, with or without a system, and its text. */
export const labelsOf = (concept: unknown): string[] =>
  objectsOf(concept)
    .flatMap(({ coding, text }) => [...objectsOf(coding).map(({ code }) => code), text])
    .flatMap((label) => textOf(label)?.trim() ?? []);

export const mappingOf = (concept: unknown, local: LocalMeaning | undefined): LocalTest | undefined =>
  local?.codes.find(({ code }) => labelsOf(concept).includes(code));

/** Parses a `LocalMeaning` that another writer stored, dropping malformed entries. */
export function parseLocalMeaning(value: unknown): LocalMeaning | undefined {
  if (!isObject(value) || new TextEncoder().encode(JSON.stringify(value)).length > MEANING_BYTES_MAX)
    return undefined;
  const bound = (limit: unknown): number | null | undefined => (limit === null ? null : numberOf(limit));
  return {
    codes: objectsOf(value['codes']).flatMap(({ code, loinc, unit }) =>
      typeof code === 'string' && typeof loinc === 'string' ? { code, loinc, unit: textOf(unit) } : [],
    ),
    flags: objectsOf(value['flags']).flatMap(({ flag, means }) =>
      typeof flag === 'string' && typeof means === 'string' ? { flag, means } : [],
    ),
    limits: objectsOf(value['limits']).flatMap(({ test, unit, fromYears, belowYears, low, high }) =>
      typeof test === 'string' && typeof unit === 'string' && typeof fromYears === 'number'
        ? { test, unit, fromYears, belowYears: numberOf(belowYears), low: bound(low), high: bound(high) }
        : [],
    ),
  };
}
