/** The views of a record (list, latest values, trends and summaries) as lines of plain text. */
import { bannerIdentityLines, buildPatientBanner } from './summary/patient-banner.ts';
import type { DisplayMessageKey, DisplayMessages } from './english.ts';
import { buildKeyInformation, sectionLines } from './summary/key-information.ts';
import { flagsPhrase, renderDisplayLine } from './line.ts';
import { decimalText } from './datatypes/decimal.ts';
import { boundedText } from './resources/observation.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, renderPhraseInline, type Phrase } from './phrase.ts';
import { displayResource } from './display-resource.ts';
import type { RecordContext } from './record-context.ts';
import {
  latestValues,
  seriesOf,
  type LatestValue,
  type Series,
  type SeriesReading,
} from './measurements/series.ts';
import { patientSummarySections } from './summary/patient-summary.ts';
import { unitText } from './datatypes/value.ts';

/** Every resource of a record in a line, in the order in which it stands; of several versions the newest. */
export const resourceListLines = (context: RecordContext, words: DisplayMessages): string[] =>
  context.resources
    .filter((resource) => !context.isSuperseded(resource))
    .map((resource) => renderDisplayLine(displayResource(resource, context), words));

/** The series of a record that lies in one file. */
export const seriesInContext = (context: RecordContext): Series[] =>
  seriesOf(
    context.resources.map((resource, i) => ({ recordId: String(i), writer: '', isAmended: false, resource })),
    context,
  );

/** A number of a series as it is read: conversions leave digits that nobody measured. */
const numberText = (value: number, ucum: string): string =>
  decimalText(ucum === 'mm[Hg]' || ucum === '/min' ? Math.round(value) : Number(value.toFixed(1)));

const readingPhrase = ({ value, bound }: SeriesReading, ucum: string): Phrase =>
  boundedText(numberText(value, ucum), bound);

const datePhrase = ({ written, timeMs }: { readonly written?: string; readonly timeMs: number }): Phrase => ({
  date: written ?? new Date(timeMs).toISOString(),
});

/** `120/80 mmHg`, with a dash for what was not measured. */
export function latestValuePhrase({ ucum, readings }: LatestValue): Phrase {
  const unit = unitText(ucum);
  return [
    ...readings.flatMap((reading, i) => [
      i === 0 ? '' : '/',
      reading === undefined ? '–' : readingPhrase(reading, ucum),
    ]),
    unit === '' ? '' : ` ${unit}`,
  ];
}

/** The newest value of each sign that can be believed. */
export function latestValueLines(context: RecordContext, words: DisplayMessages): string[] {
  return latestValues(seriesInContext(context), context.nowMs).map((newest) => {
    const { code, outside, doubted } = newest;
    const aside = joinPhrases([
      flagsPhrase(outside),
      doubted === 0 ? '' : keyedPhrase('later-doubted', { count: doubted }),
    ]);
    return renderPhraseInline(
      [
        [keyedPhrase(`sign.${code}` as DisplayMessageKey), ': ', latestValuePhrase(newest)],
        isEmptyPhrase(aside) ? '' : [' (', aside, ')'],
        ', ',
        datePhrase(newest),
      ],
      words,
    );
  });
}

/** The points of every curve: a line for each measurement, or for each row of samples. */
export function trendLines(context: RecordContext, words: DisplayMessages): string[] {
  return seriesInContext(context).flatMap(({ sign, readings }) => {
    const unit = unitText(sign.ucum) === '' ? '' : ` ${unitText(sign.ucum)}`;
    const name = keyedPhrase(`sign.${sign.code}` as DisplayMessageKey);
    const rows = Map.groupBy(readings, ({ recordId }) => recordId);
    return [...rows.values()].flatMap((row): string[] => {
      const [first] = row;
      if (first === undefined) return [];
      const believed = row.filter(({ flags }) => !flags.includes('implausible'));
      const doubted = row.length - believed.length;
      const values = joinPhrases(believed.map((reading) => readingPhrase(reading, sign.ucum)));
      return [
        renderPhraseInline(
          [
            [name, ', ', datePhrase(first), ': '],
            joinPhrases(
              [
                isEmptyPhrase(values) ? '' : [values, unit],
                doubted === 0 ? '' : keyedPhrase('doubted', { count: doubted }),
              ],
              '; ',
            ),
          ],
          words,
        ),
      ];
    });
  });
}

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
    [...lines, ...quotes, ...omitted].map((line) => `${title}: ${line}`),
  );
