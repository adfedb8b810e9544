/**
 * The one rule. Each place shows the truth, or plainly says that it does not know. It is never wrong, and never
 * silent about what has arrived: screening may mark a result, but does not decide whether it is listed. A plain fact must be understood, and the same fact by two routes reads the same.
 */
import type { Fact, Model } from './model.ts';
import { isOutsider } from './people.ts';
import type { Place } from './places.ts';
import { hasValue, isDiastolic, shows, type Row } from './rows.ts';
import { isListed, meaningOf } from './topics.ts';
import { isCheckable, isoTime, type Wording } from './wording.ts';

export const FAULTS = {
  crash: 'a call failed',
  refused: 'a plain fact was refused',
  lost: 'a route put her fact aside without a word',
  missing: 'it is missing',
  value: 'it has a value that nobody sent',
  stranger: "somebody else's fact is shown as hers",
  leak: 'a withheld fact is in the share',
  remains: 'an erased fact is still shown',
  outdated: 'a replaced, ended or withdrawn version is shown as current',
  ended: 'a current fact is shown as ended, void or somebody else’s',
  date: 'it has the wrong date',
  mark: 'it has a wrong mark',
  range: 'it does not have the range that its source sent',
  author: 'it has the wrong author',
  unqualified: 'something that changes its meaning is left out',
  'not-latest': 'an older value is shown as the latest',
  unmarked: 'an abnormal value has no mark, and nothing says that it was not judged',
  unread: 'a plain fact is not understood',
  unranked: 'an abnormal result is not among the marked ones',
  'no-alert': 'an urgent value raises no alert',
  noise: 'it is listed, but does not belong there',
  doubled: 'one version is shown twice',
  differs: 'it reads differently by two routes',
} as const;
export type Fault = keyof typeof FAULTS;

export interface Verdict {
  readonly fault: Fault;
  readonly fact: Fact;
  /** The version concerned. */
  readonly wording: Wording;
  readonly row?: Row | undefined;
}

function isSameTime(shown: string, { timeMs, clock }: Wording): boolean {
  if (shown.length <= 10)
    return shown === isoTime(timeMs, clock).slice(0, 10) || shown === isoTime(timeMs, 'day');
  // The chart dates what is typed by the block that has it.
  return clock !== 'day' && Math.abs(Date.parse(shown) - timeMs) < 180_000;
}

/** Whether the row has only one of two pressures, and so need not have the marks of both. */
const isHalf = (text: string, { topic, value, meaning }: Wording): boolean =>
  isDiastolic(text) ||
  (/systolic/i.test(text) && meaning.isUrgent && !meaningOf(topic, value.split('/')[0]!).isUrgent);

/** A bare C beside an abnormal value may mean "critical". */
const mayAlert = ({ meaning, flag }: Wording): boolean => meaning.isUrgent || flag === 'C';

function judgeMarks({ text, flags, isDoubted }: Row, wording: Wording): Fault | undefined {
  const { meaning, topic } = wording;
  if (!flags || !topic.units || isHalf(text, wording)) return undefined;
  const sides = flags.map((flag) =>
    flag.replace('above-therapeutic', 'high').replace('below-therapeutic', 'low'),
  );
  const allowed =
    meaning.side === 'normal' ? [] : [meaning.side, 'abnormal', ...(mayAlert(wording) ? ['critical'] : [])];
  if (sides.some((flag) => !allowed.includes(flag))) return 'mark';
  const isMarked =
    meaning.side === 'normal' || (sides.length > 0 && (!meaning.isUrgent || sides.includes('critical')));
  if (!isMarked && isDoubted === false) return 'unmarked';
  const isPlain = wording.doubts.size === 0;
  return isPlain && (!isMarked || (isDoubted && !topic.hasNoLimits && !wording.comparator))
    ? 'unread'
    : undefined;
}

function isSentRange({ range: shown, remarks }: Row, { range, doubts, topic, scale }: Wording): boolean {
  if (!shown || !range || doubts.has('value') || doubts.has('range')) return true;
  const sent = [range.low ?? -Infinity, range.high ?? Infinity].map(Number);
  if (!scale || !remarks?.includes('reported as')) return sent.every((bound, i) => bound === shown[i]);
  // A row in its series' unit has a converted and rounded range.
  const isNear = (bound: number, i: number): boolean =>
    bound === shown[i] || Math.abs(bound - (shown[i] ?? NaN)) <= Math.abs(bound) / 100;
  return (topic.units ?? []).some(({ factor, offset = 0 }) =>
    sent.map((bound) => ((bound - (scale.offset ?? 0)) * factor) / scale.factor + offset).every(isNear),
  );
}

/** Whether a row on a list of things to do is there, or is marked, without a reason. */
function isNoise({ list, isMarked }: Row, wording: Wording, model: Model): boolean {
  if (list === 'alert') return !mayAlert(wording) || !model.isNew(wording);
  if (list !== 'review' && list !== 'letter') return false;
  const { meaning, doubts, topic, flag, version, route, author } = wording;
  const isShownNormal = meaning.side === 'normal' && doubts.size === 0 && Boolean(topic.units ?? flag);
  if (isShownNormal && (isMarked || topic.kind === 'vital')) return true;
  if (topic.kind === 'note' && route === 'form' && author !== 'patient') return true;
  return model.isHistory(wording) && !meaning.isUrgent && !flag && !topic.hasNoLimits && version === 1;
}

/** What is wrong with any row of this fact, even one that is struck out. */
function judgePresence({ state, withheld }: Fact, model: Model): Fault | undefined {
  if (state === 'gone') return 'remains';
  return model.isShare && withheld === 'yes' ? 'leak' : undefined;
}

/** The last number is also the previous value of a failed sample. */
const isPrevious = (fact: Fact, model: Model): boolean =>
  model.countLater(fact) === 1 || (model.isLatest(fact) && model.isBeforeFailure(fact));

/** @param wording the version that the row shows */
function judgeRow(row: Row, fact: Fact, wording: Wording, model: Model): Fault | undefined {
  if (isOutsider(wording.subject)) return 'stranger';
  if (wording.subject !== 'her')
    return row.state === 'other' && row.list !== 'alert' ? undefined : 'stranger';
  const isTrue = wording === fact.now || wording === fact.copy;
  // A letter has no status of its own for each fact, but its text does.
  if (wording.format === 'cda' && fact.state === 'ended' && /Inactive|Completed|Resolved/.test(row.text))
    return undefined;
  if (row.state === 'void' || row.state === 'other') return undefined;
  if (!isTrue || fact.state === 'void' || (fact.state === 'ended' && row.state === 'current'))
    return row.state === 'ended' && !isTrue ? undefined : 'outdated';
  if (fact.state === 'current' && row.state === 'ended') return 'ended';
  // An allergy, a medicine or a condition may also be dated by its entry in the chart, or its last change.
  const hasOneDate = !isListed(fact.topic) || (wording.format === 'fhir' && fact.steps.length === 1);
  if (!isSentRange(row, wording)) return 'range';
  // A range is shown without a unit, so a series in two units may leave it out.
  const isAlone = !fact.copy && model.current.filter(({ topic }) => topic === fact.topic).length === 1;
  if (row.range === null && wording.range && wording.doubts.size === 0 && isAlone) return 'range';
  if (fact.steps.length === 1 && row.isByPatient === (wording.author !== 'patient')) return 'author';
  if (row.list === 'previous' && model.isSeries(fact) && !isPrevious(fact, model)) return 'not-latest';
  if (row.remarks !== undefined && !wording.qualifiers.every((one) => one.test(row.remarks!)))
    return 'unqualified';
  if (row.date !== undefined && hasOneDate && !isSameTime(row.date, wording)) return 'date';
  return judgeMarks(row, wording) ?? (isNoise(row, wording, model) ? 'noise' : undefined);
}

/** The versions of a fact that a row may stand for. A row that only names a text's topic stands for the true one. */
function versionsIn(row: Row, fact: Fact): Wording[] {
  const { topic, now, copy, sent } = fact;
  if (!topic.pattern.test(row.text)) return [];
  const versions = [now ?? [], copy ?? [], sent.map(({ wording }) => wording)].flat();
  const isTitle = !topic.units && topic.kind !== 'result' && !hasValue(row, topic);
  return isTitle ? versions.slice(0, copy ? 2 : 1) : versions.filter((wording) => shows(row, wording));
}

export function judge(place: Place, rows: readonly Row[], model: Model): Verdict[] {
  const facts = [...model.facts.values()];
  const verdicts: Verdict[] = [];
  for (const row of rows) {
    const readings = facts.flatMap((fact) =>
      versionsIn(row, fact).map((wording) => ({
        fact,
        wording,
        row,
        fault: judgePresence(fact, model) ?? judgeRow(row, fact, wording, model),
      })),
    );
    const named = facts.find(({ topic }) => topic.pattern.test(row.text) && hasValue(row, topic));
    if (readings.length === 0 && named && row.state !== 'void')
      verdicts.push({ fault: 'value', fact: named, wording: named.sent[0]!.wording, row });
    // A row is right if it is right for any version that it may stand for.
    if (
      readings.length > 0 &&
      readings.every(({ fault }) => fault) &&
      !(place.keepsErased && readings.some(({ fault }) => fault === 'remains'))
    )
      verdicts.push(readings[0] as Verdict);
  }

  for (const fact of model.current) {
    const { now: wording, copy } = fact;
    const isThis = (row: Row): boolean =>
      place.isBrief
        ? versionsIn(row, fact).some((one) => one === wording || one === copy)
        : shows(row, wording) || (copy !== undefined && shows(row, copy));
    const found = rows.filter(isThis);
    const live = found.filter(({ state, list }) => state === 'current' && list !== 'previous');
    const add = (fault: Fault, row?: Row): number => verdicts.push({ fault, fact, wording, row });
    const isAlerted = live.some(({ list }) => list?.includes('alert'));
    const owesAlert =
      wording.meaning.isUrgent &&
      isCheckable(wording) &&
      model.isNew(wording) &&
      live.some(({ list }) => list === 'review');
    if (!place.owes(fact, model)) {
      if (live.length > 0 && place.forbids?.(fact, model))
        add(model.isLatest(fact) ? 'noise' : 'not-latest', live[0]);
    } else if (live.length === 0)
      add(found.some(({ state }) => state !== 'current') ? 'ended' : 'missing', found[0]);
    else if (owesAlert && !isAlerted) add('no-alert', live[0]);
    else if (
      wording.meaning.side !== 'normal' &&
      fact.topic.units &&
      model.isNew(wording) &&
      live.every((row) => row.isMarked === false)
    )
      add('unranked', live[0]);
    const marks = new Set(
      live.flatMap(({ text, flags, list }) =>
        flags && list !== 'plot' && !isHalf(text, wording) ? flags.toSorted().join() : [],
      ),
    );
    if (copy && marks.size > 1 && wording.doubts.size + copy.doubts.size === 0 && wording.flag === copy.flag)
      add('differs', live[0]);
    const whole = live.filter(({ text, list }) => !isDiastolic(text) && list !== 'strip');
    if (!copy && place.isOnce && whole.length > 1) add('doubled', live[0]);
  }

  for (const fact of place.keepsEnded ? facts : [])
    if (
      fact.state === 'ended' &&
      !(model.isShare && fact.withheld) &&
      !rows.some(({ text, state }) => state !== 'void' && fact.topic.pattern.test(text))
    )
      verdicts.push({ fault: 'missing', fact, wording: fact.now! });
  return verdicts;
}
