/** The allowed exceptions to the rule. docs/reference/ROUTES.md states each `reason`, which a test checks. */
import type { Fault } from './judge.ts';
import type { PlaceName } from './places.ts';
import type { Finding } from './play.ts';
import { isUnreadable, type Wording } from './wording.ts';

export interface Exception {
  readonly faults: readonly Fault[];
  /** Default: everywhere. */
  readonly places?: readonly (PlaceName | 'route')[];
  readonly when: (wording: Wording, finding: Finding) => boolean;
  readonly reason: string;
}

const WORKLISTS = ['worklist', 'sdk-worklist'] as const;
const isImported = ({ route }: Wording): boolean => /file|import|table/.test(route);

export const EXCEPTIONS: Readonly<Record<string, Exception>> = {
  'result-in-letter': {
    faults: ['missing'],
    when: ({ format, topic }) => format === 'cda' && topic.kind === 'result',
    reason:
      'A result in a CDA document stays in its text. It is not checked, and joins no trend or worklist.',
  },
  'unknown-person': {
    faults: ['lost'],
    when: (_wording, { fact }) =>
      ['person:married', 'number-of:another-system'].every((name) => fact.first.spellings.includes(name)),
    reason:
      "An HL7 message with neither her number nor her family name is parked as a stranger's, and nobody is told.",
  },
  'shared-months': {
    faults: ['refused'],
    when: ({ author }, { detail = '' }) =>
      author === 'colleague' && detail.includes('outside the months of the share'),
    reason: 'A colleague cannot enter a value that is dated outside the months of his share, and is told so.',
  },
  'unknown-sign': {
    faults: ['missing'],
    places: ['ward-list', 'trends'],
    when: (wording) => wording.topic.kind === 'vital' && isUnreadable(wording),
    reason:
      "A vital sign with an unconfirmed code, or without a known unit, is missing from the sign's plot and the ward's list.",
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
    faults: ['missing', 'unmarked', 'unread'],
    places: [...WORKLISTS, 'timeline', 'search'],
    when: ({ route, meaning }) => route === 'gateway' && !meaning.isUrgent,
    reason:
      "A device's reading that is out of range but not urgent is not listed for review, and the row of its batch has no mark.",
  },
  'ward-day': {
    faults: ['date'],
    places: ['ward-list'],
    when: ({ clock }) => clock === 'day',
    reason: "The ward's list shows a vital sign that has only a day under the start of that day.",
  },
  'ward-diastolic': {
    faults: ['value', 'missing'],
    places: ['ward-list'],
    when: ({ topic, format }, { row, fact }) =>
      row
        ? row.text.includes('/–')
        : topic.id === 'pressure' && (format === 'hl7' || fact.first.spellings.includes('panel:members')),
    reason:
      "If the two pressures came as separate results, as over HL7, the ward's list may show a dash for the diastolic one.",
  },
  'archived-report': {
    faults: ['outdated'],
    places: ['archive'],
    when: (_wording, { row }) => /Laboratory panel|Vital signs/.test(row?.text ?? ''),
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
    places: ['latest', 'trends'],
    when: ({ topic, coding }, { reader, fact }) =>
      topic.kind === 'result' &&
      (reader === 'colleague' ||
        coding !== 'standard' ||
        (topic.hasNoLimits === true &&
          fact.first.spellings.some((name) => /^category:(procedure|exam)/.test(name)))) &&
      fact.first.spellings.some((name) => name.startsWith('category:')),
    reason:
      'An uncommon test without the category `laboratory` is among the entries, and on the worklist if it needs attention. It is missing from the latest values under a share, and for everybody if it is filed as a procedure or an examination, or has no standard code.',
  },
  'last-note': {
    faults: ['missing'],
    places: ['last-note'],
    when: (wording, { fact }) =>
      wording.format === 'hl7' ||
      isImported(wording) ||
      wording.route.includes('pull') ||
      fact.first.spellings.some((name) => name.startsWith('text:')),
    reason:
      '**Last note** shows notes that were typed in the chart, or sent to the FHIR server as bare `text/plain`. A newer letter, or a note from HL7, a pull or a file, is only among the entries.',
  },
};

export function exceptionFor(finding: Finding): string | undefined {
  return Object.entries(EXCEPTIONS).find(
    ([, { faults, places, when }]) =>
      faults.includes(finding.fault) &&
      places?.includes(finding.place) !== false &&
      when(finding.wording, finding),
  )?.[0];
}
