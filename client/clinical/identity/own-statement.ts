/**
 * A patient's own statements. A code in the resource says that it is one, but anybody can write that code, so only
 * its authorship makes it hers.
 */
import { codingsOf, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { authorshipOf, isClinicianKind, type AuthorKind } from './authorship.ts';
import { claimedAuthorOf } from './origin.ts';

export const OWN_STATEMENT_CODING = { system: 'urn:phr-mesh:writer', code: 'self-reported' };

export const hasOwnStatementCode = (concept: unknown): boolean =>
  codingsOf(concept).some(
    ({ system, code }) => system === OWN_STATEMENT_CODING.system && code === OWN_STATEMENT_CODING.code,
  );

/**
 * Whose words a version holds. `file`: an imported file says that they are the patient's, and she has not vouched for
 * that by importing her own export. A resource from outside a chart has only its own word.
 */
export function speakerOf(resource: unknown): AuthorKind | 'file' {
  const author = authorshipOf(resource);
  if (author === undefined) return 'patient';
  const writer = author.repeats ?? author.kind;
  if (!author.isImported) return writer;
  const speaker = author.claimed ?? writer;
  if (speaker !== 'patient') return speaker;
  const isVouched = writer === 'patient' && author.claimed && !claimedAuthorOf(resource)?.isImported;
  return isVouched ? 'patient' : 'file';
}

/** Whether a version is known not to hold the patient's words. */
export const isBySomebodyElse = (resource: unknown): boolean =>
  !['patient', 'file'].includes(speakerOf(resource));

export const DIRECTIVE_CODING = {
  system: 'http://terminology.hl7.org/CodeSystem/consentcategorycodes',
  code: 'acd',
};

/**
 * The category of a Consent that holds a patient's own wishes. Its text says so to the readers that show no
 * author, such as another system.
 */
export const OWN_WISHES = {
  coding: [DIRECTIVE_CODING, OWN_STATEMENT_CODING],
  text: 'Patient’s own statement, not a clinician’s order',
};
export const LIVING_WILL_PREFIX = 'Living will: ';
export const DONATION_WISHES = { yes: 'Wishes to donate organs', no: 'Does not wish to donate organs' };

export interface OwnWishes {
  readonly will: string;
  readonly donation: keyof typeof DONATION_WISHES | '';
}

/** Undefined unless the resource is such a Consent, and provides nothing else. It may be anybody's; see `speakerOf`. */
export function ownWishesOf({ category, provision }: JsonObject): OwnWishes | undefined {
  const [{ code, ...rest } = {}] = objectsOf(provision);
  const texts = objectsOf(code).map(({ text }) => textOf(text) ?? '');
  const will =
    texts.find((text) => text.startsWith(LIVING_WILL_PREFIX))?.slice(LIVING_WILL_PREFIX.length) ?? '';
  const donation = (['yes', 'no'] as const).find((one) => texts.includes(DONATION_WISHES[one])) ?? '';
  const isWhole = Object.keys(rest).length === 0 && [will, donation].filter(Boolean).length === texts.length;
  return isWhole && hasOwnStatementCode(category) ? { will, donation } : undefined;
}

export const isOwnCategory = (concept: JsonObject): boolean =>
  hasOwnStatementCode(concept) || concept['text'] === OWN_WISHES.text;

/** Whether a Consent calls itself the patient's own statement, whatever it provides. */
export const claimsOwnWishes = ({ resourceType, category }: JsonObject): boolean =>
  resourceType === 'Consent' && objectsOf(category).some(isOwnCategory);

/** Whether `after` would put other words in place of the wishes that the patient wrote. A retraction has no words. */
export function rewordsOwnWishes(before: Resource | undefined, after: JsonObject): boolean {
  const speaker = speakerOf(before);
  // A clinician's version that only added a tag still holds her words.
  const isKept = speaker !== 'file' && isClinicianKind(speaker) && Boolean(authorshipOf(before)?.previous);
  const hers = before && (speaker === 'patient' || isKept) ? ownWishesOf(before) : undefined;
  if (hers === undefined || after['status'] === 'entered-in-error') return false;
  const next = ownWishesOf(after);
  return next?.will !== hers.will || next.donation !== hers.donation;
}
