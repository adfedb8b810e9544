/** The allowed exceptions to the rule. docs/reference/ROUTES.md states each `reason`, which a test checks. */
import type { Finding } from './play.ts';

export interface Exception {
  readonly reason: string;
  readonly allows: (finding: Finding) => boolean;
}

export const EXCEPTIONS: Readonly<Record<string, Exception>> = {
  'result-in-letter': {
    reason:
      'A result in a CDA document stays in its text. It is not checked, and joins no trend or worklist.',
    allows: ({ fault, wording }) =>
      fault === 'missing' && wording.format === 'cda' && wording.topic.kind === 'result',
  },
  'last-note': {
    reason:
      '**Last note** shows only notes in plain text that a clinician wrote in the chart or sent to the FHIR server.',
    allows: ({ fault, place, wording, fact }) =>
      fault === 'missing' &&
      place === 'last-note' &&
      (wording.format === 'hl7' ||
        /file|import|pull/.test(wording.route) ||
        fact.first.spellings.includes('text:html')),
  },
};
