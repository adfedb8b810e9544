import { at, objectsOf } from '../../resource.ts';
import type { JsonObject } from '../../resource.ts';
import { codeOf, codesOf, filled, nameOf, namesOf } from '../datatypes/codeable-concept.ts';
import { byStatus, untilItsEnd } from './rule.ts';
import type { Draft, TypeRule } from './rule.ts';
import { referenceText, timeAt } from '../datatypes/element.ts';
import { narrativeText } from '../datatypes/narrative.ts';
import { eachOnce, isEmpty, joined, say } from '../phrase.ts';
import type { Phrase } from '../phrase.ts';
import type { RecordContext } from '../record-context.ts';

/** What is refused and what is allowed: an exception inside a provision says the opposite of what stands around it. */
function decisionsOf(provision: JsonObject, consent: JsonObject, context: RecordContext): Phrase[] {
  const { language } = context;
  const named = (...members: string[]): Phrase =>
    joined(members.flatMap((member) => namesOf(provision[member], language)));
  const [things, purpose] = [named('code', 'class'), named('purpose')];
  // "Allows life support" and "allows her agent: life support" are not the same wish.
  const who = objectsOf(provision['actor']).map((actor) =>
    joined(
      [
        filled(at(actor['role'], 'text')) ?? filled(at(actor['role'], 'coding', 'display')),
        referenceText(actor['reference'], consent, context),
      ],
      ' ',
    ),
  );
  const decided = isEmpty(things)
    ? joined([named('action'), purpose])
    : joined([things, isEmpty(purpose) ? '' : say('because', { reason: purpose })], ' ');
  const what = joined([joined(eachOnce(who)), decided], ': ');
  const type = codeOf(provision['type']);
  const own = isEmpty(what)
    ? ''
    : type === 'deny'
      ? say('refuses', { what })
      : type === 'permit'
        ? say('allows', { what })
        : what;
  const inner = objectsOf(provision['provision']).flatMap((one) => decisionsOf(one, consent, context));
  return eachOnce([own, ...inner]);
}

/** What she wants done or not done, or whom she lets see what. */
export const consentRule: TypeRule = (consent, context) => {
  const { language } = context;
  const status = byStatus(consent);
  const isDirective = codesOf([consent['scope'], consent['category']].flat()).some((code) =>
    /^(adr|dnr|acd|hcd|polst|treatment)$/i.test(code),
  );
  const category = joined(namesOf(consent['category'], language));
  const decided = joined(
    objectsOf(consent['provision']).flatMap((provision) => decisionsOf(provision, consent, context)),
  );
  const given = timeAt(consent, ['dateTime'], language);
  const period = timeAt(consent, ['provision.period'], language);
  const draft: Draft = {
    kind: 'alert',
    standing: status.standing,
    labels: [...status.labels, say(isDirective ? 'directive' : 'consent')],
    statement: isEmpty(category) ? nameOf(consent['scope'], language) : category,
    value: joined([decided, isEmpty(decided) ? narrativeText(consent['text']) : '']),
    time: given === null ? period : { ...given, end: period?.end ?? null },
  };
  return untilItsEnd(draft, context.nowMs);
};
