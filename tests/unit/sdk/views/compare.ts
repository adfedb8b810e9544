/** The rule by which a reading is judged. */
import { labelOf, wordsIn, type Entry } from './entries.ts';
import type { Reader, Reading } from './readers.ts';

export interface Reference {
  readonly entries: readonly Entry[];
  /** Every version that the test has tried to write, by its word. */
  readonly written: ReadonlyMap<string, Entry>;
}

/**
 * What a reader may state instead of being right, until a key holder has caught up: `any gap` after an act that was cut
 * off, and that her `copy is behind` after a lost answer, or after an act of somebody who cannot update that copy.
 */
export type Excuse = 'nothing' | 'copy is behind' | 'any gap';

/** @returns what is wrong with the reading */
export function compare(
  { who, shows, mentions = [], searches = [], showsEnded, showsNewest, skipsOld }: Reader,
  reading: Reading | Error,
  { entries, written }: Reference,
  excused: Excuse,
): string[] {
  if (reading instanceof Error) return [`fails with ${reading.message}`];
  const kindOf = (label: string): Entry['kind'] => written.get(wordsIn(label)[0]!)!.kind;
  const isHidden = ({ isWithheld }: Entry): boolean => isWithheld && who === 'bob';
  const hidden = entries.filter(isHidden);
  const isLeak = (label: string): boolean =>
    !shows.includes(kindOf(label)) ||
    hidden.some(({ name }) => name === written.get(wordsIn(label)[0]!)!.name);
  const leaks = reading.shown.filter(isLeak);
  if (leaks.length > 0) return leaks.map((label) => `must not show the ${kindOf(label)} ${label}`);

  const behind = excused === 'nothing' ? [] : (reading.behind ?? []);
  const gaps = [...reading.gaps, excused === 'nothing' && reading.behind && 'behind']
    .filter(Boolean)
    .join(', ');
  if (excused === 'any gap' && gaps !== '') return [];

  const isVouched = (label: string): boolean => !behind.includes(kindOf(label));
  const current = entries.filter(
    ({ kind, isEnded, isOld, isDamaged }) =>
      shows.includes(kind) && !isDamaged && (showsEnded === true || !isEnded) && !(isOld && skipsOld),
  );
  const listed = showsNewest ? current.toSorted((a, b) => a.date!.localeCompare(b.date!)).slice(-1) : current;
  const expected = listed.flatMap((entry) => (isHidden(entry) ? [] : labelOf(entry))).filter(isVouched);
  const shown = reading.shown.filter(isVouched);
  const mentioned = entries.filter(({ kind }) => mentions.includes(kind));
  const damaged = entries.filter(({ isDamaged }) => isDamaged);
  const needsGap =
    listed.some(isHidden) ||
    damaged.some(({ kind }) => shows.includes(kind)) ||
    mentioned.some((one) => !isHidden(one) && isVouched(one.word));
  const isExcused = behind.length > 0 && reading.isBehindByGap === true;
  const mayHaveGap =
    needsGap ||
    isExcused ||
    mentioned.length + damaged.length > 0 ||
    hidden.some(({ kind }) => searches.includes(kind));
  return [
    ...without(expected, shown).map((label) => `lacks the ${kindOf(label)} ${label}`),
    ...without(shown, expected).map(
      (label) => `shows an old or second version of the ${kindOf(label)}: ${label}`,
    ),
    ...(needsGap && gaps === '' ? ['states no gap'] : []),
    ...(!mayHaveGap && gaps !== '' ? [`states a gap: ${gaps}`] : []),
  ];
}

/** The difference of two lists, in which repeated items count. */
function without(items: readonly string[], others: readonly string[]): string[] {
  const rest = [...items];
  for (const other of others) if (rest.includes(other)) rest.splice(rest.indexOf(other), 1);
  return rest;
}
