const plain = (text: string): string => text.replaceAll(/[\s\u2066-\u2069]/g, '');

/** Whether a note's title only repeats its first words, as it does if its writer gave it none. */
export const isFirstWords = (title: string, text: string): boolean =>
  plain(text).startsWith(plain(title).replace(/…$/, ''));

export const isSameText = (title: string, text: string): boolean => plain(title) === plain(text);
