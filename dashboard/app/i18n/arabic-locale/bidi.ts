/** Around a line: it runs from right to left wherever it is put, also when its first piece is Latin (Unicode RLI, PDI). */
export const [FROM_THE_RIGHT, END] = ['\u2067', '\u2069'];

/** What stands between pieces, with the comma and the semicolon of Arabic. */
export const arabicPunctuation = (between: string): string =>
  between.replaceAll(',', '،').replaceAll(';', '؛');

/** The first piece stands at the right, and each keeps its own direction (Unicode FSI, PDI). */
export function arabicList(pieces: readonly string[], between = ', '): string {
  if (pieces.length < 2) return pieces.join('');
  return (
    FROM_THE_RIGHT + pieces.map((piece) => `\u2068${piece}${END}`).join(arabicPunctuation(between)) + END
  );
}
