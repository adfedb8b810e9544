/** The name, phone and address that a person gave for the chart. Imports only fill their gaps. */
import { fhirDateEndMs } from '../datatypes/date.ts';
import { contactPointsOf, currentName, deathOf } from '../datatypes/person.ts';
import { objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { keyedPhrase, type Phrase } from '../wording/phrase.ts';
import { authorshipOf } from './authorship.ts';
import { sourceNameOf } from './origin.ts';
import { isAccountReference, resourceKeyOf } from './reference.ts';
import { mayBeOtherPatient } from './undone-merge.ts';
import { writtenMs } from './versions.ts';

/** The extension that names an element which somebody typed. A removed value is therefore not a gap. */
export const STATED_DETAIL_URL = 'urn:phr-mesh:stated-detail';

/** The extension that names the newest request of a desk that a Patient includes. A key holder signs the version. */
export const DESK_REQUEST_URL = 'urn:phr-mesh:desk-request';

const DEATH_ELEMENTS = ['deceasedBoolean', 'deceasedDateTime'];

export const isStated = (person: JsonObject, element?: string): boolean =>
  objectsOf(person['extension']).some(
    ({ url, valueCode }) => url === STATED_DETAIL_URL && (element ?? valueCode) === valueCode,
  );

export function appliedRequestOf(person: JsonObject, part: 'link' | 'by' = 'link'): string | undefined {
  const request = objectsOf(person['extension']).find(({ url }) => url === DESK_REQUEST_URL);
  return textOf(objectsOf(request?.['extension']).find(({ url }) => url === part)?.['valueString']);
}

/** The chart's own Patient that was saved last, by the ledger's time. */
export const lastSavedPatient = (people: readonly Resource[]): Resource | undefined =>
  people
    .filter(
      (one) => !authorshipOf(one)?.isImported && (isStated(one) || isAccountReference(resourceKeyOf(one))),
    )
    .toSorted((a, b) => (authorshipOf(b)?.timeMs ?? 0) - (authorshipOf(a)?.timeMs ?? 0))[0];

/**
 * Completes the chart's own Patient, so that saving a phone number hides no hospital's number.
 * @param newestFirst the current Patients of the same person
 */
export function withGapsFilled(own: Resource, newestFirst: readonly Resource[]): Resource {
  const source = newestFirst.find((one) => one !== own);
  if (source === undefined) return own;
  const filled: Record<string, unknown> = { ...own };
  const fill = (element: string, value: unknown): void => {
    if (value !== undefined && !isStated(own, element)) filled[element] = value;
  };
  for (const element of ['gender', 'birthDate', 'name', 'address'])
    if ((own[element] ?? 'unknown') === 'unknown') fill(element, source[element]);
  fill('identifier', union(source['identifier'], own['identifier']));
  // The desk may have taken only an email address, or an older number.
  fill('telecom', union(own['telecom'], source['telecom']));
  if (isStated(own, 'telecom')) filled['telecom'] = union(own['telecom'], furtherContacts(own, source));
  return filled as Resource;
}

/**
 * Gives a Patient without a phone number or an address those of the newest import that has one, unless somebody removed
 * hers. Many sources do not date their Patient, or send only her name.
 */
export function withContacts(shown: Resource, newestFirst: readonly Resource[]): Resource {
  let result = shown;
  for (const [element, has] of Object.entries(CONTACTS)) {
    const source = newestFirst.find(
      (one) => has(one) && authorshipOf(one)?.isImported && !mayBeOtherPatient(one),
    );
    if (source && !has(shown) && !isStated(shown, element))
      result = { ...result, [element]: objectsOf([shown[element], source[element]].flat()) };
  }
  return result;
}

const CONTACTS = {
  telecom: ({ telecom }: Resource) => objectsOf(telecom).some(({ system }) => system === 'phone'),
  address: ({ address }: Resource) => address !== undefined,
};

/** The contacts of a source that a typed phone number does not replace: email addresses, and a further number at work. */
function furtherContacts(own: Resource, source: Resource): JsonObject[] {
  const typed = objectsOf(own['telecom']);
  const hasPhone = typed.some(({ system }) => system === 'phone');
  const [replaced] = contactPointsOf(source);
  return objectsOf(source['telecom']).filter(
    (one) =>
      !typed.some(({ value }) => value === one['value']) &&
      (one['system'] === 'email' || (hasPhone && one['use'] === 'work' && one !== replaced)),
  );
}

/**
 * Gives a Patient the death that any of her sources states, unless another is known to have denied it later. Many sources
 * do not date their Patient, so the newest one cannot decide alone.
 * @param newestFirst the current Patients of the same person
 */
export function withKnownDeath(shown: Resource, newestFirst: readonly Resource[]): Resource {
  const denial = newestFirst.find(deniesDeath);
  const death = newestFirst.find((one) => deathOf(one) && !(denial && writtenMs(denial) > statedMs(one)));
  return withDeathOf(shown, death ?? denial ?? {});
}

/** A Patient that says the same about a death as `source`. */
export function withDeathOf(shown: Resource, source: JsonObject): Resource {
  if (DEATH_ELEMENTS.every((element) => source[element] === shown[element])) return shown;
  const result: Record<string, unknown> = { ...shown };
  for (const element of DEATH_ELEMENTS)
    if (source[element] === undefined) delete result[element];
    else result[element] = source[element];
  return result as Resource;
}

const deniesDeath = (person: Resource): boolean =>
  person['deceasedBoolean'] === false && deathOf(person) === null;

const statedMs = (person: Resource): number =>
  writtenMs(person) ||
  (fhirDateEndMs(deathOf(person)?.date ?? '') ?? authorshipOf(person)?.timeMs ?? Infinity);

/**
 * Says that one source reports a death and that another may have denied it later; '' if none has. Many systems send
 * "alive" by default, and a false death does harm too, so only somebody who writes in the chart can settle that.
 * @param newestFirst the current Patients of the same person
 */
export function deathDispute(newestFirst: readonly Resource[]): Phrase {
  const deniedMs = (one: Resource): number => writtenMs(one) || (authorshipOf(one)?.timeMs ?? Infinity);
  const nameOf = (one: Resource): Phrase =>
    authorshipOf(one)?.isImported === false
      ? keyedPhrase('this-chart')
      : (sourceNameOf(one) ?? keyedPhrase('unnamed-source'));
  for (const death of newestFirst.filter(deathOf)) {
    const denials = newestFirst.filter((one) => deniesDeath(one) && deniedMs(one) > statedMs(death));
    const isSettled = denials.some((one) => authorshipOf(one)?.isImported === false && writtenMs(one) > 0);
    const denial = denials.find((one) => authorshipOf(one)?.isImported !== false);
    if (denial && !isSettled)
      return keyedPhrase('death-disputed', { death: nameOf(death), denial: nameOf(denial) });
  }
  return '';
}

function union(...lists: unknown[]): JsonObject[] | undefined {
  const all = new Map(
    objectsOf(lists.flat()).map((one) => [JSON.stringify([one['system'], one['value']]), one]),
  );
  return all.size > 0 ? [...all.values()] : undefined;
}

export const isSameSurname = (a: unknown, b: unknown): boolean =>
  textOf(a)?.toUpperCase() === textOf(b)?.toUpperCase();

/** The names that a typed surname has replaced. No feed or profile may bring one back. */
const retiredNames = (person: JsonObject): JsonObject[] =>
  isStated(person, 'name') ? objectsOf(person['name']).filter(({ use }) => use === 'old') : [];

export const isRetiredName = (person: JsonObject, name: JsonObject | undefined): boolean =>
  retiredNames(person).some(({ family }) => isSameSurname(family, name?.['family']));

export const formerNames = (person: JsonObject): JsonObject[] =>
  objectsOf(person['name']).filter(({ use }) => use === 'old' || use === 'maiden');

/**
 * The names that replace a Patient's, followed by the surnames that they drop, so that those keep finding her. A given name
 * that is corrected is not kept, because it may have been her twin's.
 */
export function withFormerSurnames(stored: JsonObject, names: readonly JsonObject[]): JsonObject[] {
  const clock = { nowMs: Date.now() };
  const before = currentName(stored, clock);
  const after = currentName({ name: names }, clock);
  const all: JsonObject[] = [...(before ? [{ ...before, use: 'old' }] : []), ...formerNames(stored)];
  const dropped = all.filter(
    ({ family }, i) =>
      textOf(family) && ![...names, ...all.slice(0, i)].some((one) => isSameSurname(one['family'], family)),
  );
  const given = after?.['given'];
  const isCorrected = JSON.stringify(before?.['given']) !== JSON.stringify(given);
  return [
    ...names,
    ...dropped.map((one) => (isCorrected ? { use: one['use'], family: one['family'], given } : one)),
  ];
}
