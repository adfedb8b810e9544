import { bannerOf, whoLines } from './summary/patient-banner.ts';
import type { Word, Wording } from './english.ts';
import { holdingPhrases } from './summary/key-information-lines.ts';
import { holdingsOf } from './summary/key-information.ts';
import { flagsPhrase } from './line.ts';
import { lineText } from './line-text.ts';
import { decimalText } from './datatypes/decimal.ts';
import { boundedText } from './resources/observation.ts';
import { isEmpty, joined, say } from './phrase.ts';
import type { Phrase } from './phrase.ts';
import { lineOf } from './render-phrase.ts';
import { readingOf } from './display-resource.ts';
import type { RecordContext } from './record-context.ts';
import { newestOf, seriesOf } from './measurements/series.ts';
import type { NewestValue, Series, SeriesReading } from './measurements/series.ts';
import { summaryOf } from './summary/patient-summary.ts';
import { unitText } from './datatypes/value.ts';

/** Every resource of a record in a line, in the order in which it stands; of several versions the newest. */
export const listLines = (context: RecordContext, words: Wording): string[] =>
  context.resources
    .filter((resource) => !context.isSuperseded(resource))
    .map((resource) => lineText(readingOf(resource, context), words));

/** The series of a record that lies in one file. */
export const seriesIn = (context: RecordContext): Series[] =>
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
export function newestPhrase({ ucum, readings }: NewestValue): Phrase {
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
export function valueLines(context: RecordContext, words: Wording): string[] {
  return newestOf(seriesIn(context), context.nowMs).map((newest) => {
    const { code, outside, doubted } = newest;
    const aside = joined([
      flagsPhrase(outside),
      doubted === 0 ? '' : say('later-doubted', { count: doubted }),
    ]);
    return lineOf(
      [
        [say(`sign.${code}` as Word), ': ', newestPhrase(newest)],
        isEmpty(aside) ? '' : [' (', aside, ')'],
        ', ',
        datePhrase(newest),
      ],
      words,
    );
  });
}

/** The points of every curve: a line for each measurement, or for each row of samples. */
export function curveLines(context: RecordContext, words: Wording): string[] {
  return seriesIn(context).flatMap(({ sign, readings }) => {
    const unit = unitText(sign.ucum) === '' ? '' : ` ${unitText(sign.ucum)}`;
    const name = say(`sign.${sign.code}` as Word);
    const rows = Map.groupBy(readings, ({ recordId }) => recordId);
    return [...rows.values()].flatMap((row): string[] => {
      const [first] = row;
      if (first === undefined) return [];
      const believed = row.filter(({ flags }) => !flags.includes('implausible'));
      const doubted = row.length - believed.length;
      const values = joined(believed.map((reading) => readingPhrase(reading, sign.ucum)));
      return [
        lineOf(
          [
            [name, ', ', datePhrase(first), ': '],
            joined(
              [
                isEmpty(values) ? '' : [values, unit],
                doubted === 0 ? '' : say('doubted', { count: doubted }),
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
export const holdingLines = (context: RecordContext, words: Wording): string[] =>
  holdingsOf(context).flatMap((holding) =>
    holdingPhrases(holding).map((phrase) => lineOf([say(`section.${holding.section}`), ': ', phrase], words)),
  );

/** What a doctor who does not know her reads first. */
export const emergencyLines = (context: RecordContext, words: Wording): string[] => [
  lineOf(say('as-of', { time: { date: new Date(context.nowMs).toISOString() } }), words),
  ...whoLines(bannerOf(context), words),
  ...holdingLines(context, words),
];

/** The sections of a patient summary, each line under the title of its section. */
export const summaryLines = (context: RecordContext, words: Wording): string[] =>
  summaryOf(context, words).flatMap(({ title, lines }) => lines.map((line) => `${title}: ${line}`));
