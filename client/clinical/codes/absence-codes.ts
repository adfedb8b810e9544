import { codingsOf, lookupOwn } from '../resource.ts';

/** SNOMED CT situations with the meaning of an IPS code. */
const SNOMED: Readonly<Record<string, string>> = {
  '716186003': 'no-known-allergies',
  '160244002': 'no-known-allergies',
  '409137002': 'no-known-medication-allergies',
  '429625007': 'no-known-food-allergies',
  '428607008': 'no-known-environmental-allergies',
  '160245001': 'no-known-problems',
  '787481004': 'no-known-medications',
  '787480003': 'no-known-procedures',
  '787482006': 'no-known-immunizations',
  '787483001': 'no-known-devices',
};

/** The IPS absent and unknown codes that a concept has or implies. */
export const absenceCodesOf = (concept: unknown): string[] =>
  codingsOf(concept).flatMap(({ system, code }) => {
    if (/absent-unknown/.test(system)) return code;
    return /(snomed\.info\/sct|113883\.6\.96)$/.test(system) ? (lookupOwn(SNOMED, code) ?? []) : [];
  });
