import { expect, it, vi } from 'vitest';
import { SUMMARY_KEYWORD } from '#client/sdk';
import { findFollowers } from '../../../../client/sdk/writing/withholding/withheld-lines.ts';
import { markUpload } from '../../../../client/sdk/writing/withholding/mark-upload.ts';
import { findNewPregnancies } from '../../../../client/sdk/writing/withholding/new-pregnancies.ts';
import { markSummaries } from '../../../../client/sdk/writing/withholding/quotes.ts';

const patient = new Uint8Array(32);
const READS_CHART = 'reads the chart';

/** A chart whose record 01 has this mark. Reading anything but its marks fails. */
function chartWith(mark: string) {
  const marks = { isInForce: true, all: new Map([['01', mark]]), ofShare: new Map() };
  const read = (): never => {
    throw new Error(READS_CHART);
  };
  const readMarks = vi.fn<() => Promise<object>>(async () => marks);
  return {
    marks,
    readMarks,
    client: { records: { marks: readMarks }, chart: read, read },
    records: { source: { patient: async () => patient }, find: read },
  };
}

it.each([
  ['a plain record', 'chosen', undefined, {}],
  ['an emergency summary', 'lifted', undefined, { keywords: [SUMMARY_KEYWORD] }],
  ['an emergency summary', 'chosen', 'restricted', { keywords: [SUMMARY_KEYWORD] }],
  ['a restricted record', 'lifted', READS_CHART, { mark: 'restricted' }],
  ['an unlisted restricted record', 'lifted', 'restricted', { mark: 'restricted', isUnlisted: true }],
  ['a correction', 'lifted', undefined, { amends: { recordId: Uint8Array.of(1) } }],
  ['a correction', 'chosen', READS_CHART, { amends: { recordId: Uint8Array.of(1) } }],
])('marking %s beside a %s mark: %s', async (_case, mark, outcome, fields) => {
  const record = { keywords: [], category: 'allergy', month: 'all', ...fields };
  const marked = markUpload(chartWith(mark).client, { patient, records: [record] }, {});
  expect(
    await marked.then(
      ({ records }) => records[0].mark,
      ({ message }) => message,
    ),
  ).toBe(outcome);
});

const followers = (chart, options) => findFollowers(chart.client, chart, { patient }, options);

it.each([
  ['the followers of a line', 'lifted', 0, followers],
  ['the followers of a line', 'restricted', 1, followers],
  ['the followers of a line', 'chosen', 1, followers],
  ['new pregnancies', 'restricted', 2, findNewPregnancies],
  ['new pregnancies', 'chosen', 1, findNewPregnancies],
  ['summaries to withhold', 'lifted', 1, markSummaries],
])(
  'looking for %s beside one %s mark reads the marks %i times, and nothing else',
  async (_case, mark, reads, find) => {
    const chart = chartWith(mark);
    await find(chart, {});
    expect(chart.readMarks).toHaveBeenCalledTimes(reads);
  },
);
