const plain = (text: string): string =>
  text
    .normalize('NFKD')
    .replaceAll(/[\p{M}\p{P}]/gu, '')
    .toLowerCase();

/** Stored names have no titles, so these are ignored in a search. */
const TITLE = /^(dr|prof|د)\s+/u;

/** Whether a name contains every typed word, in any order, ignoring case, accents and apostrophes. */
export const matchesName = (name: string, typed: string): boolean =>
  plain(typed)
    .replace(TITLE, '')
    .split(/\s+/)
    .every((word) => plain(name).includes(word));
