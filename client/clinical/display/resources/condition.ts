import { entryOf } from '../../resource.ts';
import type { JsonObject } from '../../resource.ts';
import { codeOf, extensionsOf, nameOf, namesOf, sideOf, siteOf } from '../datatypes/codeable-concept.ts';
import { absenceOf } from '../summary/absence.ts';
import { endMsOf } from '../datatypes/date.ts';
import type { TypeRule } from './rule.ts';
import { timeAt } from '../datatypes/element.ts';
import type { Word } from '../english.ts';
import { isEmpty, joined, say } from '../phrase.ts';
import type { ReadTime } from '../types.ts';

const STATES: Readonly<Record<string, Word>> = {
  inactive: 'inactive',
  remission: 'remission',
  resolved: 'resolved',
  recurrence: 'recurrence',
  relapse: 'relapse',
};
/** A cancer in remission is not over: who treats her must know of it. */
const ENDED: ReadonlySet<string> = new Set(['inactive', 'resolved']);
/** What stands before the condition, and the record's own word for it behind. */
const CERTAINTY: Readonly<Record<string, readonly [label: Word, own: Word]>> = {
  unconfirmed: ['suspected', 'unconfirmed'],
  provisional: ['suspected', 'provisional'],
  differential: ['possible', 'differential'],
  refuted: ['ruled-out', 'refuted'],
};

/** How sure a German diagnosis is, by the letter beside its code: A excludes what the code names. */
const LETTERS: Readonly<Record<string, string>> = { A: 'refuted', V: 'provisional', Z: 'after' };

const letterOf = (condition: JsonObject): string => {
  const [extension] = extensionsOf(condition['code'], /diagnosesicherheit/i);
  return LETTERS[codeOf(extension?.['valueCoding'] ?? extension?.['valueCode'])] ?? '';
};

/** From the onset to the end, each as it was written. */
function courseOf(onset: ReadTime | null, abatement: ReadTime | null): ReadTime | null {
  if (onset === null || abatement === null)
    return onset ?? (abatement && { ...abatement, start: null, end: abatement.start ?? abatement.end });
  const text = joined([onset.text, abatement.text === null ? '' : say('until', { end: abatement.text })]);
  return { start: onset.start, end: abatement.end ?? abatement.start, text: isEmpty(text) ? null : text };
}

export const conditionRule: TypeRule = (condition, context) => {
  const { language } = context;
  const absence = absenceOf(condition);
  if (absence !== undefined) return { kind: 'condition', standing: 'excluded', statement: absence.text };
  const letter = letterOf(condition);
  const written = codeOf(condition['verificationStatus']).toLowerCase();
  const verification = Object.hasOwn(CERTAINTY, letter) ? letter : written;
  const certainty = entryOf(CERTAINTY, verification);
  const clinical = codeOf(condition['clinicalStatus']).toLowerCase();
  const abatement = timeAt(condition, ['abatement'], language);
  // Many systems leave `active` standing; FHIR R4 (con-4) lets nothing that has abated be active.
  const hasAbated =
    abatement !== null && (endMsOf(abatement.end ?? abatement.start ?? '') ?? 0) < context.nowMs;
  const hasEnded =
    ENDED.has(clinical) ||
    ((clinical === '' || clinical === 'active') && hasAbated) ||
    condition['abatementBoolean'] === true;
  const state = entryOf(STATES, clinical) ?? (hasEnded ? 'resolved' : undefined);
  const severity = nameOf(condition['severity'], language);
  const onset = timeAt(condition, ['onset'], language);
  const isDated = onset !== null || abatement !== null;
  return {
    kind: 'condition',
    standing: verification === 'refuted' ? 'excluded' : hasEnded ? 'ended' : 'current',
    labels: [
      state === undefined ? '' : say(state),
      letter === 'after' ? say('status-after') : '',
      certainty === undefined ? '' : say(certainty[0]),
    ],
    statement: nameOf(condition['code'], language),
    qualifiers: [
      siteOf(condition['bodySite'], language),
      sideOf(condition['code'], language),
      severity,
      ...(Array.isArray(condition['stage']) ? condition['stage'] : []).flatMap((stage: unknown) =>
        namesOf((stage as Record<string, unknown> | null)?.['summary'], language),
      ),
      certainty === undefined ? '' : say(certainty[1]),
    ],
    time: isDated ? courseOf(onset, abatement) : recorded(timeAt(condition, ['recordedDate'], language)),
  };
};

/** The day of recording is not the day on which it began, and must not read like it. */
export function recorded(time: ReadTime | null): ReadTime | null {
  return time?.start == null ? time : { ...time, text: say('recorded', { date: { date: time.start } }) };
}
