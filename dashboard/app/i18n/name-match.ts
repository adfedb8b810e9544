const plain = (text: string): string =>
  text
    .normalize('NFKD')
    .replaceAll(/[\p{M}\p{P}]/gu, '')
    .toLowerCase()
    .replaceAll('ø', 'o');

/** Letters as passports and keyboards without them write them. */
// oxfmt-ignore
const LETTERS: Readonly<Record<string, string>> = {
  ä: 'ae', ö: 'oe', ü: 'ue', ß: 'ss', å: 'aa', æ: 'ae', ø: 'oe', œ: 'oe', ł: 'l', đ: 'd', ı: 'i', ة: 'ه', ى: 'ي',
};

export const transliterated = (name: string): string =>
  name
    .normalize('NFC')
    .toLowerCase()
    .replaceAll(/\P{ASCII}/gu, (letter) => LETTERS[letter] ?? letter);

/** Stored names have no titles, so these are ignored in a search. */
const TITLE = /^(dr|prof|د)\s+/u;

/** Whether a name contains every typed word, in any order, ignoring case, accents and apostrophes. */
export const matchesName = (name: string, typed: string): boolean =>
  [typed, transliterated(typed)].some((spelling) =>
    plain(spelling)
      .replace(TITLE, '')
      .split(/\s+/)
      .every((word) => plain(`${name} ${transliterated(name)}`).includes(word)),
  );
