/** The people and teams to whom a message or a referral is addressed, and the keywords that name them. */
import { referenceKeyOf } from '../identity/reference.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';

/** Each doctor of a message takes one of its search tags. */
export const ADDRESSEES_MAX = 16;

/** The keyword that names a doctor's messages. @param doctor id in hex */
export const messageKeyword = (doctor: string): string => `message:${doctor}`;

/** The keyword of every message. Releases up to 0.4.0 did not add it, so readers can tell their messages by its absence. */
export const CONVERSATION_KEYWORD = 'message:all';

/** The keyword that finds the records of a referral. @param team id in hex */
export const referralKeyword = (team: string): string => `referral:${team}`;

/** The type and id that a reference names, either literally or by an identifier. */
export function partyOf(reference: JsonObject): { type: string; id: string } {
  const [type, id] = referenceKeyOf(reference)?.split('/') ?? [];
  return {
    type: textOf(reference['type']) ?? type ?? '',
    id: id ?? textOf(at(reference, 'identifier', 'value')) ?? '',
  };
}

const idsOf = (wanted: string, ...references: unknown[]): string[] =>
  references
    .flatMap((one) => objectsOf(one))
    .map(partyOf)
    .flatMap(({ type, id }) => (type === wanted && /^[0-9a-f]{64}$/.test(id) ? id : []))
    .slice(0, ADDRESSEES_MAX);

/** The hex ids of the teams that a ServiceRequest asks, or for which a Task answers. */
export function addressedTeams({ resourceType, performer, owner }: JsonObject): string[] {
  if (resourceType === 'ServiceRequest') return idsOf('CareTeam', performer);
  return resourceType === 'Task' ? idsOf('CareTeam', owner) : [];
}

export function addresseeKeywords(resource: JsonObject): string[] {
  const { resourceType, sender, recipient } = resource;
  return resourceType === 'Communication'
    ? [CONVERSATION_KEYWORD, ...idsOf('Practitioner', sender, recipient).map(messageKeyword)]
    : addressedTeams(resource).map(referralKeyword);
}

/** Whether a keyword marks its record as a message or a referral from its signer. */
export const isAddresseeKeyword = (keyword: string): boolean =>
  /^(?:message|referral):[0-9a-f]{64}$/.test(keyword);
