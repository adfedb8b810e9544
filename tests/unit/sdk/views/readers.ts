/** Every view of a chart. To add one, say who reads it, which kinds of entry it shows, and how to read it. */
import { toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline, type Phrase, type Resource } from '#client/clinical';
import type { Completeness } from '#client/sdk';
import type { KeyInformationView } from '../../../../dashboard/app/worker/record/key-information.ts';
import { KINDS, labelOf, LISTS, QUOTED, versionsIn, wordOfRate, wordsIn, type Kind } from './entries.ts';
import { SHARED } from './scenes.ts';
import type { Tab } from './tab.ts';

export interface Reading {
  /** One label for each line or resource that is presented as current. */
  readonly shown: readonly string[];
  /** The doses that a medicine's line names, if it warns of anything, such as that they differ. */
  readonly disputed?: readonly string[];
  /** The view's reasons why it may be incomplete. Falsy values are ignored. */
  readonly gaps: readonly unknown[];
  /** The kinds for which it says that its copy is behind, while it vouches for the others. */
  readonly behind?: readonly Kind[];
  /** Set if one of its gaps is how it says so. */
  readonly isBehindByGap?: boolean;
}

export interface Reader {
  readonly who: string;
  readonly shows: readonly Kind[];
  /** The kinds that it cannot show although they may name an allergy, and must mention. */
  readonly mentions?: readonly Kind[];
  /** The kinds whose withholding it may state, if these are more than it shows. */
  readonly searches?: readonly Kind[];
  /** Whether it lists stopped and resolved entries too. */
  readonly showsEnded?: boolean;
  /** Whether it leaves out a result that was too old for an alert. */
  readonly skipsOld?: boolean;
  /** Whether it shows only the entry with the latest date. */
  readonly showsNewest?: boolean;
  /** No watcher reloads it. Left open, it is the same client that is asked again. */
  readonly isAskedAgain?: boolean;
  readonly read: (tab: Tab) => Promise<Reading>;
}

type View = Omit<Reader, 'who'>;

const labelsOf = (resources: readonly Resource[]): string[] =>
  // The emergency summary is a Bundle.
  resources.flatMap((one) => (one.resourceType === 'Bundle' ? [] : versionsIn(one).map(labelOf)));

/** A share never has the whole chart, so that reason says nothing about an event. */
const gapsOf = ({ missing }: Completeness): string[] =>
  missing.flatMap(({ reason }) => (reason === 'not-shared' ? [] : reason));

const namesDocuments = (omission: Phrase): boolean =>
  renderPhraseInline(omission, ENGLISH_DISPLAY_MESSAGES).includes('document');

function listsOf({ sections }: Pick<KeyInformationView, 'sections'>): Reading {
  const lists = sections.filter(({ section }) => ['allergies', 'drugs', 'conditions'].includes(section));
  return {
    // A medicine's whole text also names its former dose.
    shown: lists.flatMap(({ lines }) =>
      lines.flatMap(({ isItem, medicine, text }) => (isItem ? wordsIn(medicine?.dose ?? text) : [])),
    ),
    disputed: lists.flatMap(({ lines }) =>
      lines.flatMap(({ medicine, text }) => (medicine?.warning ? wordsIn(text) : [])),
    ),
    gaps: lists.flatMap(({ section, lines, gap, isPartial }) => [
      (gap ?? isPartial) && `${section} ${gap ?? 'partial'}`,
      lines.some(({ kind, text }) => kind === 'omitted' && namesDocuments(text)) &&
        `${section} in a document`,
    ]),
  };
}

const overview: View = {
  searches: KINDS,
  shows: [...LISTS, ...QUOTED],
  mentions: ['plain letter'],
  async read(tab) {
    const view = await tab.call('record.getKeyInformation');
    const { gaps, ...words } = listsOf(view);
    return { ...words, gaps: [...gaps, view.proof ? view.proof.gap : 'unread'] };
  },
};

/** A treating colleague's letter has a notice in place of its extracts, until a key holder catches up. */
const sharedOverview: View = {
  ...overview,
  async read(tab) {
    const reading = await overview.read(tab);
    const hasNotice = reading.gaps.includes('allergies in a document');
    return hasNotice ? { ...reading, behind: QUOTED, isBehindByGap: true } : reading;
  },
};

const emergency: View = {
  ...overview,
  isAskedAgain: true,
  async read(tab) {
    const id = toHex(tab.world.emergencies.get(tab.name)!);
    const { summary, gap, hasUnreadable } = await tab.call('doctor.openEmergencyAsDoctor', { id });
    const { gaps: listGaps, ...words } = listsOf(summary!);
    const gaps = [...listGaps, hasUnreadable && 'unreadable'];
    // The chart's live lists stand in for an outdated summary.
    return gap === 'live'
      ? { ...words, gaps, behind: [...QUOTED, 'plain letter'] }
      : { ...words, gaps: [...gaps, gap] };
  },
};

const wardRow: View = {
  shows: ['allergy', ...QUOTED],
  mentions: ['plain letter'],
  async read(tab) {
    const [row] = await tab.call('team.getWardList', { patients: [toHex(tab.world.patient)] });
    const { allergies, omittedAllergies, gap } = row!.banner;
    return {
      shown: allergies.flatMap(wordsIn),
      gaps: [gap, namesDocuments(omittedAllergies) && 'in a document'],
    };
  },
};

const wardValues: View = {
  shows: ['pulse'],
  showsNewest: true,
  async read(tab) {
    const patient = toHex(tab.world.patient);
    const row = (await tab.call('team.getLatestObservations', { patients: [patient] }))[patient]!;
    if (typeof row === 'string') return { shown: [], gaps: [row === 'unread' && row] };
    const texts = row.moments.flatMap(({ values }) =>
      values.map(({ value }) => renderPhraseInline(value, ENGLISH_DISPLAY_MESSAGES)),
    );
    return {
      shown: texts.flatMap((text) => wordOfRate(Number(/\d+/.exec(text))) ?? []),
      gaps: [row.isPartial && 'partial'],
    };
  },
};

const latestResults: View = {
  searches: ['pulse'],
  shows: ['result'],
  async read(tab) {
    const { results, proof } = await tab.call('record.getLatestMeasurements');
    return { shown: results.flatMap(({ value }) => wordsIn(value)), gaps: [proof.gap] };
  },
};

const worklist: View = {
  searches: ['pulse'],
  shows: ['result'],
  skipsOld: true,
  async read({ client }) {
    const { items, unchecked } = await client.worklist.list();
    return {
      shown: items.flatMap((one) =>
        one.kind === 'urgent-value' && !one.isCorrected ? wordsIn(one.resource) : [],
      ),
      gaps: [...unchecked, ...items.filter((one) => one.kind === 'hidden-value')].map(({ reason }) => reason),
    };
  },
};

const news: View = {
  searches: KINDS,
  shows: ['allergy', 'medicine', 'plain letter', 'CDA letter'],
  showsEnded: true,
  async read({ client }) {
    const { charts } = await client.news.list();
    const current = charts.flatMap(({ items }) => items.filter(({ isReplaced }) => !isReplaced));
    return {
      shown: labelsOf(current.map(({ resource }) => resource)),
      gaps: charts.map(({ gap, omitted }) => gap ?? (omitted > 0 && 'omitted')),
    };
  },
};

const search: View = {
  shows: KINDS,
  showsEnded: true,
  async read({ chart, grant }) {
    const found = await chart.search(grant && { categories: SHARED });
    return { shown: labelsOf(found.entries.map(({ resource }) => resource)), gaps: gapsOf(found) };
  },
};

const exported: View = {
  shows: KINDS,
  showsEnded: true,
  isAskedAgain: true,
  async read({ chart }) {
    const all = await chart.export();
    const { entry = [] } = await all.bundle();
    return { shown: labelsOf(entry.map(({ resource }) => resource)), gaps: gapsOf(all) };
  },
};

const fhir: View = {
  ...exported,
  async read({ fhir: server, world }) {
    const { status, body } = await server.get(`Patient/${toHex(world.patient)}/$everything?_count=1000`);
    if (status !== 200) throw new Error(`status ${status}`);
    return {
      shown: labelsOf((body.entry ?? []).map(({ resource }) => resource as Resource)),
      gaps: [!JSON.stringify(body.meta).includes('"complete"') && 'incomplete'],
    };
  },
};

/** `bob`'s share has no documents. He gets their allergies only in his lists. */
const shared = (view: View): Reader => ({
  ...view,
  who: 'bob',
  shows: view.shows.filter((kind) => [...LISTS, 'result', 'pulse'].includes(kind)),
});

export const READERS: Readonly<Record<string, Reader>> = {
  "colleague's overview": { who: 'bob', ...sharedOverview },
  "colleague's latest results": shared(latestResults),
  "colleague's worklist": shared(worklist),
  "colleague's news": shared(news),
  "colleague's search": shared(search),
  emergency: { who: 'erik', ...emergency },
  'ward row': { who: 'night', ...wardRow },
  "ward row's values": { who: 'night', ...wardValues },
  "ward's worklist": { who: 'night', ...worklist },
  "doctor's overview": { who: 'gp', ...overview },
  "doctor's latest results": { who: 'gp', ...latestResults },
  "doctor's worklist": { who: 'gp', ...worklist },
  "doctor's news": { who: 'gp', ...news },
  "doctor's search": { who: 'gp', ...search },
  FHIR: { who: 'gp', ...fhir },
  "patient's overview": { who: 'pat', ...overview },
  "patient's latest results": { who: 'pat', ...latestResults },
  "patient's export": { who: 'pat', ...exported },
};
