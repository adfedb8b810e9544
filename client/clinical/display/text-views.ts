/** The views of a record (list and summaries) as lines of plain text. */
import { bannerIdentityLines, buildPatientBanner } from './summary/patient-banner.ts';
import type { DisplayMessages } from './english.ts';
import { buildKeyInformation, sectionLines } from './summary/key-information.ts';
import { renderDisplayLine, uncheckedPhrase } from './line.ts';
import { keyedPhrase, renderPhraseInline } from './phrase.ts';
import { displayResource } from './display-resource.ts';
import type { RecordContext } from './record-context.ts';
import { patientSummarySections } from './summary/patient-summary.ts';

/** Every resource of a record in a line, in the order in which it stands; of several versions the newest. */
export const resourceListLines = (context: RecordContext, words: DisplayMessages): string[] =>
  context.resources
    .filter((resource) => !context.isSuperseded(resource))
    .map((resource) => {
      const display = displayResource(resource, context);
      const line = renderDisplayLine(display, words);
      return display.unchecked
        ? `${line} (${renderPhraseInline(uncheckedPhrase(display.unchecked), words)})`
        : line;
    });

/** The key information, each line under the name of its section. */
export const keyInformationLines = (context: RecordContext, words: DisplayMessages): string[] =>
  buildKeyInformation(context).flatMap((group) =>
    sectionLines(group).map(({ text }) =>
      renderPhraseInline([keyedPhrase(`section.${group.section}`), ': ', text], words),
    ),
  );

/** What a doctor who does not know her reads first. */
export const emergencyViewLines = (context: RecordContext, words: DisplayMessages): string[] => [
  renderPhraseInline(keyedPhrase('as-of', { time: { date: new Date(context.nowMs).toISOString() } }), words),
  ...bannerIdentityLines(buildPatientBanner(context), words),
  ...keyInformationLines(context, words),
];

/** The sections of a patient summary, each line under the title of its section. */
export const patientSummaryLines = (context: RecordContext, words: DisplayMessages): string[] =>
  patientSummarySections(context, words).flatMap(({ title, lines, quotes, omitted }) =>
    [...lines, ...quotes, ...omitted].map((line) => `${title}: ${line.replaceAll('\n', ' ')}`),
  );
