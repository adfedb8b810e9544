/** Releases up to 0.6.0 took an ECG's decimal commas for separators, and dropped samples with a typographic minus. */
export const misreadSamples = (lines: readonly string[]): number[] =>
  lines.flatMap((line) => {
    const sample = /^(?:\d+[;\t,]\s*)?(-?\d+(?:[.,]\d+)?)$/.exec(line)?.[1];
    return sample === undefined ? [] : Number(sample.replace(',', '.'));
  });
