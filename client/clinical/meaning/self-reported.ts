/** A patient's own statements: a laboratory result that she or a guardian copied from paper, and her wishes. */
import { codingsOf, objectsOf, textOf, type JsonObject } from '../resource.ts';

const CODING = { system: 'urn:phr-mesh:writer', code: 'self-reported' };

/**
 * The members that mark a copied result. FHIR's `preliminary` includes "unverified". Release 0.6.0 shows the method's
 * text, and keeps the last final result beside a preliminary one.
 */
export const SELF_REPORTED = { status: 'preliminary', method: { coding: [CODING], text: 'self-reported' } };

export const isSelfReported = ({ status, method }: JsonObject): boolean =>
  status === SELF_REPORTED.status && isMarked(method);

const isMarked = (concept: unknown): boolean =>
  codingsOf(concept).some(({ system, code }) => system === CODING.system && code === CODING.code);

/**
 * The category of a Consent that holds a patient's own wishes. Its text says so to the readers that show no
 * author, such as a banner or another system.
 */
export const OWN_WISHES = {
  coding: [{ system: 'http://terminology.hl7.org/CodeSystem/consentcategorycodes', code: 'acd' }, CODING],
  text: 'Patient’s own statement, not a clinician’s order',
};
export const LIVING_WILL_PREFIX = 'Living will: ';
export const DONATION_WISHES = { yes: 'Wishes to donate organs', no: 'Does not wish to donate organs' };

export interface OwnWishes {
  readonly will: string;
  readonly donation: keyof typeof DONATION_WISHES | '';
}

/** Undefined unless the resource is such a Consent, and provides nothing else. */
export function ownWishesOf({ category, provision }: JsonObject): OwnWishes | undefined {
  const [{ code, ...rest } = {}] = objectsOf(provision);
  const texts = objectsOf(code).map(({ text }) => textOf(text) ?? '');
  const will =
    texts.find((text) => text.startsWith(LIVING_WILL_PREFIX))?.slice(LIVING_WILL_PREFIX.length) ?? '';
  const donation = (['yes', 'no'] as const).find((one) => texts.includes(DONATION_WISHES[one])) ?? '';
  const isWhole = Object.keys(rest).length === 0 && [will, donation].filter(Boolean).length === texts.length;
  return isWhole && isMarked(category) ? { will, donation } : undefined;
}
