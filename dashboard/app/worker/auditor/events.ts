import { fromHex, toHex } from '#crypto';
import { readCount } from '#consensus/ledger';
import {
  findChartViews,
  followState,
  isRecallLine,
  mapPerClient,
  type CallOptions,
  type EventRange,
  type LedgerEventPage,
  type LedgerEventSummary,
  type PhrClient,
} from '#client/sdk';
import { lookUpPeople, lookUpPerson, type DirectoryPerson } from '../directory.ts';
import { proofAtHeight } from '../record/proof.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** The groups of related event kinds, in the order in which the filter shows them. */
export const EVENT_GROUPS = {
  people: /^(person|guardianship|cover|recovery)\./,
  care: /^(assignment|cover|care|team|roster|card|alert|device|keyring|key|reshare)\./,
  records: /^(record|checkpoint)\./,
  sharing: /^grant\./,
  // Reading an emergency summary creates no event, so the countersignature counts as the access.
  access: /^access\.|^key\.request$|^emergency\.countersign$/,
  emergency: /^emergency\./,
  evidence: /^evidence\./,
} as const;
export type EventGroup = keyof typeof EVENT_GROUPS;

export interface EventFilter {
  /** An empty list matches all groups. */
  groups: EventGroup[];
  /** The id or id prefix of anybody or anything involved, or a name. Empty for all. */
  concerning: string;
  /** Matches only events that the person signed, not events about the person. */
  isSigner?: boolean;
  institution: string;
  fromMs: number | null;
  toMs: number | null;
}

export interface EventRow {
  height: number;
  timeMs: number;
  kind: string;
  transaction: string;
  sender: DirectoryPerson;
  patient: DirectoryPerson | null;
  /** The ids of several patients whose keys were unlocked together. */
  unlocked: string[];
  subject: DirectoryPerson | null;
  grant: string | null;
  emergency: string | null;
  records: number;
  code: string | null;
}

export interface EventPage {
  /** `isView`: the event says that a person opened the chart. `isRecall`: a recall list read it. */
  rows: (EventRow & { isView: boolean; isRecall: boolean })[];
  /** The number of scanned events that match the filter. */
  found: number;
  /** Where to continue scanning, and the time reached; null if no older event can match. */
  next: LedgerEventPage['next'];
  /** Set if a patient's own audit list was used, which omits added records and whatever else leaves no line. */
  isWithoutRecords: boolean;
  /** The number of events in the whole ledger. */
  total: number;
  height: number;
  signersMin: number;
  validators: number;
}

function groupsOf(kind: string): EventGroup[] {
  const groups = (Object.keys(EVENT_GROUPS) as EventGroup[]).filter((group) =>
    EVENT_GROUPS[group].test(kind),
  );
  return groups.length === 0 ? ['people'] : groups;
}

const isOpen = ({ groups, concerning, institution, fromMs, toMs }: EventFilter): boolean =>
  groups.length === 0 && `${concerning.trim()}${institution}` === '' && fromMs === null && toMs === null;

/**
 * Returns the events that match a filter, newest first, from a single batch of blocks that ends below the
 * height `before`.
 */
export async function getEventPage(
  context: WorkerContext,
  { filter, shown, before }: { filter: EventFilter; shown: number; before?: number },
): Promise<EventPage> {
  const { client, options } = callerOf(context);
  const { height } = await client.head(options);
  const { signers: signersMin, total: validators } = await proofAtHeight(client, height, options);
  const proof = { height, signersMin, validators };
  if (isOpen(filter)) {
    const { entries, older } = await client.chain.events({ ...options, limit: shown });
    const [rows, total] = [await eventRows(client, entries, options), entries.length + older];
    return {
      rows: await markViews(client, rows, options),
      found: total,
      total,
      next: null,
      isWithoutRecords: false,
      ...proof,
    };
  }
  const range = { ...(await rangeOf(client, filter, options)), ...(before === undefined ? {} : { before }) };
  const { rows, next, total } = await loadEventBatch(client, range, height, options);
  const matching = matchingRows(rows, filter, range);
  const isWithoutRecords = range.patient !== undefined;
  const marked = await markViews(client, matching.slice(0, shown), options);
  return { rows: marked, found: matching.length, total, next, isWithoutRecords, ...proof };
}

async function markViews(
  client: PhrClient,
  rows: readonly EventRow[],
  options: CallOptions,
): Promise<EventPage['rows']> {
  const lineOf = ({ kind, code, records, transaction }: EventRow) => ({
    kind,
    action: code,
    records: { length: records },
    transaction: fromHex(transaction),
  });
  const views = await findChartViews(client, rows.map(lineOf), options);
  return rows.map((row) => ({
    ...row,
    isView: views.has(row.transaction),
    isRecall: isRecallLine(lineOf(row)),
  }));
}

type EventBatch = Omit<LedgerEventPage, 'entries'> & { rows: EventRow[] };
/** Caches the last batch, because every keystroke in a filter requests it again. */
const lastBatches = new WeakMap<PhrClient, { key: string; batch: EventBatch }>();

async function loadEventBatch(
  client: PhrClient,
  range: EventRange,
  height: number,
  options: CallOptions,
): Promise<EventBatch> {
  const key = JSON.stringify([range, range.before ?? height]);
  const last = lastBatches.get(client);
  if (last?.key === key) return last.batch;
  const { entries, ...rest } = await client.chain.eventsIn(range, options);
  const batch = { ...rest, rows: await eventRows(client, entries, options) };
  lastBatches.set(client, { key, batch });
  return batch;
}

/** Every matching event, in ledger order. */
export async function allMatchingEvents(
  client: PhrClient,
  filter: EventFilter,
  options: CallOptions,
): Promise<{ rows: EventRow[]; height: number }> {
  const { height } = await client.head(options);
  const range = await rangeOf(client, filter, options);
  const rows: EventRow[] = [];
  for (let before: number | undefined = height + 1; before !== undefined;) {
    const batch = await loadEventBatch(client, { ...range, before }, height, options);
    rows.push(...matchingRows(batch.rows, filter, range));
    before = batch.next?.before;
    options.onProgress?.({ what: 'read', done: height - (before ?? 0), total: height });
  }
  return { rows: rows.toReversed(), height };
}

/** A patient's audit list finds her events however old they are, except those that leave no line in it. */
async function rangeOf(client: PhrClient, filter: EventFilter, options: CallOptions): Promise<EventRange> {
  const { groups, fromMs, toMs } = filter;
  const times = { ...(fromMs === null ? {} : { fromMs }), ...(toMs === null ? {} : { toMs }) };
  const id = wantedIn(filter);
  if (!/^[0-9a-f]{64}$/.test(id) || groups.includes('records')) return times;
  const { role } = await lookUpPerson(client, id, options);
  if (role !== 'patient') return times;
  const patient = fromHex(id);
  // A guardian's actions are in the audit lists of her wards.
  const wards = filter.isSigner
    ? await followState(client, (get) => readCount(get, 'wards-of', patient), options)
    : 0;
  return wards === 0 ? { ...times, patient } : times;
}

const wantedIn = ({ concerning }: EventFilter): string => concerning.trim().toLowerCase();

function matchingRows(rows: readonly EventRow[], filter: EventFilter, range: EventRange): EventRow[] {
  const { groups, institution } = filter;
  const wanted = wantedIn(filter);
  const isNumber = /^[0-9a-f]{4,64}$/.test(wanted);
  const concerns = ({ transaction, grant, emergency, sender, patient, subject }: EventRow): boolean => {
    const people = filter.isSigner ? [sender] : [sender, patient, subject].filter((who) => who !== null);
    if (people.some(({ name }) => name !== '' && matchesName(name, wanted))) return true;
    return (
      isNumber &&
      [transaction, grant, emergency, ...people.map(({ id }) => id)].some((id) => id?.startsWith(wanted))
    );
  };
  const withWantedPatient = (row: EventRow): EventRow => {
    const id = row.unlocked.find((one) => isNumber && one.startsWith(wanted));
    return id === undefined ? row : { ...row, patient: { id, name: '', role: 'patient', home: '' } };
  };
  return rows
    .map(withWantedPatient)
    .filter(
      (row) =>
        (groups.length === 0 || groupsOf(row.kind).some((group) => groups.includes(group))) &&
        (range.patient === undefined || row.kind !== 'record.anchor') &&
        (institution === '' || row.sender.home === institution) &&
        (wanted === '' || concerns(row)),
    );
}

/** The patients in the events that this session has listed, by hex id. The list shows only the start of an id. */
export const listedPatients = mapPerClient<Uint8Array>(10_000);

export async function eventRows(
  client: PhrClient,
  events: readonly LedgerEventSummary[],
  options: CallOptions,
): Promise<EventRow[]> {
  const ids = events.flatMap(({ sender, patient, subject }) => [sender, patient, subject]);
  const who = await lookUpPeople(client, ids, options);
  for (const { patient } of events) if (patient) listedPatients(client).set(toHex(patient), patient);
  const textOf = (id: Uint8Array | null): string | null => (id === null ? null : toHex(id));
  return events.map(({ height, timeMs, kind, records, code, ...event }) => ({
    height,
    timeMs,
    kind,
    transaction: toHex(event.transaction),
    sender: who(event.sender),
    patient: event.patient === null ? null : who(event.patient),
    unlocked: (event.unlocked ?? []).map((id) => toHex(id)),
    subject: event.subject === null ? null : who(event.subject),
    grant: textOf(event.grant),
    emergency: textOf(event.emergency),
    records,
    code,
  }));
}
