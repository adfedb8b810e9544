const SIMILAR_MAX = 16;
/**
 * Minimum input lengths for prefix, substring and typo matching. Shorter input would match too many words;
 * for example, "AF" would match "after".
 */
const PREFIX_LETTERS_MIN = 3;
const INFIX_LETTERS_MIN = 4;
const SLIP_LETTERS_MIN = 5;

/**
 * Known words that the user may have meant, shortest first and ignoring accents: those that start with or
 * contain the input, or failing that, those one typo away. Two typos are never allowed, since `hypotension`
 * is not `hypertension`.
 */
export function similarWords(typed: string, known: Iterable<string>): string[] {
  const part = stripAccents(typed);
  if (part.length < PREFIX_LETTERS_MIN) return [];
  const isLong = part.length >= INFIX_LETTERS_MIN;
  const all = [...known]
    .map((word) => ({ word, text: stripAccents(word) }))
    .filter(({ text }) => !negates(text, part) && !negates(part, text));
  const within = all.filter(({ text }) => (isLong ? text.includes(part) : text.startsWith(part)));
  const found =
    within.length > 0 || part.length < SLIP_LETTERS_MIN
      ? within
      : all.filter(({ text }) => isTypoOf(part, text));
  return found
    .map(({ word }) => word)
    .toSorted((a, b) => a.length - b.length || a.localeCompare(b))
    .slice(0, SIMILAR_MAX);
}

/** A shorter word lies inside too many others, as "stent" does in "persistent". */
const COMPOUND_LETTERS_MIN = 7;
/** Groups of endings that can replace each other. */
const ENDINGS = [
  ['', 'e', 's', 'es', 'ed', 'en', 'ing'],
  ['y', 'ies'],
  ['is', 'es'],
  ['t', 'cy'],
];

/** The known words that continue the input, have it as part of a compound, or differ from it by a regular ending. */
export function otherForms(typed: string, known: Iterable<string>): string[] {
  const part = stripAccents(typed);
  if (part.length < PREFIX_LETTERS_MIN || !/^\p{L}+$/u.test(part)) return [];
  const inflected = new Set([`${part}s`, part.replace(/(?<=...)s$/, '')]);
  for (const group of ENDINGS)
    for (const ending of group.filter((one) => part.endsWith(one))) {
      const stem = part.slice(0, part.length - ending.length);
      if (stem.length >= INFIX_LETTERS_MIN) for (const other of group) inflected.add(stem + other);
    }
  const isForm = (text: string): boolean =>
    inflected.has(text) ||
    (part.length >= INFIX_LETTERS_MIN && text.startsWith(part)) ||
    (part.length >= COMPOUND_LETTERS_MIN && text.includes(part) && !negates(text, part));
  return [...known].filter((word) => word !== typed && isForm(stripAccents(word)));
}

const NEGATING_PREFIX =
  /^(?:non|un|in|im|ir|ab|dis|anti|contra|a(?=febr|sym|typ|sept|syst|traum|vasc|menor)|an(?=aerob|icter|ovul))/;

/** Whether a word is the other's opposite, as "afebrile" and "nonsmoker" are. Either may be only a beginning. */
function negates(word: string, other: string): boolean {
  const stem = word.replace(NEGATING_PREFIX, '');
  return (
    stem !== word && stem.length >= INFIX_LETTERS_MIN && (stem.startsWith(other) || other.startsWith(stem))
  );
}

const stripAccents = (word: string): string => word.normalize('NFD').replaceAll(/\p{M}/gu, '');

/** Whether the word starts with `part`, apart from one wrong, extra, missing or transposed letter. */
export function isTypoOf(part: string, word: string): boolean {
  let i = 0;
  while (i < part.length && part[i] === word[i]) i++;
  const isSwapped = part[i] === word[i + 1] && part[i + 1] === word[i];
  return (
    word.startsWith(part.slice(i + 1), i + 1) ||
    word.startsWith(part.slice(i + 1), i) ||
    word.startsWith(part.slice(i), i + 1) ||
    (isSwapped && word.startsWith(part.slice(i + 2), i + 2))
  );
}
