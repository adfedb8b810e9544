/** The allowed exceptions to the rule. The manual states each `reason`, which a test checks. */
import type { Fault } from './judge.ts';
import type { Model } from './model.ts';
import type { PlaceName } from './places.ts';
import type { Finding } from './play.ts';
import { isUnreadable, type Wording } from './wording.ts';

export interface Exception {
  readonly faults: readonly Fault[];
  /** Default: everywhere. */
  readonly places?: readonly (PlaceName | 'route')[];
  readonly when: (wording: Wording, finding: Finding, model: Model) => boolean;
  readonly reason: string;
}

const WORKLISTS = ['worklist', 'sdk-worklist'] as const;
const isImported = ({ route }: Wording): boolean => /file|import|table/.test(route);

/** Whether any current fact of this topic has such a spelling. */
const seriesHas = (pattern: RegExp, { topic }: Wording, model: Model): boolean =>
  model.current.some(
    (fact) => fact.topic === topic && fact.first.spellings.some((name) => pattern.test(name)),
  );

export const EXCEPTIONS: Readonly<Record<string, Exception>> = {
  'result-in-letter': {
    faults: ['missing'],
    when: ({ format, topic }, { place }) =>
      format === 'cda' && topic.kind === 'result' && place !== 'letters',
    reason:
      'A result in a CDA document stays in its text. It is not checked and joins no trend, but the letter waits in the inbox.',
  },
  'shared-months': {
    faults: ['refused'],
    when: ({ author }, { detail = '' }) =>
      author === 'colleague' && detail.includes('outside the months of the share'),
    reason: 'A colleague cannot enter a value that is dated outside the months of his share, and is told so.',
  },
  'unknown-sign': {
    faults: ['missing'],
    places: ['ward-list', 'plots'],
    when: (wording) => wording.topic.kind === 'vital' && isUnreadable(wording),
    reason:
      "A vital sign with an unconfirmed code, or without a known unit, is missing from the sign's plot. The ward's list shows it as unconfirmed, unless it is filed under another category.",
  },
  'bare-weight': {
    faults: ['missing'],
    places: ['latest'],
    when: ({ topic, doubts }) => topic.id === 'weight' && doubts.has('unit'),
    reason: 'A weight without a unit is not among the latest values, because doses are calculated from it.',
  },
  'wide-range': {
    faults: ['no-alert', 'missing'],
    when: ({ range, meaning, value }, { fault, place }) =>
      (fault === 'no-alert' || place === 'own-alerts') &&
      meaning.side === 'high' &&
      Number(range?.high) >= Number(value),
    reason:
      'An urgent value that its own range includes is listed for review, and raises no alert, because it may be another test.',
  },
  'device-reading': {
    faults: ['missing', 'unmarked', 'unread', 'differs'],
    places: [...WORKLISTS, 'timeline', 'search'],
    when: ({ route, meaning }, { fault, fact }) =>
      (route === 'gateway' || (fault === 'differs' && fact.copy?.route === 'gateway')) && !meaning.isUrgent,
    reason:
      "A device's reading that is out of range but not urgent is not listed for review, and the row of its batch has no mark.",
  },
  'bare-panel': {
    faults: ['noise'],
    places: WORKLISTS,
    when: ({ topic }, { row, fact }) =>
      topic.kind === 'vital' &&
      row?.list === 'review' &&
      !row.isMarked &&
      ['panel:members', 'category:none'].every((one) => fact.first.spellings.includes(one)),
    reason:
      'A panel without a category is listed for review even if its members are normal vital signs, because they may arrive apart from it.',
  },
  'glucose-sign': {
    faults: ['unmarked'],
    when: ({ topic, doubts, meaning }, { place, row }) =>
      topic.id === 'glucose' &&
      doubts.size > 0 &&
      !meaning.isUrgent &&
      (place === 'ward-list' || row?.list === 'strip'),
    reason:
      "Among the vital signs, a laboratory's glucose without a usable range is judged like a meter's, by a wider range. Among the results it says that it has none, and it is listed for review.",
  },
  'glucose-category': {
    faults: ['missing', 'not-latest', 'unmarked', 'unranked'],
    when: (wording, { fault, place, fact }, model) => {
      const isJudgedAsSign =
        fact.first.spellings.includes('category:exam') &&
        wording.doubts.size > 0 &&
        !wording.meaning.isUrgent;
      return (
        wording.topic.id === 'glucose' &&
        seriesHas(/^category:/, wording, model) &&
        ((fault === 'not-latest' && place === 'latest') ||
          (fault !== 'unmarked' && place === 'result-table') ||
          (isJudgedAsSign && (fault === 'unmarked' || fault === 'unranked')))
      );
    },
    reason:
      "A glucose without the category `laboratory` may be a meter's, so it is among the vital signs. The results may then end with an older glucose, with its date. As an examination without a usable range, it is judged by a meter's wider range.",
  },
  'named-specimen': {
    faults: ['not-latest', 'missing'],
    places: ['latest', 'plots'],
    when: (wording, { fault, place }, model) =>
      (fault === 'not-latest' || place === 'plots') &&
      (wording.topic.specimen !== undefined ||
        seriesHas(/^specimen:(local-blood|obr-coded)/, wording, model)),
    reason:
      "Results of one test stand in separate rows and plots, each with its date, if they name a urine or another fluid in different ways, or if one names its specimen by a laboratory's own code. Joining them would be a guess.",
  },
  'short-egfr-unit': {
    faults: ['not-latest', 'missing'],
    places: ['latest', 'plots'],
    when: (wording, { fault, place }, model) =>
      (fault === 'not-latest' || place === 'plots') &&
      wording.topic.id === 'egfr' &&
      seriesHas(/^unit-text:3/, wording, model),
    reason:
      'An eGFR in "mL/min" and one in "mL/min/1.73 m²" stand in separate rows and plots, each with its date. The first may be an absolute rate, so joining them would be a guess.',
  },
  'lesser-reaction': {
    faults: ['missing'],
    places: ['banner', 'ward-list'],
    when: ({ topic, severity }, { fact }, model) =>
      severity === undefined &&
      fact.first.spellings.includes('segment:al1-with-diagnosis') &&
      model.current.some((other) => other !== fact && other.topic === topic),
    reason:
      "The banner and the ward's list show an allergy's worst reaction, and leave out further ones that are graded mild or moderate.",
  },
  'archived-report': {
    faults: ['outdated'],
    places: ['archive'],
    when: (_wording, { row }) => row?.list === 'report',
    reason:
      "An archive's page prints a report with the values that it had when it was written. A later change to one result is marked in that result's own row.",
  },
  'imported-message': {
    faults: ['missing'],
    places: ['conversation'],
    when: isImported,
    reason: 'A message from an imported file is among the entries, but not in the conversation.',
  },
  'shared-message': {
    faults: ['missing'],
    when: ({ topic }, { reader }) => topic.kind === 'message' && reader === 'colleague',
    reason: 'A share has no messages.',
  },
  'unplaced-result': {
    faults: ['missing'],
    places: ['latest', 'result-table', 'plots'],
    when: ({ topic, coding }, { reader, fact }) =>
      (topic.kind === 'result' ||
        (topic.kind === 'vital' && coding !== 'standard' && reader === 'colleague')) &&
      (reader === 'colleague' ||
        (!topic.urgent && fact.sent[0]!.wording.author === 'colleague') ||
        coding !== 'standard' ||
        (topic.hasNoLimits === true &&
          fact.first.spellings.some((name) => /^category:(procedure|exam)/.test(name)))) &&
      fact.first.spellings.some((name) => name.startsWith('category:')),
    reason:
      'An uncommon test without the category `laboratory`, or a sign with neither its code nor its category, is among the entries. It is missing from the latest values under a share, and for everybody if it is filed as a procedure or an examination, has no standard code, or was written under a share.',
  },
  'last-note': {
    faults: ['missing'],
    places: ['last-note'],
    when: ({ format, author }) => format === 'cda' || author === 'patient',
    reason:
      '**Last note by a clinician** shows one in plain text or HTML. A newer letter, an uploaded file or a note of the patient is only named beside it, and in a long chart may be only among the entries. A note that is dated over 30 days after its visit counts from the visit.',
  },
};

export function exceptionFor(finding: Finding, model: Model): string | undefined {
  return Object.entries(EXCEPTIONS).find(
    ([, { faults, places, when }]) =>
      faults.includes(finding.fault) &&
      places?.includes(finding.place) !== false &&
      when(finding.wording, finding, model),
  )?.[0];
}
