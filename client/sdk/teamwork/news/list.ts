/** Builds a reader's news from the charts that the change lists name, and moves her position. */
import { SerialQueue } from '#base';
import { fromHex, toHex } from '#crypto';
import { readPerson, stateKeys } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import { mapPerClient, mapPerTerm } from '../../reading/cache/per-client.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { PatientName } from '../teams/patient-name.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { readChartNews } from './chart-news.ts';
import type { ChartNews, News, NewsList, NewsQuery } from './news.ts';
import { loadPosition, savePosition, type Position } from './position.ts';
import { readTraces } from './traces.ts';

const CHARTS_DEFAULT = 24;
/** Charts that are looked up on the ledger for each one that may be searched. */
const TRACED_PER_SEARCH = 8;

/** The charts that a list can have, by hex id. */
export interface Candidates {
  /** All of them, with the most recently written first. */
  readonly all: readonly string[];
  readonly changed: ReadonlySet<string>;
  /** The hex id of the reader's treating share, if she lacks the patient's keys. */
  grantOf?(patient: string): string | undefined;
  nameOf?(patient: string, options: CallOptions): Promise<PatientName>;
}

/** A list's state during one sign-in. `shown` keeps opened records, so that a refresh adds no audit lines. */
interface Reading {
  readonly position: Position;
  readonly shown: ReadonlyMap<string, { readonly news: ChartNews; readonly records: ChartRecords }>;
}

const readings = mapPerTerm<Reading>();
const queues = mapPerClient<SerialQueue>();

const keyOf = (patient: Uint8Array | undefined): string => (patient ? toHex(patient) : '');

function inTurn<T>(client: TeamworkClient, task: () => Promise<T>): Promise<T> {
  const queue = queues(client).get('') ?? new SerialQueue();
  queues(client).set('', queue);
  return queue.run(task);
}

const readingOf = async (
  client: TeamworkClient,
  patient: Uint8Array | undefined,
  nowMs: number,
): Promise<Reading> =>
  readings(client).get(keyOf(patient)) ?? {
    position: await loadPosition(client, patient, nowMs),
    shown: new Map(),
  };

function keep(
  client: TeamworkClient,
  patient: Uint8Array | undefined,
  before: Reading,
  next: Reading,
  hasSearched = false,
): void {
  readings(client).set(keyOf(patient), next);
  savePosition(client, patient, before.position, next.position, hasSearched);
}

export function listNews(client: TeamworkClient, query: NewsQuery, options: CallOptions): Promise<NewsList> {
  const { patient, limit } = query;
  if (limit !== undefined && !(Number.isInteger(limit) && limit > 0))
    throw new ClientError('input-invalid', { what: 'limit must be a positive integer' });
  if (patient !== undefined && !(patient instanceof Uint8Array && patient.length === 32))
    throw new ClientError('input-invalid', { what: 'patient must be an id of 32 bytes' });
  const { known: _, ...fresh } = options;
  return inTurn(client, () => buildList(client, query, fresh));
}

async function buildList(client: TeamworkClient, query: NewsQuery, options: CallOptions): Promise<NewsList> {
  const [me, limit] = [client.keys.id, query.limit ?? CHARTS_DEFAULT];
  // Everything below is read after this block, so nothing up to its time can be missed.
  const head = await client.read([stateKeys.person(me)], options);
  const untilMs = head.header?.time ?? 0;
  const patient = query.patient ?? (readPerson(head.get, me)?.role === 'patient' ? me : undefined);
  const before = await readingOf(client, patient, untilMs);
  const { startMs, nextMs, unseen, left } = before.position;
  const candidates = await candidatesOf(client, patient, before.position, options);
  const { all, changed } = candidates;
  const sinceOf = (id: string): number => unseen[id] ?? left[id] ?? nextMs;

  const isDue = (id: string): boolean => changed.has(id) || (id in left && query.limit !== undefined);
  const due = [...all.filter((id) => id in unseen), ...all.filter((id) => !(id in unseen) && isDue(id))];
  const shown = new Map(
    [...before.shown].filter(([id, { news }]) => due.includes(id) && !changed.has(id) && !news.gap),
  );
  const traced = due.filter((id) => !shown.has(id)).slice(0, limit * TRACED_PER_SEARCH);
  const quiet = { ...options, reports: 'openings', known: new Map() } as const;
  const traces = await followState(
    client,
    (get) => traced.map((id) => ({ id, ...readTraces(get, me, fromHex(id), sinceOf(id)) })),
    quiet,
  );
  const wanted = traces
    .filter(({ hasWrites, acknowledgedFromMs }) => hasWrites || acknowledgedFromMs !== undefined)
    .toSorted((a, b) => Number(b.isByDoctor) - Number(a.isByDoctor));
  // Each group has its own limit, so that old unseen changes and new ones cannot crowd each other out.
  const groups = [...Map.groupBy(wanted, ({ id }) => id in unseen).values()];

  const search = async ({ id, ...found }: (typeof wanted)[number]): Promise<void> => {
    const [grant = '', last] = [candidates.grantOf?.(id), before.shown.get(id)];
    const share = grant === '' ? undefined : { grant: fromHex(grant) };
    const target = { patient: fromHex(id), ...share };
    const { records } = last && keyOf(last.news.grant) === grant ? last : client.chart(share ?? target);
    // A share's conversions must read the state after their own access request.
    const reading = share ? options : quiet;
    const init = {
      ...target,
      ...found,
      client,
      records,
      sinceMs: sinceOf(id),
      untilMs,
      withOwnEntries: patient !== undefined,
    };
    const failed: ChartNews = { ...target, items: [], omitted: 0, gap: 'failed' };
    const news = (await readChartNews(init, reading).catch(tolerateFailure(options))) ?? failed;
    if (news.items.length + news.omitted === 0 && !news.gap) return;
    const person = await candidates.nameOf?.(id, quiet);
    shown.set(id, { news: { ...news, ...share, ...(person && { person }) }, records });
  };
  await mapConcurrently(
    groups.flatMap((group) => group.slice(0, limit)),
    search,
    CHARTS_DEFAULT,
  );

  const settled = new Set([...traced, ...shown.keys()]);
  for (const { id } of groups.flatMap((group) => group.slice(limit))) settled.delete(id);
  const rest = all.filter((id) => (changed.has(id) || id in unseen || id in left) && !settled.has(id));
  const timesOf = (ids: readonly string[]): Record<string, number> =>
    Object.fromEntries(ids.toSorted().map((id) => [id, sinceOf(id)]));
  const position = { startMs, nextMs: untilMs + 1, unseen: timesOf([...shown.keys()]), left: timesOf(rest) };
  keep(
    client,
    patient,
    before,
    { position, shown },
    wanted.some(({ id }) => !shown.has(id)),
  );
  const newestOf = ({ items }: ChartNews): number => items[0]?.timeMs ?? 0;
  const charts = [...shown.values()].map(({ news }) => news).toSorted((a, b) => newestOf(b) - newestOf(a));
  return { patient, charts, remaining: rest.length, sinceMs: startMs, untilMs };
}

async function candidatesOf(
  client: TeamworkClient,
  patient: Uint8Array | undefined,
  position: Position,
  options: CallOptions,
): Promise<Candidates> {
  if (patient === undefined)
    return await (
      await import('./in-care.ts').catch(throwUnreachable)
    ).patientsInCare(client, position, options);
  const id = toHex(patient);
  if (id !== toHex(client.keys.id) && !(await client.care.standing(patient, options)).acts.has('read'))
    throw errorFor('not-permitted', { what: 'only somebody who reads the whole record has news of it' });
  return { all: [id], changed: new Set([id]) };
}

export function markSeen(
  client: TeamworkClient,
  { patient, charts, untilMs }: Parameters<News['markSeen']>[0],
): Promise<void> {
  return inTurn(client, async () => {
    const before = await readingOf(client, patient, untilMs);
    const [unseen, shown] = [{ ...before.position.unseen }, new Map(before.shown)];
    for (const chart of charts) {
      const id = toHex(chart.patient);
      const sinceMs = unseen[id];
      if (sinceMs === undefined || chart.gap === 'failed') continue;
      // A later list may have found more in this chart.
      if (untilMs + 1 < before.position.nextMs) unseen[id] = Math.max(sinceMs, untilMs + 1);
      else delete unseen[id];
      shown.delete(id);
    }
    keep(client, patient, before, { position: { ...before.position, startMs: undefined, unseen }, shown });
  });
}
