import { at, objectsOf, type JsonObject } from '../../resource.ts';
import {
  conceptCodes,
  conceptName,
  conceptNames,
  firstConceptCode,
  nonEmptyText,
} from '../../datatypes/codeable-concept.ts';
import { endIfExpired, statusFields, type DisplayDraft, type DisplayRule } from './rule.ts';
import { displayTimeAt, referenceText } from '../../meaning/element.ts';
import { fhirPeriodText } from '../../datatypes/value.ts';
import { referenceKeyOf } from '../../identity/reference.ts';
import { narrativeText } from '../../datatypes/narrative.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { claimsOwnWishes, ownWishesOf, speakerOf, type OwnWishes } from '../../identity/own-statement.ts';
import { writerPhrase } from '../../meaning/self-reported.ts';

/**
 * Lists what is refused and what is permitted. A nested provision is an exception that reverses its parent.
 */
function decisionsOf(provision: JsonObject, consent: JsonObject, context: RecordContext): Phrase[] {
  const { language } = context;
  const named = (...members: string[]): Phrase =>
    joinPhrases(members.flatMap((member) => conceptNames(provision[member], language)));
  const dataPeriod = fhirPeriodText(provision['dataPeriod']);
  const things = joinPhrases([
    named('code', 'class', 'securityLabel'),
    // The targets are not looked up, because a summary must not name an entry that the consent restricts.
    ...uniquePhrases(
      objectsOf(provision['data']).map(
        ({ reference }) =>
          nonEmptyText(at(reference, 'display')) ?? referenceKeyOf(reference) ?? keyedPhrase('unnamed'),
      ),
    ),
    isEmptyPhrase(dataPeriod) ? '' : keyedPhrase('recorded', { date: dataPeriod }),
  ]);
  const purpose = named('purpose');
  // The actor changes the meaning: "allows life support" differs from "allows the patient's agent: life
  // support".
  const who = objectsOf(provision['actor']).map(
    (actor) =>
      joinPhrases(
        [
          nonEmptyText(at(actor['role'], 'text')) ?? nonEmptyText(at(actor['role'], 'coding', 'display')),
          referenceText(actor['reference'], consent, context),
        ],
        ' ',
      ) ||
      (referenceKeyOf(actor['reference']) ?? keyedPhrase('unnamed')),
  );
  const decided = isEmptyPhrase(named('code', 'class'))
    ? joinPhrases([named('action'), things, purpose])
    : joinPhrases(
        [
          joinPhrases([named('action'), things], ': '),
          isEmptyPhrase(purpose) ? '' : keyedPhrase('because', { reason: purpose }),
        ],
        ' ',
      );
  const what = joinPhrases([joinPhrases(uniquePhrases(who)), decided], ': ');
  const type = firstConceptCode(provision['type']);
  const own = isEmptyPhrase(what)
    ? type === 'deny'
      ? keyedPhrase('consent-refused')
      : ''
    : type === 'deny'
      ? keyedPhrase('refuses', { what })
      : type === 'permit'
        ? keyedPhrase('allows', { what })
        : what;
  const inner = objectsOf(provision['provision']).flatMap((one) => decisionsOf(one, consent, context));
  // The outermost period is shown as the consent's time.
  const period = provision === consent['provision'] ? '' : fhirPeriodText(provision['period'], 'from-date');
  if (type === 'permit' && isEmptyPhrase(own) && !isEmptyPhrase(period))
    return [keyedPhrase('allows', { what: period }), ...inner];
  if (provision === consent['provision'] || isEmptyPhrase(own)) return uniquePhrases([own, ...inner]);
  const limits = joinPhrases([period, ...inner]);
  return [isEmptyPhrase(limits) ? own : [own, ' (', limits, ')']];
}

const wishesPhrase = ({ will, donation }: OwnWishes): Phrase =>
  joinPhrases(
    [
      will && keyedPhrase('living-will', { text: nonEmptyText(will) ?? '' }),
      donation && keyedPhrase(`donation.${donation}`),
    ],
    '; ',
  );

/** The name of a Consent that calls itself the patient's own statement. */
function wishesName(consent: JsonObject): Phrase {
  const speaker = speakerOf(consent);
  if (speaker === 'patient') return keyedPhrase('own-wishes');
  return joinPhrases([
    keyedPhrase(speaker === 'file' ? 'own-wishes-in-file' : 'wishes'),
    writerPhrase(consent),
  ]);
}

/** Displays a consent: the patient's treatment wishes, or who may see which data. */
export const consentRule: DisplayRule = (consent, context) => {
  const { language } = context;
  const status = statusFields(consent);
  const isDirective = conceptCodes([consent['scope'], consent['category']].flat()).some((code) =>
    /^(adr|dnr|acd|hcd|polst|treatment)$/i.test(code),
  );
  const category = joinPhrases(conceptNames(consent['category'], language));
  const decided = joinPhrases(
    objectsOf(consent['provision']).flatMap((provision) => decisionsOf(provision, consent, context)),
  );
  const given = displayTimeAt(consent, ['dateTime'], language);
  const period = displayTimeAt(consent, ['provision.period'], language);
  const startsLater = (period?.start ?? '').slice(0, 10) > (given?.start ?? '');
  const text = startsLater ? fhirPeriodText(at(consent, 'provision', 'period'), 'from-date') : null;
  const wishes = ownWishesOf(consent);
  const draft: DisplayDraft = {
    kind: 'alert',
    standing: status.standing,
    labels: [...status.labels, keyedPhrase(isDirective ? 'directive' : 'consent')],
    statement: isEmptyPhrase(category) ? conceptName(consent['scope'], language) : category,
    // Opting out reverses the meaning of a consent.
    qualifiers: conceptCodes(consent['policyRule']).some((code) => code.startsWith('OPTOUT'))
      ? [keyedPhrase('opted-out')]
      : [],
    value: joinPhrases([decided, isEmptyPhrase(decided) ? narrativeText(consent['text']) : '']),
    time: given === null ? period : { ...given, end: period?.end ?? null, text },
    ...(claimsOwnWishes(consent) && { statement: wishesName(consent) }),
    ...(wishes && { value: wishesPhrase(wishes) }),
  };
  return endIfExpired(draft, context);
};
