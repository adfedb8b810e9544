import { isEmpty, joined, say } from './phrase.ts';
import type { Phrase } from './phrase.ts';
import type { Flag, Reading, ReadTime } from './types.ts';

/** `critical, high`: the worst first. */
export const flagsPhrase = (flags: readonly Flag[]): Phrase =>
  joined(
    (['critical', 'high', 'low', 'abnormal'] as const)
      .filter((flag) => flags.includes(flag))
      .map((flag) => say(flag)),
  );

/** As precise as it was written, up to so many letters of each date; '' when it does not say. */
export function timePhrase(time: ReadTime | null, length?: number): Phrase {
  if (time === null) return '';
  if (time.text !== null && !isEmpty(time.text)) return time.text;
  const end = time.end?.slice(0, length);
  if (time.start === null) return end === undefined ? '' : say('until', { end: { date: end } });
  const start = { date: time.start.slice(0, length) };
  if (time.isOpen === true) return say('since', { start });
  return end === undefined || end === start.date
    ? start
    : say('from-to', { start, end: { date: end, after: start.date } });
}

const marked = (value: Phrase, flags: readonly Flag[]): Phrase =>
  flags.length === 0 ? value : joined([value, ['(', flagsPhrase(flags), ')']], ' ');

/** What was found: value and parts with their marks, then notes. What was struck has none. */
export function valuePhrase({ standing, value, valueFlags, flags, parts, note }: Reading): Phrase {
  if (standing === 'void') return '';
  const named = parts.map((part) => joined([part.name, marked(part.value, part.flags)], ': '));
  const own = valueFlags.filter((flag) => flags.includes(flag));
  return joined([marked(value, own), ...named, note], '; ');
}

/** What it is, with all that may turn it around: about whom, standing, statement, qualifiers. */
export function headPhrase({ about, labels, statement, qualifiers, isSafe }: Reading): Phrase {
  const aside = joined(qualifiers);
  return [
    isSafe ? '' : [say('not-understood'), ': '],
    ...[about, ...labels].flatMap((label) => (isEmpty(label) ? [] : [label ?? '', ': '])),
    statement,
    isEmpty(aside) ? '' : [' (', aside, ')'],
  ];
}
