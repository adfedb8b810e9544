import { DAY_MS, HOUR_MS } from '#base';
import { at, codingsOf, isObject, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { conceptCodes, conceptName, firstConceptCode, nonEmptyText } from './codeable-concept.ts';
import { fhirDateEndMs, fhirDateStartMs } from './date.ts';
import type { DisplayMessageKey } from '../wording/english.ts';
import { decimalOf, decimalText } from './decimal.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../wording/phrase.ts';
import { notSaidIn } from './repetition.ts';
import { choiceText, fhirPeriodText, quantityText } from './value.ts';

const once = (period: number, periodUnit: string): JsonObject => ({ frequency: 1, period, periodUnit });
const daily = (frequency: number): JsonObject => ({ frequency, period: 1, periodUnit: 'd' });

/** The schedules denoted by the GTSAbbreviation codes in `Timing.code`. */
const ABBREVIATIONS: Readonly<Record<string, JsonObject>> = {
  QD: daily(1),
  BID: daily(2),
  TID: daily(3),
  QID: daily(4),
  WK: once(1, 'wk'),
  MO: once(1, 'mo'),
  QOD: once(2, 'd'),
  AM: { when: ['MORN'] },
  PM: { when: ['AFT'] },
  BED: { when: ['HS'] },
};
const abbreviated = (code: string): JsonObject | undefined =>
  /^Q\dH$/.test(code) ? once(Number(code[1]), 'h') : lookupOwn(ABBREVIATIONS, code);

/** The schedule of a `Timing.code`. A local code that has a name is not interpreted, nor is a local MO, which may be "morning". */
function codedSchedule(concept: unknown): JsonObject | undefined {
  const code = firstConceptCode(concept);
  const codings = codingsOf(concept).filter((one) => one.code === code);
  const isStandard = codings.some(({ system }) => /hl7\.org|113883\.5\.1022$/.test(system));
  return !isStandard && (code === 'MO' || codings.some(({ display = code }) => display !== code))
    ? undefined
    : abbreviated(code);
}

const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1000,
  min: 60_000,
  h: HOUR_MS,
  d: DAY_MS,
  wk: 7 * DAY_MS,
  mo: 30.44 * DAY_MS,
  a: 365.25 * DAY_MS,
};
const unitMs = (unit: unknown): number | undefined => lookupOwn(UNIT_MS, textOf(unit) ?? '');

/** The FHIR R4 EventTiming codes for which we have display text. */
const WHEN = /^((MORN|AFT|EVE)(\.early|\.late)?|NOON|NIGHT|P?HS|WAKE|[AP]?C[MDV]?)$/;
const DAYS = /^(mon|tue|wed|thu|fri|sat|sun)$/;

interface Span {
  readonly from: number;
  readonly to: number;
}

/** Reads a number or a range; undefined if it is malformed. */
function spanOf(repeat: JsonObject, member: string): Span | undefined {
  const from = decimalOf(repeat[member]);
  const to = repeat[`${member}Max`] === undefined ? from : decimalOf(repeat[`${member}Max`]);
  return from === undefined || to === undefined || from <= 0 || to < from ? undefined : { from, to };
}

/** Formats a count of times, days and so on, e.g. `2–3`. */
const numberOf = ({ from, to }: Span): number | string =>
  from === to ? from : `${decimalText(from)}–${decimalText(to)}`;
const timesText = (span: Span): Phrase =>
  span.from === 2 && span.to === 2 ? keyedPhrase('twice') : keyedPhrase('times', { count: numberOf(span) });

/**
 * Reports members that violate a FHIR rule or contradict each other. They are shown as written and not
 * interpreted.
 */
type Unclear = (...members: string[]) => Phrase;

/** How many times per period. A missing frequency defaults to one (FHIR R4, Timing.repeat.frequency). */
interface Frequency {
  readonly times: Span;
  readonly period: Span;
  readonly unit: string;
}
const RHYTHM = ['frequency', 'frequencyMax', 'period', 'periodMax', 'periodUnit'];

/**
 * Parses a frequency. Returns undefined if a part is missing: neither `3 times` nor `a week` is a complete
 * frequency (tim-2, tim-5, tim-6).
 */
function parseFrequency(repeat: JsonObject): Frequency | undefined {
  const period = spanOf(repeat, 'period');
  const isUsual = repeat['frequency'] === undefined && repeat['frequencyMax'] === undefined;
  const times = isUsual ? { from: 1, to: 1 } : spanOf(repeat, 'frequency');
  const unit = textOf(repeat['periodUnit']);
  return times === undefined || period === undefined || unit === undefined || unitMs(unit) === undefined
    ? undefined
    : { times, period, unit };
}

/** Formats a frequency, e.g. `once a week`, `every 8 hours` or `2–3 times a day`. */
function frequencyText({ times, period, unit }: Frequency): Phrase {
  if (period.from === 1 && period.to === 1)
    return [timesText(times), ' ', keyedPhrase(`per.${unit}` as DisplayMessageKey)];
  const every = keyedPhrase('every', {
    length: keyedPhrase(`length.${unit}` as DisplayMessageKey, { count: numberOf(period) }),
  });
  return times.to === 1 ? every : [timesText(times), ' ', every];
}

const rangeOf = (boundsRange: unknown): Phrase => choiceText({ boundsRange }, 'bounds', 'en');

/** The number of occurrences in the given length of time. */
const countIn = ({ times, period, unit }: Frequency, lengthMs: number): Span => ({
  from: (times.from * lengthMs) / (period.to * (unitMs(unit) ?? DAY_MS)),
  to: (times.to * lengthMs) / (period.from * (unitMs(unit) ?? DAY_MS)),
});

/** The overall duration, if the bounds give a length or both ends. */
function boundsMs({ boundsDuration, boundsPeriod }: JsonObject): number | undefined {
  if (isObject(boundsDuration)) {
    const [length, unit] = [decimalOf(boundsDuration['value']), unitMs(boundsDuration['code'])];
    return length === undefined || unit === undefined ? undefined : length * unit;
  }
  if (!isObject(boundsPeriod)) return undefined;
  const startMs = fhirDateStartMs(textOf(boundsPeriod['start']));
  const endMs = fhirDateEndMs(textOf(boundsPeriod['end']) ?? '');
  return startMs === undefined || endMs === undefined ? undefined : endMs - startMs;
}

/**
 * The total count (tim-8). It is unclear if the frequency is incomplete or implies a different total: many
 * systems write `count 1` for "one a day", which does not mean "once only".
 */
function totalText(repeat: JsonObject, rhythm: Frequency | undefined, unclear: Unclear): Phrase {
  if (repeat['count'] === undefined && repeat['countMax'] === undefined) return '';
  const count = spanOf(repeat, 'count');
  const lengthMs = boundsMs(repeat);
  const among = rhythm && lengthMs !== undefined ? countIn(rhythm, lengthMs) : { from: 0, to: Infinity };
  // The first and last periods may be partial.
  const slack = (rhythm?.times.to ?? 0) + among.to / 20;
  const isHalf = rhythm ? count?.to === 1 : RHYTHM.some((member) => repeat[member] !== undefined);
  return count === undefined || isHalf || count.to < among.from - slack || count.from > among.to + slack
    ? unclear('count', 'countMax')
    : keyedPhrase('in-all', { times: timesText(count) });
}

/** The duration of each occurrence (tim-1, tim-4, tim-7). */
function lengthText(repeat: JsonObject, unclear: Unclear): Phrase {
  if (repeat['duration'] === undefined && repeat['durationMax'] === undefined) return '';
  const length = spanOf(repeat, 'duration');
  const code = repeat['durationUnit'];
  if (length === undefined || unitMs(code) === undefined)
    return unclear('duration', 'durationMax', 'durationUnit');
  const [low, high] = [length.from, length.to].map((value) => ({ value, code }));
  return keyedPhrase('over', {
    length: length.from === length.to ? quantityText(low) : rangeOf({ low, high }),
  });
}

const eventText = (code: string): Phrase =>
  WHEN.test(code) ? keyedPhrase(`when.${code}` as DisplayMessageKey) : code;

/** The daily event, such as a meal, and the offset before or after it (tim-9). */
function whenText(repeat: JsonObject, unclear: Unclear): Phrase {
  const codes = conceptCodes(repeat['when']);
  const says = joinPhrases(codes.map(eventText));
  const count = decimalOf(repeat['offset'] ?? 0) ?? -1;
  if (count === 0) return says;
  if (count < 0 || codes.length === 0 || codes.some((code) => /^C[MDV]?$/.test(code)))
    return [says, unclear('offset')];
  const length = keyedPhrase('length.min', { count });
  // The offset is before the event in "30 minutes before breakfast", but after it for events such as waking.
  return joinPhrases(
    codes.map((code) => {
      if (code === 'HS') return [length, ' ', keyedPhrase('before-bedtime')];
      return /^[AP]C/.test(code)
        ? [length, ' ', eventText(code)]
        : [eventText(code), ', ', keyedPhrase('later', { length })];
    }),
  );
}

/** Events of one group may be the same moment, as in "in the morning, before breakfast". */
const PARTS_OF_DAY = [/^(MORN|WAKE|[AP]?CM)/, /^(NOON|AFT|[AP]?CD)/, /^(EVE|NIGHT|P?HS|[AP]?CV)/];

/** Whether a daily or weekly schedule names more times than its frequency allows, as in "once a day, at 08:00, 20:00". */
function namesMoreTimes(repeat: JsonObject, { times, period, unit }: Frequency): boolean {
  const lengthMs = period.to * (unitMs(unit) ?? 0);
  const countOf = (member: string): number => new Set(conceptCodes(repeat[member])).size;
  const parts = PARTS_OF_DAY.filter((part) => conceptCodes(repeat['when']).some((code) => part.test(code)));
  if (lengthMs === DAY_MS) return Math.max(parts.length, countOf('timeOfDay')) > times.to;
  return lengthMs === 7 * DAY_MS && countOf('dayOfWeek') > times.to;
}

/** The frequency from the structured members or from the timing code; both if they disagree. */
function scheduleText(
  { code }: JsonObject,
  repeat: JsonObject,
  rhythm: Frequency | undefined,
  language: string,
  unclear: Unclear,
): Phrase {
  const short = codedSchedule(code);
  const coded = short && parseFrequency(short);
  const stated = rhythm ?? coded;
  if (stated && namesMoreTimes(repeat, stated)) return unclear(...RHYTHM, ...(coded ? ['code'] : []));
  if (rhythm === undefined) {
    if (coded) return frequencyText(coded);
    unclear(...RHYTHM);
    return short ? '' : (nonEmptyText(at(code, 'text')) ?? conceptName(code, language));
  }
  const [own, other] = [rhythm, coded ?? rhythm].map((one) => countIn(one, DAY_MS).to);
  return [frequencyText(rhythm), Math.abs(Number(own) / Number(other) - 1) > 0.01 ? unclear('code') : ''];
}

/** Shows members exactly as written, e.g. `count 1, period unit d`. */
const writtenText = (holder: JsonObject, members: readonly string[]): Phrase =>
  joinPhrases(
    members.map((member) => {
      const value = member === 'code' ? firstConceptCode(holder['code']) : decimalText(holder[member]);
      const name = member.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
      return value === '' ? '' : `${name} ${value}`;
    }),
  );

/**
 * Renders the Timing of a dose, order or activity as phrases. The rules tim-1 to tim-10 are those of FHIR R4.
 */
export function timingPhrases(timing: unknown, language: string): Phrase[] {
  if (!isObject(timing)) return [];
  const { when } = codedSchedule(timing['code']) ?? {};
  const repeat: JsonObject = { when, ...objectsOf(timing['repeat'])[0] };
  const rhythm = parseFrequency(repeat);
  const loose: string[] = [];
  const unclear: Unclear = (...members) => {
    loose.push(...members);
    return '';
  };
  const days = conceptCodes(repeat['dayOfWeek']).map((day) =>
    DAYS.test(day) ? keyedPhrase(`day.${day}` as DisplayMessageKey) : day,
  );
  const clocks = conceptCodes(repeat['timeOfDay']).map((clock) => clock.replace(/(?<=:\d\d):00$/, ''));
  const bounds = [quantityText(repeat['boundsDuration']), rangeOf(repeat['boundsRange'])];
  const says = [
    scheduleText(timing, repeat, rhythm, language, unclear),
    // Say "only on" unless the schedule is weekly, because "once a day, on Monday" could be misread as a
    // daily dose.
    days.length === 0
      ? ''
      : keyedPhrase(rhythm?.unit === 'wk' ? 'on' : 'only-on', { days: joinPhrases(days) }),
    clocks.length === 0 ? '' : keyedPhrase('at', { time: joinPhrases(clocks) }),
    whenText(repeat, unclear),
    lengthText(repeat, unclear),
    // A schedule may not have begun.
    fhirPeriodText(repeat['boundsPeriod'], 'from-date'),
    ...bounds.map((length) => (isEmptyPhrase(length) ? '' : keyedPhrase('for', { length }))),
    totalText(repeat, rhythm, unclear),
    joinPhrases(conceptCodes(timing['event']).map((event) => ({ date: event }))),
  ].filter((part) => !isEmptyPhrase(part));
  const written = writtenText({ ...repeat, code: timing['code'] }, loose);
  return [
    ...says,
    // A schedule's name may add information to its structured members, e.g. "daily except Sundays".
    ...notSaidIn(joinPhrases(says), [scheduleName(timing['code'], language)]),
    ...(isEmptyPhrase(written) ? [] : [['(', keyedPhrase('unclear-schedule', { written }), ')']]),
  ];
}

/** The free-text name of a schedule. It is omitted for abbreviations that are already spelled out. */
function scheduleName(code: unknown, language: string): Phrase {
  const text = nonEmptyText(at(code, 'text'));
  if (codedSchedule(code) === undefined) return conceptName(code, language);
  return text === undefined || abbreviated(text.toUpperCase()) !== undefined ? '' : text;
}
