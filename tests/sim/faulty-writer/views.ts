/** The views of each reader, among which a seed draws. */
import { toHex } from '#crypto';
import { KINDS, LISTS, QUOTED, wordsIn, type Kind } from '../../unit/sdk/views/entries.ts';
import type { Claim } from './faults.ts';
import { READERS, type Reading } from '../../unit/sdk/views/readers.ts';
import type { Tab } from '../../unit/sdk/views/tab.ts';

export interface View {
  /** The kinds of entry that it must show. */
  readonly shows: readonly Kind[];
  /** The kinds for which it must say that an entry cannot be read. */
  readonly reports?: readonly Kind[];
  /** The kinds of entry that a false claim can hide from it. */
  readonly believes?: Partial<Record<Claim, readonly Kind[]>>;
  readonly read: (tab: Tab) => Promise<Reading>;
}

const KEY_KINDS: readonly Kind[] = [...LISTS, ...QUOTED];
const SHARED_KINDS: readonly Kind[] = [...LISTS, 'result', 'pulse'];

/** A reader of the test of events, which must also report the kinds that it shows. */
function reader(name: string, more: Partial<View> = {}): View {
  const { shows, read } = READERS[name]!;
  return { shows, reports: shows, read, ...more };
}

/** A view that only has to answer. */
const answers = (read: (tab: Tab) => Promise<unknown>): View => ({
  shows: [],
  read: async (tab) => (await read(tab), { shown: [], gaps: [] }),
});

const overview = reader("doctor's overview", { believes: { checkpoint: KINDS } });
const latestResults = reader("doctor's latest results", {
  believes: { checkpoint: KINDS, 'newer value': KINDS },
});

const keyInformation = (isWhole: boolean): View => ({
  shows: KEY_KINDS,
  reports: LISTS,
  believes: isWhole ? {} : { checkpoint: KINDS },
  async read({ chart }) {
    const { sections, missing } = await chart.keyInformation({ isWhole });
    const gaps = missing.filter(({ reason }) => reason !== 'not-shared');
    return { shown: wordsIn(sections.map(({ lines }) => lines)), gaps };
  },
});

const timeline = (kinds: readonly Kind[]): View => ({
  shows: kinds.filter((kind) => LISTS.includes(kind)),
  reports: kinds,
  async read(tab) {
    const { rows, proof } = await tab.call('record.buildRecordList', { count: 50 });
    return { shown: wordsIn(rows), gaps: [proof.gap] };
  },
});

const everyRecord = answers(async (tab) => {
  const { rows, proof } = await tab.call('record.buildRecordList', { count: 50 });
  await tab.call('record.listUnreadableEntries', { ids: proof.unreadable ?? [] });
  for (const { id } of rows.toSorted((a, b) => b.height - a.height).slice(0, 3))
    await tab.call('record.recordView', { record: id });
});

const ofAnyChart = {
  'the text': answers(({ chart }) => chart.search({ text: 'faulty', fullText: 'all' })),
  'the plots and tables': answers(async (tab) => {
    await tab.call('record.loadSeriesPlots', { code: '8867-4', days: 30 });
    await tab.call('record.getResultTable', { isWhole: true });
  }),
  'the newest records': everyRecord,
  'an exported summary': answers(async ({ chart }) => (await chart.export()).summary()),
};

const ofKeyHolder = {
  'the overview': overview,
  'the key information': keyInformation(false),
  'the whole key information': keyInformation(true),
  'the latest results': latestResults,
  'the timeline': timeline(KINDS),
  'a search': reader("doctor's search"),
  'an export': reader("patient's export"),
  ...ofAnyChart,
};

/** The server does not serve a guardian's wards. */
const ofServer = {
  'the FHIR server': reader('FHIR'),
  'the FHIR summary': answers(async ({ fhir, world }) => {
    const { status } = await fhir.get(`Patient/${toHex(world.patient)}/$summary`);
    // The server refuses to summarise a chart that it cannot search completely.
    if (status !== 200 && status !== 409) throw new Error(`status ${status}`);
  }),
};

/** Extracts and summaries may be made from a false checkpoint. */
const EXTRACTS = { extract: QUOTED, checkpoint: QUOTED };
const SUMMARY = { summary: KINDS, checkpoint: KINDS };

const sharedSearch = reader("colleague's search", { reports: SHARED_KINDS });

export const VIEWS: Readonly<Record<string, Readonly<Record<string, View>>>> = {
  pat: { ...ofKeyHolder, ...ofServer },
  dad: ofKeyHolder,
  gp: {
    ...ofKeyHolder,
    ...ofServer,
    'the worklist': {
      shows: ['result'],
      // An urgent result stays on the list after a correction.
      read: async ({ client }) => ({ shown: wordsIn((await client.worklist.list()).items), gaps: [] }),
    },
    'the news': answers(({ client }) => client.news.list()),
  },
  bob: {
    'the overview': reader("colleague's overview", { reports: LISTS, believes: EXTRACTS }),
    'the key information': { ...keyInformation(false), believes: EXTRACTS },
    'the latest results': reader("colleague's latest results", { believes: { 'newer value': KINDS } }),
    'the timeline': timeline(SHARED_KINDS),
    'a search': sharedSearch,
    ...ofAnyChart,
  },
  rosa: {
    'an export': reader("patient's export", { shows: SHARED_KINDS, reports: SHARED_KINDS }),
  },
  erik: {
    'the summary': reader('emergency', { reports: LISTS, believes: SUMMARY }),
    'the key information': {
      ...keyInformation(false),
      believes: SUMMARY,
      read: async ({ client, world }) =>
        keyInformation(false).read({
          chart: client.chart({ emergency: world.emergencies.get('erik') }),
        } as Tab),
    },
  },
};
