import type { Clock } from '../datatypes/clock.ts';
import { addressOf, contactPointsOf, currentName, deathOf } from '../datatypes/person.ts';
import { objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { DESK_REQUEST_URL, isSameSurname, isStated, STATED_DETAIL_URL } from './stated-details.ts';
import { writtenMs } from './versions.ts';

/** The argument of `chart.setDetails`. A missing field stays as it is. */
export interface DetailsChange {
  /** Replaces her numbers, apart from a further one at work. An empty text removes them all. */
  readonly phone?: string;
  /** Replaces her addresses. An empty text removes them. */
  readonly address?: string;
  /** The new surname. The former name is kept, with the use `old`. */
  readonly family?: string;
}

/** The values that a `DetailsChange` replaces. */
export const typedDetailsOf = (
  person: JsonObject,
  clock: Clock = { nowMs: Date.now() },
): Required<DetailsChange> => ({
  phone: textOf(contactPointsOf(person).find(({ system }) => system !== 'email')?.['value']) ?? '',
  address: addressOf(person),
  family: textOf(currentName(person, clock)?.['family']) ?? '',
});

/**
 * The next version of a Patient.
 * @param shown the patient as the chart shows her, completed from imports
 * @param request the link of the desk's request that this version applies, and its sender's name
 */
export function withDetails(
  stored: Resource,
  { phone, address, family }: DetailsChange,
  nowMs: number,
  shown: Resource = stored,
  request?: { readonly link: string; readonly by: string },
): Resource {
  const next: Record<string, unknown> = { ...stored, text: undefined };
  const extension = objectsOf(stored['extension']).filter(({ url }) => !request || url !== DESK_REQUEST_URL);
  if (request) {
    const parts = Object.entries(request).map(([url, valueString]) => ({ url, valueString }));
    extension.push({ url: DESK_REQUEST_URL, extension: parts });
  }
  const set = (element: 'name' | 'telecom' | 'address', values: JsonObject[]): void => {
    next[element] = values.length === 0 ? undefined : values;
    if (!isStated(stored, element)) extension.push({ url: STATED_DETAIL_URL, valueCode: element });
  };
  if (phone !== undefined) set('telecom', withPhone(stored, phone.trim()));
  if (address !== undefined)
    set('address', address.trim() === '' ? [] : [{ use: 'home', text: address.trim() }]);
  if (family !== undefined) set('name', withSurname(stored, family.trim(), nowMs));
  // The Patient with the latest date decides, so a new date could hide an imported
  // death or age. Copying them is no remedy, because the copy would outlast an undone import.
  const wouldHide = (deathOf(shown) && !deathOf(stored)) || (shown['birthDate'] && !stored['birthDate']);
  const lastUpdated = new Date(Math.max(nowMs, writtenMs(stored) + 1)).toISOString();
  return {
    ...next,
    resourceType: 'Patient',
    extension,
    ...(wouldHide ? {} : { meta: { ...objectsOf(stored['meta'])[0], lastUpdated } }),
  };
}

/** Rank 1 marks the typed number, which a feed keeps before its own. */
function withPhone(stored: Resource, value: string): JsonObject[] {
  const [shown] = contactPointsOf(stored);
  const kept = objectsOf(stored['telecom']).filter((one) =>
    one === shown
      ? one['system'] === 'email'
      : one['system'] !== 'phone' || (one['use'] === 'work' && value !== ''),
  );
  return value === '' ? kept : [{ system: 'phone', value, rank: 1 }, ...kept];
}

function withSurname(stored: Resource, family: string, nowMs: number): JsonObject[] {
  const current = currentName(stored, { nowMs });
  const { given, prefix, suffix } = current ?? {};
  const others = objectsOf(stored['name'])
    .map((one) => (one === current ? { ...one, use: 'old' } : one))
    .filter((one: JsonObject) => one['use'] !== 'old' || !isSameSurname(one['family'], family));
  const text = current && given === undefined ? renamedText(current, family) : undefined;
  return [{ use: 'official', text, family, given, prefix, suffix }, ...others];
}

/** Keeps a given name that only the text has. If it is unknown which word is the surname, the whole text stays. */
function renamedText(name: JsonObject, family: string): string | undefined {
  const text = textOf(name['text']);
  if (text === undefined) return undefined;
  const parts = ` ${text} `.split(` ${textOf(name['family']) ?? family} `);
  return parts.length === 2 ? parts.join(` ${family} `).trim() : `${family} (${text})`;
}
