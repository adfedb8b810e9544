/** Reads the PID and MRG segments. */
import { lookupOwn, type JsonObject } from '../resource.ts';
import { compact, dateTime, localSystem, TERMINOLOGY } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import type { Field, Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

const REPETITIONS_MAX = 32;
const GENDERS: Readonly<Record<string, string>> = { F: 'female', M: 'male', O: 'other', A: 'other' };
const NAME_USES: Readonly<Record<string, string>> = { L: 'official', M: 'maiden', N: 'nickname' };
const ADDRESS_USES: Readonly<Record<string, string>> = {
  H: 'home',
  B: 'work',
  O: 'work',
  C: 'temp',
  BA: 'old',
};
/** Birthplace and country of origin, in HL7 table 0190. */
const BIRTH_ADDRESSES = new Set(['N', 'BDL', 'BR', 'F']);
/** Account, visit, subscriber and member numbers. An authority may issue them from the same range as patient numbers. */
const IMPERSONAL_TYPES = new Set(['AN', 'VN', 'SN', 'MB']);

/**
 * Reads the demographics as elements of a FHIR Patient. `null` deletes an element, and `undefined` leaves it
 * unchanged.
 */
export function readDemographics(pid: Segment, context: SenderContext): JsonObject {
  const list = (position: number, read: (field: Field) => JsonObject): JsonObject[] | null | undefined => {
    if (pid.isNull(position)) return null;
    if (position === 5 || isBounded(pid, position))
      return compact({ all: boundedRepetitions(pid, position).map(read) }).all;
    context.problems.add(`PID-${position} is too long`);
    return undefined;
  };
  return {
    name: list(5, humanName) ?? undefined,
    // A birth at 2400 must not move to the next day.
    birthDate: dateTime(pid, 7, { ...context, zone: 0, hasStrictTimes: true })?.slice(0, 10),
    gender: pid.isNull(8) ? null : lookupOwn(GENDERS, pid.at(8).toUpperCase()),
    address: list(11, address),
    telecom: list(13, contactPoint),
    deceased:
      dateTime(pid, 29, context) ??
      lookupOwn({ Y: true, N: false }, pid.at(30)) ??
      (pid.isNull(30) ? null : undefined),
  };
}

/** Reads CX identifiers, with medical record numbers first. */
export function readIdentifiers(
  segment: Segment,
  positions: readonly number[],
  context: SenderContext,
): JsonObject[] {
  return positions
    .flatMap((position) => boundedRepetitions(segment, position))
    .filter((field) => field.at(1) !== '' && !IMPERSONAL_TYPES.has(field.at(5)))
    .toSorted((a, b) => Number(b.at(5) === 'MR') - Number(a.at(5) === 'MR'))
    .map((field) =>
      compact({
        type: field.at(5) && { coding: [{ system: `${TERMINOLOGY}/v2-0203`, code: field.at(5) }] },
        system: identifierSystem(field, context),
        value: field.at(1),
      }),
    );
}

function identifierSystem(field: Field, { authorities, facility }: SenderContext): string {
  const [universal, kind, type] = [field.at(4, 2), field.at(4, 3), field.at(5) || 'MR'];
  // Prefer the universal id, because two hospitals can use the same short name.
  const name = universal || field.at(4, 1) || `@${facility}`;
  const declared =
    authorities?.get(`${name}:${type}`) ?? (type === 'MR' ? authorities?.get(name) : undefined);
  if (declared !== undefined) return declared;
  if (kind === 'ISO' && /^[0-2][.\d]+$/.test(universal)) return `urn:oid:${universal}`;
  return kind === 'URI' && /^\w+:\S+$/.test(universal)
    ? universal
    : localSystem('number', facility, name, type);
}

const isBounded = (segment: Segment, position: number): boolean =>
  segment.repetitions(position).length <= REPETITIONS_MAX &&
  segment.raw(position).length <= 256 * REPETITIONS_MAX;

function boundedRepetitions(segment: Segment, position: number): Field[] {
  if (isBounded(segment, position)) return segment.repetitions(position);
  throw new Hl7Error(
    'too-large',
    `${segment.name}-${position} is too long or repeats more than ${REPETITIONS_MAX} times`,
  );
}

function humanName(xpn: Field): JsonObject {
  if (xpn.at(1, 1) + xpn.at(2) === '') return {};
  const use = lookupOwn(NAME_USES, xpn.at(7));
  return {
    use,
    family: xpn.at(1, 1),
    given: [xpn.at(2), xpn.at(3)],
    prefix: [xpn.at(5)],
    suffix: [xpn.at(4)],
  };
}

function address(xad: Field): JsonObject {
  const street = xad.at(1, 1) || `${xad.at(1, 2)} ${xad.at(1, 3)}`.trim();
  const parts = compact({
    line: [street, xad.at(2)],
    city: xad.at(3),
    state: xad.at(4),
    postalCode: xad.at(5),
    country: xad.at(6),
  });
  if (BIRTH_ADDRESSES.has(xad.at(7)) || Object.keys(parts).length === 0) return {};
  return { use: lookupOwn(ADDRESS_USES, xad.at(7)), ...parts };
}

function contactPoint(xtn: Field): JsonObject {
  const parts = [xtn.at(5).replace(/^(?=\d)/, '+'), xtn.at(6), xtn.at(7)].filter(Boolean);
  const value = xtn.at(1) || xtn.at(12) || parts.join(' ') || xtn.at(4);
  if (value === '') return {};
  return { system: value.includes('@') ? 'email' : xtn.at(3) === 'FX' ? 'fax' : 'phone', value };
}
