import { objectsOf } from '../../resource.ts';
import type { JsonObject } from '../../resource.ts';
import { namesOf } from '../datatypes/codeable-concept.ts';
import { endMsOf } from '../datatypes/date.ts';
import { joined, say } from '../phrase.ts';
import type { Phrase } from '../phrase.ts';
import type { Reading, ReadKind } from '../types.ts';
import type { RecordContext } from '../record-context.ts';
import { statusRuleOf } from '../status.ts';

/** What the rule of one type says; `readingOf` adds what holds for all types. */
export type Draft = Partial<Omit<Reading, 'type' | 'isSafe' | 'kind' | 'statement'>> & {
  readonly kind: ReadKind;
  readonly statement: Phrase;
};
export type TypeRule = (resource: JsonObject, context: RecordContext) => Draft;

/** Standing and label by the status, which most types have. @param lasts it goes on until it ends, as a plan does */
export function byStatus(resource: JsonObject, lasts = false): Pick<Reading, 'standing' | 'labels'> {
  const { standing, word } = statusRuleOf(resource, lasts);
  return { standing, labels: word === undefined ? [] : [say(word)] };
}

/** What has an end behind the reader is over: real systems leave flags, orders and devices `active` for years. */
export function untilItsEnd(draft: Draft, nowMs: number): Draft {
  const endMs = endMsOf(draft.time?.end ?? '') ?? Infinity;
  return draft.standing === 'current' && endMs < nowMs
    ? { ...draft, standing: 'ended', labels: [say('ended'), ...(draft.labels ?? [])] }
    : draft;
}

/** Why a thing was not done, or ended. */
export const reasonsOf = (resource: JsonObject, language: string): Phrase =>
  joined([
    ...namesOf(resource['statusReason'], language),
    ...namesOf(resource['cancelationReason'], language),
    ...objectsOf(resource['statusReasonCodeableConcept']).flatMap((one) => namesOf(one, language)),
  ]);
