/** Every place that shows a fact: who can look, which facts it must show, and how to read it. */
import type { When } from '#base';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline, rowText, type Phrase } from '#client/clinical';
import { collectInto } from '../../../cli/commands/archive/collect.ts';
import { ArchiveFolder } from '../../../cli/commands/archive/folder.ts';
import type { LabValueView } from '../../../dashboard/app/worker/record/measurements/lab-results.ts';
import type { ReadingView } from '../../../dashboard/app/worker/record/measurements/vitals.ts';
import type { RecordContents } from '../../../dashboard/app/worker/record/record-view.ts';
import type { ResourceDisplayView } from '../../../dashboard/app/worker/record/resource-view.ts';
import type { WardBanner } from '../../../dashboard/app/worker/team/ward-banners.ts';
import { ROUTES } from './entrances.ts';
import type { Fact, Model } from './model.ts';
import { resourceRows, type Row } from './rows.ts';
import { allowEmergencies, type Reader, type Scene, type Session } from './scene.ts';
import { fhirServer } from './servers.ts';
import { isListed, isMeasured, TOPICS } from './topics.ts';
import { DAY_MS, isCheckable, type Wording } from './wording.ts';
import type { Json } from './writers/fhir.ts';

export interface Place {
  readonly readers: readonly Reader[];
  /** Whether a fact that is hers and still holds must be here. */
  readonly owes: (fact: Fact & { now: Wording }, model: Model) => boolean;
  /** Set if a name without its value is enough. */
  readonly isBrief?: true;
  /** Whether a fact that it does not owe must be absent. */
  readonly forbids?: Place['owes'];
  /** Set if it must also have what has ended. */
  readonly keepsEnded?: true;
  /** Set if it may have what the patient has erased. */
  readonly keepsErased?: true;
  /** Set if it has what she withholds, although the colleague reads it. */
  readonly isOutsideShare?: true;
  /** Set if a version that arrived by one route must be there only once. */
  readonly isOnce?: true;
  /** Set if it needs only the SDK, so that an installed release can show it. */
  readonly isInSdk?: true;
  readonly read: (session: Session, scene: Scene, model: Model) => Promise<Row[]>;
}

const EVERYBODY = ['patient', 'doctor', 'nurse', 'colleague'] as const;
const CLINICIANS = ['doctor', 'nurse', 'colleague'] as const;

const withoutDates = (phrase: unknown): unknown =>
  JSON.parse(JSON.stringify(phrase ?? ''), (_key, value) => (typeof value?.date === 'string' ? '' : value));
const english = (...phrases: unknown[]): string =>
  phrases
    .map((phrase) => renderPhraseInline(withoutDates(phrase) as Phrase, ENGLISH_DISPLAY_MESSAGES))
    .filter(Boolean)
    .join(': ');
const firstDate = (phrase: Phrase): string | undefined =>
  /"date":"([^"]+)"/.exec(JSON.stringify(phrase))?.[1];
const iso = (when: When): string => (typeof when === 'string' ? when : new Date(when).toISOString());
const signName = (code: string): string =>
  TOPICS.find((topic) => topic.code === code)?.names[0] ?? (code === '15074-8' ? 'Glucose' : code);

/** An original says that it is what was sent, and a Medication only describes a drug. */
const STATES_NOTHING = /^\s*(Original HL7 message|Medication:)/;

/** What a line says of its own standing. */
function stateIn(text: string): Row['state'] {
  if (
    /entered in error|older version|cancelled|refuted|ruled out|replaced by|do not|not taken|not taking/i.test(
      text,
    )
  )
    return 'void';
  if (/somebody else|fetus|mother|family history/i.test(text)) return 'other';
  return /\b(stopped|resolved|inactive|completed|ended)\b/i.test(text) ? 'ended' : 'current';
}

/** A line of plain text, with any marks in its brackets. */
function lineRow(line: string): Row {
  const text = line.replaceAll(
    /\d{1,2}-[A-Z][a-z]{2}-\d{4}( \d\d:\d\d( UTC| [+-]\d\d:\d\d)?)?|\d{4}-\d\d-\d\d( \d\d:\d\d)?/g,
    '',
  );
  return { text, state: stateIn(text) };
}

/** An entry's row. A report or a panel has one for each of its results. */
function viewRows(read: ResourceDisplayView | null, excerpt = ''): Row[] {
  if (!read) return [];
  const head = english(read.head);
  if (read.type === 'Medication' || STATES_NOTHING.test(head)) return [];
  const isOthers = read.parts.some(({ name }) => stateIn(english(name)) === 'other');
  const common = {
    state: read.struck ? ('void' as const) : isOthers ? ('other' as const) : stateIn(head),
    date: firstDate(read.time),
    isByPatient: read.author && read.author.kind === 'patient',
    isDoubted: read.unchecked !== undefined || read.rangeNote !== undefined,
  };
  const parts = read.parts.map(({ name, value, flags, rangeNote }) => ({
    ...common,
    text: english(name, value),
    flags,
    // A report says only that one of its results was not checked.
    isDoubted: rangeNote !== undefined || (common.isDoubted && undefined),
  }));
  const text = english(head, read.value, excerpt);
  if (read.type === 'DiagnosticReport' && parts.some((part) => /\d/.test(part.text)))
    return [{ ...common, text }, ...parts];
  return [
    {
      ...common,
      text: [text, ...parts.map((part) => part.text)].join('; '),
      flags: read.type === 'Observation' ? read.flags : undefined,
      // A panel only repeats its members, whose own rows say whether they were checked.
      ...(parts.length > 0 && english(read.value) === '' && { isDoubted: common.isDoubted || undefined }),
    },
  ];
}

const resultRow = (name: Phrase, result: LabValueView & Pick<Row, 'range'>): Row => ({
  range: result.range,
  // A result without a value has its comment instead.
  text: english(name, english(result.value) || result.status),
  state: stateIn(english(name, result.status)),
  date: firstDate(result.time),
  flags: result.flags,
  isDoubted: result.unchecked !== undefined || /no range|not be compared/.test(english(result.status)),
});

const readingRow = (
  code: string,
  reading: Partial<ReadingView> & Pick<Row, 'flags'> & { unchecked?: unknown },
): Row => ({
  text: english(signName(code), reading.value),
  state: 'current',
  date: iso(reading.when!),
  flags: reading.flags,
  isDoubted: reading.unchecked !== undefined,
});

const bannerRows = ({ allergies, noAllergies }: WardBanner): Row[] =>
  [...allergies, noAllergies].map((one) => lineRow(english(one)));

function sectionRows(sections: readonly { section: string; lines: readonly { text: Phrase }[] }[]): Row[] {
  return sections.flatMap(({ section, lines }) =>
    lines.map(({ text }): Row => {
      const row = lineRow(english(text));
      const state =
        section === 'family'
          ? 'other'
          : /^drugs-(?!quoted)/.test(section) && row.state === 'current'
            ? 'ended'
            : row.state;
      return { ...row, state, list: section, remarks: row.text };
    }),
  );
}

const bundled = (json: Json): Json[] =>
  (json.entry ?? []).map(({ fullUrl, resource }: Json) => ({ ...resource, fullUrl }));
const parsed = (bytes: Uint8Array): Json => JSON.parse(Buffer.from(bytes).toString());

const htmlText = (html: string): string =>
  html
    .replaceAll(/<\/?(bdi|b|span)\b[^>]*>/g, '')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll(/&#(\d+);/g, (_, code) => String.fromCodePoint(Number(code)))
    .replaceAll('&amp;', '&')
    .replaceAll(/\s+/g, ' ');

/** The versions on an archive's page. Each links to its file, which tells a report from the results that it quotes. */
function archiveRows(page: string): Row[] {
  const [, ...versions] = readFileSync(page, 'utf8').split('<tr id=');
  return versions.map((html) => {
    const [, file = ''] = /<a href="([^"]+)" download>/.exec(html) ?? [];
    const { result, hasMember } = parsed(readFileSync(join(dirname(page), file)));
    const isQuoting = (result ?? hasMember ?? []).some(({ reference }: Json) => !reference?.startsWith('#'));
    return {
      ...lineRow(htmlText(html.slice(html.lastIndexOf('<td>')))),
      ...(isQuoting && { list: 'report' }),
    };
  });
}

async function listRows({ call, ref }: Session, typed?: string) {
  return (
    await call('record.buildRecordList', {
      ...ref,
      count: 1000,
      isWhole: true,
      ...(typed && { keywords: [typed] }),
    })
  ).rows;
}

const textIn = (attachments: RecordContents['attachments']): string =>
  attachments
    .map(({ text, letter }) => text ?? letter?.rows.map((row) => rowText(row, ', ')).join(' '))
    .join(' ');

async function readEntry({ call, ref }: Session, record: string, isExcerpt = false): Promise<Row[]> {
  const { read, attachments, behind } = await call('record.recordView', { ...ref, record, isExcerpt });
  const rows = viewRows(read, textIn(attachments));
  // The results of a report from HL7 are listed below it, and say there whether they were checked.
  const below = behind.flatMap((one) => viewRows(one.read));
  return below.length === 0 ? rows : [...rows.map((row) => ({ ...row, isDoubted: undefined })), ...below];
}

async function readWorklist({ call, ref }: Session): Promise<Row[]> {
  const rows: Row[] = [];
  const add = (list: string, found: Row[], isCorrected: boolean) =>
    rows.push(...found.map((row) => ({ ...row, list, ...(isCorrected && { state: 'void' as const }) })));
  for (const { patient, alerts, review } of (await call('alerts.getWorklist', undefined)).charts) {
    for (const { read, id, records, isCorrected } of alerts) {
      add('alert', viewRows(read), isCorrected);
      // A row stands for all urgent values of its measure, and leads to the others.
      for (const record of records.filter((one) => one !== id)) {
        const view = await call('record.recordView', { ...ref, record });
        add('behind an alert', viewRows(view.read), false);
      }
    }
    const waiting = review?.records.filter((id) => !review.letters.includes(id)) ?? [];
    for (let i = 0; review && i < waiting.length; i += 20) {
      const { results } = await call('doctor.openResultsToReview', {
        patient,
        grants: review.grants,
        records: waiting.slice(i, i + 20),
      });
      for (const { read, report, isCorrected, isMarked } of results) {
        const title = report && english(report.read.head);
        add(
          'review',
          viewRows(read).map((row) => ({
            ...row,
            isMarked,
            ...(title && { text: `${title}: ${row.text}` }),
          })),
          isCorrected,
        );
      }
    }
  }
  return rows;
}

async function readLetters({ call }: Session): Promise<Row[]> {
  const rows: Row[] = [];
  for (const { patient, review } of (await call('alerts.getWorklist', undefined)).charts)
    for (const id of review?.letters ?? []) {
      const { letter } = await call('doctor.openLetterToReview', {
        patient,
        grants: review!.grants,
        records: [id],
      });
      const found = letter ? viewRows(letter.read, textIn(letter.contents?.attachments ?? [])) : [];
      rows.push(
        ...found.map((row) => ({
          ...row,
          list: 'letter',
          ...(letter?.isCorrected && { state: 'void' as const }),
        })),
      );
    }
  return rows;
}

async function readConversation({ call, ref }: Session) {
  const { messages } = await call('contact.getConversation', { person: ref.patient, count: 100 });
  return messages.map((one) => ({
    ...one,
    state: 'current' as const,
    date: iso(one.timeMs),
    isByPatient: one.author === 'patient',
  }));
}

async function searchServer(scene: Scene, queries: readonly string[]): Promise<Row[]> {
  const { call } = await scene.once(fhirServer);
  const found = [];
  for (const query of queries)
    found.push(...bundled((await call('GET', `${query}&patient=${scene.patient}&_count=1000`)).body));
  return resourceRows(found);
}

const openEmergency = ({ world }: Scene): Promise<Uint8Array> => world.emergency('bob');

/** What somebody would type to find it. */
const wordsOf = ({ topic, name, value }: Wording): string =>
  (topic.kind === 'message' ? value : topic.specimen ? topic.names[0].split(',')[0]! : name)
    .replace(/ \[.*| \(.*/, '')
    .replaceAll(', ', ' ');

const isOwnResource: Place['owes'] = ({ now, first }) =>
  now.format !== 'cda' && !first.spellings.includes('panel:contained');
const needsAttention: Place['owes'] = ({ now, seen }, model) =>
  now.meaning.side !== 'normal' && model.isNew(now) && now !== seen;
const isLetter = ({ topic, now }: Fact): boolean => topic.kind === 'note' || now?.format === 'cda';
const isWaiting: Place['owes'] = (fact, model) =>
  needsAttention(fact, model) || (model.isArrival(fact.now) && fact.now !== fact.seen);
const isWaitingResult: Place['owes'] = (fact, model) => !isLetter(fact) && isWaiting(fact, model);
const isSeen: Place['owes'] = ({ now, seen }) => now === seen;
const isUrgent: Place['owes'] = (fact, model) =>
  fact.now.meaning.isUrgent && needsAttention(fact, model) && isCheckable(fact.now);
const isSuperseded: Place['owes'] = (fact, model) => model.isSeries(fact) && !model.isLatest(fact);
const isLatest: Place['owes'] = (fact, model) =>
  isMeasured(fact.topic) && model.isLatest(fact) && !model.isBeforeFailure(fact);
/** Programs and summaries find a result as a resource of its own, by its category. */
const isLatestInCategory: Place['owes'] = (fact, model) =>
  isLatest(fact, model) &&
  isOwnResource(fact, model) &&
  !fact.first.spellings.some((name) => name.startsWith('category:'));
const isByTeam = ({ author }: Wording): boolean => author === 'doctor' || author === 'nurse';
const isKey = ({ topic }: Fact): boolean => isListed(topic);
const isAllergy = ({ topic }: Fact): boolean => topic.kind === 'allergy';
const isInChart = ({ topic, first }: Fact): boolean =>
  topic.kind !== 'message' || ROUTES[first.route].source === 'export';

/** A source's own flag is the mark, even if it names no side. */
const searchByMark = (side: 'high' | 'low'): Place => ({
  readers: ['doctor'],
  owes: ({ topic, now }) =>
    topic.kind === 'result' &&
    now.meaning.side === side &&
    now.doubts.size === 0 &&
    !now.flag?.startsWith('A'),
  forbids: ({ topic, now }) => topic.kind === 'result' && now.meaning.side !== side && now.doubts.size === 0,
  isInSdk: true,
  read: async ({ chart }) =>
    resourceRows((await chart.search({ text: side })).entries.map(({ resource }) => resource)),
});

const exportedSummary = (rowsOf: (resources: Json[]) => Row[]): Place => ({
  readers: ['patient'],
  owes: (fact, model) => isKey(fact) || (isLatestInCategory(fact, model) && model.hasAnswerBeside(fact)),
  isInSdk: true,
  read: async ({ chart }) => rowsOf(bundled(parsed((await (await chart.export()).summary()).bytes))),
});

export const PLACES = {
  worklist: {
    readers: CLINICIANS,
    owes: isWaitingResult,
    forbids: isSeen,
    isBrief: true,
    read: readWorklist,
  },
  letters: {
    readers: ['doctor', 'nurse'],
    owes: (fact, model) => isLetter(fact) && isWaiting(fact, model),
    isBrief: true,
    read: readLetters,
  },
  'own-alerts': {
    readers: ['patient'],
    owes: isUrgent,
    async read({ call, ref }) {
      const { alerts } = await call('chart.getPatientAlerts', ref);
      const views = await call('record.listRecordsById', {
        ...ref,
        ids: alerts.flatMap(({ id, records }) => records.filter((one) => one !== id)),
      });
      return [
        ...alerts.flatMap(({ read }) => viewRows(read).map((row) => ({ ...row, list: 'alert' }))),
        ...views.flatMap(({ read }) => viewRows(read).map((row) => ({ ...row, list: 'behind an alert' }))),
      ];
    },
  },
  banner: {
    readers: EVERYBODY,
    owes: isAllergy,
    isBrief: true,
    read: async ({ call, ref }) => bannerRows((await call('record.getKeyInformation', ref)).banner),
  },
  'key-information': {
    readers: EVERYBODY,
    owes: isKey,
    read: async ({ call, ref }) => sectionRows((await call('record.getKeyInformation', ref)).sections),
  },
  'ward-list': {
    readers: ['nurse'],
    owes: (fact, model) =>
      isAllergy(fact) ||
      (fact.topic.kind === 'vital' &&
        fact.topic.id !== 'weight' &&
        model.isLatest(fact) &&
        model.isNew(fact.now)),
    forbids: (fact, model) => fact.topic.kind === 'vital' && isSuperseded(fact, model),
    isBrief: true,
    async read({ call }, { patient }) {
      const [row] = await call('team.getWardList', { patients: [patient] });
      const { [patient]: latest = 'none' } = await call('team.getLatestObservations', {
        patients: [patient],
      });
      const moments = typeof latest === 'string' ? [] : latest.moments;
      return [
        ...bannerRows(row!.banner),
        ...moments.flatMap(({ values, ...time }) =>
          values.map((value) =>
            readingRow(value.code, {
              ...value,
              ...time,
              unchecked: value.unchecked ?? value.unconfirmed,
            } as never),
          ),
        ),
      ];
    },
  },
  latest: {
    readers: EVERYBODY,
    owes: isLatest,
    forbids: isSuperseded,
    isOnce: true,
    async read({ call, ref }) {
      const { vitals, results } = await call('record.getLatestMeasurements', ref);
      return [
        ...vitals.flatMap(({ code, previous, ...reading }) => [
          { ...readingRow(code, reading), list: 'strip' },
          ...(previous ? [{ ...readingRow(code, previous), list: 'previous' }] : []),
        ]),
        ...results.flatMap(({ course: { name, range }, previous, ...result }) => [
          { ...resultRow(name, result), range, remarks: english(result.status), list: 'latest' },
          ...(previous ? [{ ...resultRow(name, previous), flags: undefined, list: 'previous' }] : []),
        ]),
      ];
    },
  },
  'result-table': {
    readers: ['doctor', 'colleague'],
    owes: ({ topic }) => topic.kind === 'result',
    isOnce: true,
    async read({ call, ref }) {
      const { rows } = await call('record.getResultTable', { ...ref, isWhole: true });
      return rows.flatMap(({ name, results }) =>
        results.map((result) => ({
          ...resultRow(name, result),
          range: result.range ?? null,
          remarks: english(result.status),
        })),
      );
    },
  },
  plots: {
    readers: ['doctor', 'colleague'],
    owes: (fact, model) => fact.topic.kind === 'vital' || model.isSeries(fact),
    async read({ call, ref }) {
      const { rows } = await call('record.getResultTable', { ...ref, isWhole: true });
      const { found: plots } = await call('record.loadSeriesPlots', { ...ref, code: 'all', days: 0 });
      for (const { results } of rows.filter((row) => row.results.length > 1))
        plots.push(...(await call('record.getTrend', { ...ref, record: results[0]!.record })).found);
      return plots.flatMap(({ code, name, unit, timesMs, dates, lines }) =>
        [...timesMs].map((timeMs, i): Row => {
          const level = Math.max(...lines.map(({ levels }) => levels[i]!));
          const values = lines.map((line) => Number(line.values[i]!.toFixed(4))).join('/');
          return {
            text: `${english(name ?? signName(code))}: ${['<', '', '>'][lines[0]!.bounds[i]! + 1]}${values} ${unit}`,
            state: stateIn(english(name)),
            date: iso(dates[i] ?? timeMs),
            flags: ['abnormal', 'critical'].slice(0, level),
            list: 'plot',
          };
        }),
      );
    },
  },
  timeline: {
    readers: EVERYBODY,
    owes: isInChart,
    isBrief: true,
    read: async (session) =>
      (await listRows(session)).flatMap(({ read, excerpt }) => viewRows(read, excerpt)),
  },
  'entry-page': {
    readers: ['nurse'],
    owes: ({ topic }) => topic.kind === 'report' || topic.kind === 'note',
    async read(session) {
      const rows: Row[] = [];
      for (const { id, read } of await listRows(session))
        if (/Report|Reference|Composition/.test(read?.type ?? ''))
          rows.push(...(await readEntry(session, id)));
      return rows;
    },
  },
  // A search costs as much as several writes, so each front end tries only some of the names.
  search: {
    readers: ['doctor'],
    owes: (fact, model) => isInChart(fact) && model.current.slice(0, 4).includes(fact),
    isBrief: true,
    async read(session, _scene, model) {
      const rows: Row[] = [];
      for (const { now } of model.current.slice(0, 4))
        for (const { read, excerpt, sentences = [] } of await listRows(session, wordsOf(now))) {
          const quoted = read?.type === 'DocumentReference' ? english(...sentences) : '';
          rows.push(...viewRows(read, excerpt || quoted.replaceAll(/[\p{Cc}\p{Co}]/gu, '')));
        }
      return rows;
    },
  },
  'sdk-search': {
    readers: ['colleague'],
    owes: (fact, model) => isInChart(fact) && model.current.slice(-12).includes(fact),
    isBrief: true,
    isInSdk: true,
    async read({ chart }, _scene, model) {
      const all = (await chart.search({})).entries.map(({ resource }) => resource);
      const rows: Row[] = [];
      for (const { now } of model.current.slice(-12)) {
        const { entries } = await chart.search({ text: wordsOf(now), fullText: 'all' });
        rows.push(
          ...resourceRows(
            entries.map(({ resource }) => resource),
            all,
          ),
        );
      }
      return rows;
    },
  },
  'search-high': searchByMark('high'),
  'search-low': searchByMark('low'),
  'sdk-worklist': {
    readers: ['doctor'],
    owes: isWaitingResult,
    forbids: isSeen,
    isBrief: true,
    isInSdk: true,
    async read({ client, chart }) {
      const { entries } = await chart.search({});
      const rowsOf = (records: readonly Uint8Array[], list: string): Row[] =>
        resourceRows(
          entries.flatMap(({ id, resource }) =>
            records.some((one) => toHex(one) === toHex(id)) ? [resource] : [],
          ),
          entries.map(({ resource }) => resource),
        ).map((row) => ({ ...row, list }));
      return (await client.worklist.list()).items.flatMap((item) => {
        if (item.kind === 'urgent-value') return rowsOf(item.records, 'behind an alert');
        if (item.kind !== 'results') return [];
        // An installed release has neither field.
        const { marked, letters } = { marked: item.records, letters: [], ...(item as object) };
        const isAmong = (ids: readonly Uint8Array[], id: Uint8Array) =>
          ids.some((one) => toHex(one) === toHex(id));
        return item.records
          .filter((id) => !isAmong(letters, id))
          .flatMap((id) => rowsOf([id], 'review').map((row) => ({ ...row, isMarked: isAmong(marked, id) })));
      });
    },
  },
  'sdk-key-information': {
    readers: ['nurse'],
    owes: isKey,
    isInSdk: true,
    read: async ({ chart }) =>
      sectionRows(
        (await chart.keyInformation()).sections.map(({ id, lines }) => ({
          section: id,
          lines: lines.map((text) => ({ text })),
        })),
      ),
  },
  'last-note': {
    readers: ['doctor', 'nurse'],
    owes: ({ topic, now }, model) =>
      topic.kind === 'note' &&
      model.current.every((other) => other.topic.kind !== 'note' || other.now.timeMs <= now.timeMs),
    forbids: ({ now }, model) =>
      model.current.some(
        ({ topic, now: other }) =>
          topic.kind === 'note' &&
          other.format !== 'cda' &&
          other.author !== 'patient' &&
          other.timeMs > now.timeMs,
      ),
    async read(session) {
      const { lastNote } = await session.call('record.getKeyInformation', session.ref);
      return lastNote === undefined ? [] : await readEntry(session, lastNote, true);
    },
  },
  conversation: {
    readers: ['patient', 'doctor'],
    owes: ({ topic }) => topic.kind === 'message',
    read: readConversation,
  },
  'waiting-messages': {
    readers: ['doctor'],
    owes: (fact, model) => model.isWaiting(fact),
    forbids: () => true,
    async read(session) {
      const { items } = await session.client.worklist.list();
      const waiting = items.flatMap((item) =>
        item.kind === 'message' ? item.records.map((id) => toHex(id)) : [],
      );
      return (await readConversation(session)).filter(({ id }) => waiting.includes(id));
    },
  },
  emergency: {
    readers: ['colleague'],
    owes: isKey,
    isOutsideShare: true,
    async read({ call }, scene) {
      await scene.once(allowEmergencies);
      const { summary } = await call('doctor.openEmergencyAsDoctor', {
        id: toHex(await scene.once(openEmergency)),
      });
      return [
        ...sectionRows(summary?.sections ?? []),
        ...(summary?.others ?? []).flatMap((read) => viewRows(read)),
      ];
    },
  },
  export: {
    readers: ['patient', 'colleague'],
    owes: () => true,
    keepsEnded: true,
    isOnce: true,
    isInSdk: true,
    read: async ({ chart }) => resourceRows(bundled(await (await chart.export()).bundle())),
  },
  'summary-text': exportedSummary(([{ section }]) =>
    (section as Json[])
      .flatMap(({ text }) => (text.div as string).split(/<\/(?:li|p)>/))
      .map((line) => {
        const row = lineRow(htmlText(line));
        return { ...row, remarks: row.text };
      }),
  ),
  'summary-entries': exportedSummary(resourceRows),
  'fhir-server': {
    readers: ['doctor'],
    owes: () => true,
    async read(_session, scene) {
      const { call } = await scene.once(fhirServer);
      return resourceRows(
        bundled((await call('GET', `Patient/${scene.patient}/$everything?_count=1000`)).body),
      );
    },
  },
  'fhir-search': {
    readers: ['doctor'],
    owes: (fact) =>
      isOwnResource(fact) &&
      (isKey(fact) || (isMeasured(fact.topic) && Date.now() - fact.now.timeMs < 6 * DAY_MS)),
    // A period without an end goes on.
    forbids: ({ topic, now, first }) =>
      isMeasured(topic) &&
      Date.now() - now.timeMs > 10 * DAY_MS &&
      !first.spellings.includes('effective:start'),
    async read(_session, scene) {
      const since = iso(Date.now() - 8 * DAY_MS);
      const queries = ['Request', 'Statement'].map(
        (type) => `Medication${type}?status=active&_include=Medication${type}:medication`,
      );
      queries.push(
        'AllergyIntolerance?clinical-status=active',
        'Condition?clinical-status=active',
        `Observation?date=ge${since}`,
      );
      // A program that asks for active entries takes what it gets for active.
      return (await searchServer(scene, queries)).map((row) =>
        row.state === 'ended' ? { ...row, state: 'current' } : row,
      );
    },
  },
  'fhir-search-by-code': {
    readers: ['doctor'],
    owes: (fact, model) => {
      const { topic, now, first } = fact;
      const isRespelled = first.spellings.some((name) => /^coding:(?!local)/.test(name));
      const hasLoinc = ['fhir', 'hl7'].includes(now.format) && now.coding === 'standard' && !isRespelled;
      return topic.kind === 'result' && hasLoinc && isOwnResource(fact, model);
    },
    read(_session, scene, model) {
      const codes = model.current.flatMap(({ topic, now }) =>
        topic.kind === 'result' ? `http://loinc.org|${now.code}` : [],
      );
      return searchServer(
        scene,
        codes.length === 0 ? [] : [`Observation?code=${[...new Set(codes)].join()}`],
      );
    },
  },
  'fhir-latest': {
    readers: ['doctor'],
    owes: isLatestInCategory,
    // `$lastn` has the newest value of each code.
    forbids: (fact, model) =>
      isSuperseded(fact, model) &&
      model.current.every(
        ({ topic, now, first }) =>
          topic !== fact.topic ||
          (now.format === 'fhir' &&
            now.code === fact.now.code &&
            !first.spellings.some((name) => /^(cod|category|panel)/.test(name))),
      ),
    read: (_session, scene) =>
      searchServer(scene, [
        'Observation/$lastn?category=laboratory,vital-signs&status=preliminary,final,amended,corrected',
      ]),
  },
  archive: {
    readers: ['doctor'],
    // It has what the team wrote, and so not a Medication by somebody else, even if a doctor's version refers to it.
    owes: ({ now, sent, topic }) => {
      const hasOwnDrug =
        topic.kind !== 'medicine' ||
        !(sent[0]!.draft as Json).main?.medicationReference?.reference.startsWith('Medication/');
      return isByTeam(now) && now.route !== 'gateway' && (hasOwnDrug || isByTeam(sent[0]!.wording));
    },
    isBrief: true,
    keepsErased: true,
    async read({ client }, { world, folder }) {
      const [archive, path] = [await world.team('practice'), join(folder, 'archive')];
      using opened = new ArchiveFolder(path, toHex(archive));
      await collectInto({ client, archive, folder: opened } as never);
      const pages = readdirSync(path, { recursive: true, encoding: 'utf8' }).filter((name) =>
        /\/.*index\.html$/.test(name),
      );
      return pages
        .flatMap((name) => archiveRows(join(path, name)))
        .filter(({ text }) => !STATES_NOTHING.test(text));
    },
  },
} as const satisfies Record<string, Place>;

export type PlaceName = keyof typeof PLACES;
