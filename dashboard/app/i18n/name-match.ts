const plain = (text: string): string =>
  text
    .normalize('NFKD')
    .replaceAll(/[\p{M}\p{P}]/gu, '')
    .toLowerCase();

/** No name is kept with its title. */
const TITLE = /^(dr|prof|د)\s+/u;

/** Whether a name has all that was typed, in any order, whatever the case, the accents and the apostrophes. */
export const matchesName = (name: string, typed: string): boolean =>
  plain(typed)
    .replace(TITLE, '')
    .split(/\s+/)
    .every((word) => plain(name).includes(word));
