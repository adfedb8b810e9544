import type { Wording } from './english.ts';
import { headPhrase, timePhrase, valuePhrase } from './line.ts';
import { isEmpty, joined } from './phrase.ts';
import { lineOf } from './render-phrase.ts';
import type { Reading } from './types.ts';

/**
 * A resource in one line: about whom, standing, statement, qualifiers, value, time. `Planned: Total hip replacement
 * (Left hip), 30-Dec-2026`; `Fetus: Heart rate: 158 beats/minute, 10-Dec-2026 08:00 UTC`.
 */
export function lineText(reading: Reading, words: Wording): string {
  const found = valuePhrase(reading);
  const head = headPhrase(reading);
  return lineOf(joined([isEmpty(found) ? head : [head, ': ', found], timePhrase(reading.time)]), words);
}
