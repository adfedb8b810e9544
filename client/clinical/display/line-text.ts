import type { DisplayMessages } from './english.ts';
import { headPhrase, timePhrase, valuePhrase } from './line.ts';
import { isEmptyPhrase, joinPhrases } from './phrase.ts';
import { renderPhraseInline } from './render-phrase.ts';
import type { ResourceDisplay } from './types.ts';

/**
 * A resource in one line: about whom, standing, statement, qualifiers, value, time. `Planned: Total hip replacement
 * (Left hip), 30-Dec-2026`; `Fetus: Heart rate: 158 beats/minute, 10-Dec-2026 08:00 UTC`.
 */
export function renderDisplayLine(reading: ResourceDisplay, words: DisplayMessages): string {
  const found = valuePhrase(reading);
  const head = headPhrase(reading);
  return renderPhraseInline(
    joinPhrases([isEmptyPhrase(found) ? head : [head, ': ', found], timePhrase(reading.time)]),
    words,
  );
}
