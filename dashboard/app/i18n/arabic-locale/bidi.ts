/**
 * Wraps a line so that it always runs from right to left, even if it starts with Latin text (Unicode RLI,
 * PDI).
 */
export const [FROM_THE_RIGHT, END] = ['\u2067', '\u2069'];

/** Converts a separator to the Arabic comma and semicolon. */
export const arabicPunctuation = (between: string): string =>
  between.replaceAll(',', '،').replaceAll(';', '؛');

/** Joins pieces from right to left, each keeping its own direction (Unicode FSI, PDI). */
export function arabicList(pieces: readonly string[], between = ', '): string {
  if (pieces.length < 2) return pieces.join('');
  return (
    FROM_THE_RIGHT + pieces.map((piece) => `\u2068${piece}${END}`).join(arabicPunctuation(between)) + END
  );
}
