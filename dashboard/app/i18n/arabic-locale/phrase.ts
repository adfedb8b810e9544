import type { Phrase } from '#client/clinical';
import { arabicPunctuation, END, FROM_THE_RIGHT } from './bidi.ts';
import { arabicLabTestName } from './lab-tests.ts';
import { arabicUnit } from './units.ts';

type Piece = Exclude<Phrase, readonly Phrase[]>;

/** Prepares a record's phrase for `renderPhrase`, which isolates the direction of each string. */
export function arabicPhrase(phrase: Phrase): Phrase {
  const pieces = piecesOf(phrase);
  // A single piece, such as a letter in English, stays left-to-right.
  return pieces.length > 1 ? [FROM_THE_RIGHT, ...pieces, END] : pieces;
}

function piecesOf(phrase: Phrase): Piece[] {
  return runsOf(flat(phrase)).flatMap((piece, i, all): Piece[] => {
    if (typeof piece === 'string')
      return isMark(piece) ? [arabicPunctuation(piece)] : textOf(piece, all.slice(Math.max(0, i - 2), i));
    if ('date' in piece) return [piece];
    const facts = Object.entries(piece.facts ?? {}).map(([name, fact]): [string, Phrase | number] => [
      name,
      typeof fact === 'number' ? fact : piecesOf(fact),
    ]);
    return [{ word: piece.word, facts: Object.fromEntries(facts) }];
  });
}

function flat(phrase: Phrase): Piece[] {
  if (typeof phrase === 'string') return phrase === '' ? [] : [phrase];
  return 'word' in phrase || 'date' in phrase ? [phrase] : phrase.flatMap(flat);
}

const isSigns = (text: string): boolean => !/[\p{L}\d]/u.test(text);
/**
 * Punctuation that separates the parts of a line. `/`, `–` and the colon of a titre are part of a value
 * instead.
 */
const isMark = (text: string): boolean => isSigns(text) && /[,;()]|: /.test(text);

/**
 * Joins `120`, `/` and `80` into one string. Separate strings would be laid out right to left and read as
 * 80/120.
 */
function runsOf(pieces: readonly Piece[]): Piece[] {
  const isLoose = pieces.map((piece, i) => {
    if (typeof piece !== 'string' || isMark(piece)) return false;
    return !isSigns(piece) || (typeof pieces[i - 1] !== 'object' && typeof pieces[i + 1] !== 'object');
  });
  const runs: Piece[] = [];
  for (const [i, piece] of pieces.entries()) {
    const last = runs.at(-1);
    if (
      isLoose[i] === true &&
      isLoose[i - 1] === true &&
      typeof last === 'string' &&
      typeof piece === 'string'
    )
      runs[runs.length - 1] = last + piece;
    else runs.push(piece);
  }
  return runs;
}

/** Matches a value (`< 5`, `120/80`, `–/60`, `3.5–5.1`) and the text after it. */
const MEASURE = /^([-–<>=≤≥/ \d.,]*[\d–]) ?(\D.*)$/s;
/** Messages that end in a number and are followed by its unit. */
const COUNTED: ReadonlySet<string> = new Set(['readings-range', 'below-limit', 'above-limit']);
const isCounted = (piece: Piece): boolean =>
  typeof piece === 'object' && 'word' in piece && COUNTED.has(piece.word);

/** Only a whole value or a whole test name is translated. Text inside a sentence is never changed. */
function textOf(run: string, before: readonly Piece[]): Piece[] {
  const text = run.trim();
  if (text === '') return [run];
  const named = (before.some(isCounted) ? arabicUnit(text) : undefined) ?? arabicLabTestName(text);
  const pieces = named === undefined ? (measureOf(text) ?? [text]) : [named];
  return [...(run.startsWith(' ') ? [' '] : []), ...pieces, ...(run.endsWith(' ') ? [' '] : [])];
}

function measureOf(text: string): Piece[] | undefined {
  const [, number, written = ''] = MEASURE.exec(text) ?? [];
  // Single-letter units are ambiguous: "3 m" may mean months.
  const unit = /^(?!g)[a-z]$/i.test(written) ? undefined : arabicUnit(written);
  return number === undefined || unit === undefined ? undefined : [number, ' ', unit];
}
