import type { JsonObject, Resource } from '../resource.ts';
import { isReinstated } from '../identity/reinstated.ts';
import { referenceText, resourceName } from '../meaning/element.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../wording/phrase.ts';
import { resourceSubject, type RecordContext } from '../meaning/record-context.ts';

/**
 * Resource types that get no identity warnings, because uncertainty about an author or a visit does not
 * change an entry's meaning.
 */
const BACKGROUND = /^(?:Patient|Practitioner|PractitionerRole|Organization|Location|Encounter)$/;
const CANDIDATES_SHOWN_MAX = 4;

/** Builds warnings for an uncertain subject, version, id or reference. */
export function identityWarnings(resource: JsonObject, context: RecordContext): Phrase[] {
  const { isSubjectUnsure, hasIdClash, unsureTargets } = context.doubtsAbout(resource);
  const name = isSubjectUnsure ? referenceText(resourceSubject(resource), resource, context) : '';
  const subject = isEmptyPhrase(name) ? keyedPhrase('subject-unsure') : keyedPhrase('recorded-for', { name });
  return [
    ...(isSubjectUnsure ? [subject] : []),
    ...unsureTargets
      .filter((targets) => !targets.every(isBackground))
      .map((targets) => targetWarning(targets, context)),
    ...(isReinstated(resource) ? [keyedPhrase('reinstated')] : []),
    ...(hasIdClash && !isBackground(resource) && !isReinstated(resource) ? [keyedPhrase('id-clash')] : []),
  ];
}

const isBackground = (resource: JsonObject): boolean => BACKGROUND.test(String(resource['resourceType']));

function targetWarning(targets: readonly Resource[], context: RecordContext): Phrase {
  const names = uniquePhrases(targets.map((one) => resourceName(one, context)));
  const shown = names.slice(0, CANDIDATES_SHOWN_MAX).map((one) => (isEmptyPhrase(one) ? '?' : one));
  const more = names.length > shown.length ? '…' : '';
  return keyedPhrase('link-unsure', { names: joinPhrases([...shown, more], ' / ') });
}
