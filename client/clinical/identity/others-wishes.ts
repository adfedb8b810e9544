/** Wishes that somebody other than the patient wrote, which must not pass for her own statement. */
import { RESTRICTED_LABEL } from '../cda/confidentiality.ts';
import { objectsOf, type Resource } from '../resource.ts';
import { claimsOwnWishes, DIRECTIVE_CODING, isBySomebodyElse, isOwnCategory } from './own-statement.ts';

const OTHERS_WISHES = { coding: [DIRECTIVE_CODING], text: 'Wishes, not written by the patient' };

/** Takes the patient's name off wishes that somebody else wrote, for readers who cannot check the author. */
export const withoutFalseClaim = (resource: Resource): Resource =>
  claimsOwnWishes(resource) && isBySomebodyElse(resource) ? disclaimed(resource) : resource;

/**
 * Somebody else's rewording of her wishes, as a new entry that stands beside hers. It does not take her date.
 * @param isWithheld whether hers is kept out of shares, as a new version would be
 */
export function separateWishes(reworded: Resource, hers: Resource, isWithheld: boolean): Resource {
  const { id: _id, meta, text: _text, dateTime, ...rest } = disclaimed(reworded);
  const security = isWithheld ? [RESTRICTED_LABEL] : objectsOf(meta)[0]?.['security'];
  return {
    ...rest,
    ...(security !== undefined && { meta: { security } }),
    ...(dateTime !== undefined && dateTime !== hers['dateTime'] && { dateTime }),
  };
}

function disclaimed({ performer: _performer, ...consent }: Resource): Resource {
  const others = objectsOf(consent['category']).filter((one) => !isOwnCategory(one));
  const hasOwnRule = objectsOf(consent['policyRule']).some(isOwnCategory);
  return {
    ...consent,
    category: [OTHERS_WISHES, ...others],
    ...(hasOwnRule && { policyRule: { text: OTHERS_WISHES.text } }),
  };
}
