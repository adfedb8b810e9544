import { lookupOwn, objectsOf } from '../../resource.ts';
import {
  bodySitePhrase,
  conceptName,
  conceptNames,
  lateralityPhrase,
} from '../../datatypes/codeable-concept.ts';
import { absenceStatement } from '../../meaning/absence.ts';
import { timePhrase } from '../line.ts';
import type { DisplayRule } from './rule.ts';
import { displayTimeAt, type DisplayTime } from '../../meaning/element.ts';
import type { DisplayMessageKey } from '../../wording/english.ts';
import { joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { abatementOf, conditionStanding, hasDoubtfulEnd } from '../../meaning/standing.ts';

/** For each verification status: the label before the condition, and the status's own name shown after it. */
const CERTAINTY: Readonly<Record<string, readonly [label: DisplayMessageKey, own: DisplayMessageKey]>> = {
  unconfirmed: ['suspected', 'unconfirmed'],
  provisional: ['suspected', 'provisional'],
  differential: ['possible', 'differential'],
  refuted: ['ruled-out', 'refuted'],
};

/** The period from onset to abatement, with both ends as written. */
function onsetToAbatement(onset: DisplayTime | null, abatement: DisplayTime | null): DisplayTime | null {
  if (abatement === null) return asOnset(onset);
  const dates = { start: onset?.start ?? null, end: abatement.end ?? abatement.start, text: null };
  if ((onset?.text ?? abatement.text) === null) return dates;
  // A text is shown in place of the dates, so it must include both ends.
  const end = abatement.text ?? { date: dates.end ?? '' };
  return { ...dates, text: joinPhrases([timePhrase(onset), keyedPhrase('until', { end })]) };
}

export const conditionRule: DisplayRule = (condition, context) => {
  const { language } = context;
  const absence = absenceStatement(condition);
  if (absence !== undefined) return { kind: 'condition', standing: 'excluded', statement: absence.text };
  const { standing, verification, course, state, isHistory } = conditionStanding(condition, context);
  const certainty = lookupOwn(CERTAINTY, verification.code);
  const stated = abatementOf(condition, language);
  const isDoubted = standing === 'current' && stated !== null && hasDoubtfulEnd(condition);
  const doubtedEnd = isDoubted && course.code === 'active' ? stated.text : undefined;
  const abatement = doubtedEnd ? null : stated;
  const severity = conceptName(condition['severity'], language);
  const onset = displayTimeAt(condition, ['onset'], language);
  const isDated = onset !== null || abatement !== null;
  return {
    kind: 'condition',
    standing,
    labels: [
      state === undefined ? '' : keyedPhrase(state),
      isDoubted && !doubtedEnd ? keyedPhrase('unchecked-end') : '',
      isHistory ? keyedPhrase('status-after') : '',
      certainty === undefined ? '' : keyedPhrase(certainty[0]),
    ],
    statement: conceptName(condition['code'], language),
    qualifiers: [
      bodySitePhrase(condition['bodySite'], language),
      lateralityPhrase(condition['code'], language),
      severity,
      ...objectsOf(condition['stage']).flatMap(({ type, summary }, _, all) =>
        conceptNames(summary, language).map((name) =>
          all.length > 1 ? joinPhrases([conceptName(type, language), name], ': ') : name,
        ),
      ),
      certainty === undefined ? '' : keyedPhrase(certainty[1]),
      verification.unknown,
      course.unknown,
      doubtedEnd ? keyedPhrase('active-despite-end', { end: doubtedEnd }) : '',
    ],
    time: isDated
      ? onsetToAbatement(onset, abatement)
      : asRecordedDate(displayTimeAt(condition, ['recordedDate'], language)),
  };
};

/** Labels a period as that of the onset, so that its end is not mistaken for a recovery. */
export function asOnset(time: DisplayTime | null): DisplayTime | null {
  if (time?.end == null || time.end === time.start) return time;
  const when: Phrase = time.start === null ? ['≤ ', { date: time.end }] : timePhrase(time);
  return { ...time, text: keyedPhrase('onset', { time: when }) };
}

/** Labels a date as the recording date, so that it is not mistaken for the onset. */
export function asRecordedDate(time: DisplayTime | null): DisplayTime | null {
  return time?.start == null
    ? time
    : { ...time, text: keyedPhrase('recorded', { date: { date: time.start } }) };
}
