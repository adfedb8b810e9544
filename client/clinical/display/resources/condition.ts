import { lookupOwn, type JsonObject } from '../../resource.ts';
import {
  bodySitePhrase,
  conceptExtensions,
  conceptName,
  conceptNames,
  firstConceptCode,
  lateralityPhrase,
} from '../datatypes/codeable-concept.ts';
import { absenceStatement } from '../summary/absence.ts';
import { fhirDateEndMs } from '../datatypes/date.ts';
import type { DisplayRule } from './rule.ts';
import { displayTimeAt } from '../datatypes/element.ts';
import type { DisplayMessageKey } from '../english.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase } from '../phrase.ts';
import { codedStatus } from '../status.ts';
import type { DisplayTime } from '../types.ts';

const STATES: Readonly<Record<string, DisplayMessageKey>> = {
  inactive: 'inactive',
  remission: 'remission',
  resolved: 'resolved',
  recurrence: 'recurrence',
  relapse: 'relapse',
};
/** Remission does not count as ended, because clinicians still need to know about the cancer. */
const ENDED: ReadonlySet<string> = new Set(['inactive', 'resolved']);
/** For each verification status: the label before the condition, and the status's own name shown after it. */
const CERTAINTY: Readonly<Record<string, readonly [label: DisplayMessageKey, own: DisplayMessageKey]>> = {
  unconfirmed: ['suspected', 'unconfirmed'],
  provisional: ['suspected', 'provisional'],
  differential: ['possible', 'differential'],
  refuted: ['ruled-out', 'refuted'],
};

/** The certainty letters of German diagnoses. A means that the coded diagnosis was ruled out. */
const LETTERS: Readonly<Record<string, string>> = { A: 'refuted', V: 'provisional', Z: 'after' };

const letterOf = (condition: JsonObject): string => {
  const [extension] = conceptExtensions(condition['code'], /diagnosesicherheit/i);
  return LETTERS[firstConceptCode(extension?.['valueCoding'] ?? extension?.['valueCode'])] ?? '';
};

/** The period from onset to abatement, with both ends as written. */
function onsetToAbatement(onset: DisplayTime | null, abatement: DisplayTime | null): DisplayTime | null {
  if (onset === null || abatement === null)
    return onset ?? (abatement && { ...abatement, start: null, end: abatement.start ?? abatement.end });
  const text = joinPhrases([
    onset.text,
    abatement.text === null ? '' : keyedPhrase('until', { end: abatement.text }),
  ]);
  return {
    start: onset.start,
    end: abatement.end ?? abatement.start,
    text: isEmptyPhrase(text) ? null : text,
  };
}

export const conditionRule: DisplayRule = (condition, context) => {
  const { language } = context;
  const absence = absenceStatement(condition);
  if (absence !== undefined) return { kind: 'condition', standing: 'excluded', statement: absence.text };
  const letter = letterOf(condition);
  const written = codedStatus(
    condition['verificationStatus'],
    ['confirmed', ...Object.keys(CERTAINTY)],
    language,
  );
  const course = codedStatus(condition['clinicalStatus'], ['active', ...Object.keys(STATES)], language);
  const verification = Object.hasOwn(CERTAINTY, letter) ? letter : written.code;
  const certainty = lookupOwn(CERTAINTY, verification);
  const clinical = course.code;
  const abatement = displayTimeAt(condition, ['abatement'], language);
  // Many systems never update `active`, but in FHIR R4 (con-4) a condition that has abated cannot be active.
  const hasAbated =
    abatement !== null && (fhirDateEndMs(abatement.end ?? abatement.start ?? '') ?? 0) < context.nowMs;
  const hasEnded =
    ENDED.has(clinical) ||
    ((clinical === '' || clinical === 'active') && hasAbated) ||
    condition['abatementBoolean'] === true;
  const state = lookupOwn(STATES, clinical) ?? (hasEnded ? 'resolved' : undefined);
  const severity = conceptName(condition['severity'], language);
  const onset = displayTimeAt(condition, ['onset'], language);
  const isDated = onset !== null || abatement !== null;
  return {
    kind: 'condition',
    standing: verification === 'refuted' ? 'excluded' : hasEnded ? 'ended' : 'current',
    labels: [
      state === undefined ? '' : keyedPhrase(state),
      letter === 'after' ? keyedPhrase('status-after') : '',
      certainty === undefined ? '' : keyedPhrase(certainty[0]),
    ],
    statement: conceptName(condition['code'], language),
    qualifiers: [
      bodySitePhrase(condition['bodySite'], language),
      lateralityPhrase(condition['code'], language),
      severity,
      ...(Array.isArray(condition['stage']) ? condition['stage'] : []).flatMap((stage: unknown) =>
        conceptNames((stage as Record<string, unknown> | null)?.['summary'], language),
      ),
      certainty === undefined ? '' : keyedPhrase(certainty[1]),
      written.unknown,
      course.unknown,
    ],
    time: isDated
      ? onsetToAbatement(onset, abatement)
      : asRecordedDate(displayTimeAt(condition, ['recordedDate'], language)),
  };
};

/** Labels a date as the recording date, so that it is not mistaken for the onset. */
export function asRecordedDate(time: DisplayTime | null): DisplayTime | null {
  return time?.start == null
    ? time
    : { ...time, text: keyedPhrase('recorded', { date: { date: time.start } }) };
}
