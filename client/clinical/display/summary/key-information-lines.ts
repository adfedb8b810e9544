import type { Word } from '../english.ts';
import { absencePhrase } from './key-information.ts';
import type { Holding, HoldingSection } from './key-information.ts';
import { headPhrase, timePhrase, valuePhrase } from '../line.ts';
import { isEmpty, joined, say } from '../phrase.ts';
import type { Phrase } from '../phrase.ts';
import type { Reading } from '../types.ts';

/** Words that say what a section says already. */
const OF_SECTION: ReadonlySet<Word> = new Set(['allergy', 'prescribed', 'family', 'alert', 'directive']);
/** What must not seem to be of today when nobody said when it was. */
const DATED: ReadonlySet<HoldingSection> = new Set(['conditions', 'procedures']);

/** `A+`, `Blood group 0 Rh(D) negative`: says by itself what it is. */
const BLOOD_GROUP = /^(blood )?(group |type )?(A|B|AB|O|0)\s?([+−-]|$|\s*\(?(rh|pos|neg))/i;

/** `2026-11-22`: what holds for years needs no hour. */
const DAY = 10;

function itemPhrase(reading: Reading, section: HoldingSection): Phrase {
  if (section === 'blood-group' && typeof reading.value === 'string' && BLOOD_GROUP.test(reading.value))
    return joined([reading.value, timePhrase(reading.time, DAY)]);
  const labels = reading.labels.filter(
    (label) => !(typeof label === 'object' && 'word' in label && OF_SECTION.has(label.word)),
  );
  const value = valuePhrase(reading);
  const time = timePhrase(reading.time, DAY);
  return joined([
    joined([headPhrase({ ...reading, labels }), value], ': '),
    isEmpty(time) && DATED.has(section) ? say('no-date') : time,
  ]);
}

/** The lines of one section of the key information; one at least. */
export function holdingPhrases(holding: Holding): Phrase[] {
  const { section, items, unread } = holding;
  return [
    ...items.map(({ reading }) => itemPhrase(reading, section)),
    unread === 0 ? absencePhrase(holding) : say('unread', { count: unread }),
  ].filter((phrase) => !isEmpty(phrase));
}
