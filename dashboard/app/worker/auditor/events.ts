import { fromHex, toHex } from '#crypto';
import { readPerson } from '#consensus/ledger';
import type { LedgerLine, ReplayedEvent } from '#node/client';
import type { CallOptions, PhrClient } from '#node/client';
import { everyInstitution, institutionsOf } from '../institutions.ts';
import { namesOf, whoAre } from '../directory.ts';
import type { Who } from '../directory.ts';
import { proofAt } from '../record/proof.ts';
import { replayOf } from './replay.ts';
import { isNamed } from '../../words/name-match.ts';

/** Kinds that belong together, in the order of the filter. */
export const EVENT_GROUPS = {
  people: /^(person|guardianship|cover|recovery)\./,
  care: /^(assignment|keyring|device)\./,
  records: /^record\./,
  sharing: /^grant\./,
  access: /^access\./,
  emergency: /^emergency\./,
  evidence: /^evidence\./,
} as const;
export type EventGroup = keyof typeof EVENT_GROUPS;

export interface EventFilter {
  /** Empty: all. */
  groups: EventGroup[];
  /** Id, or its beginning, of anybody or anything concerned; or a name. Empty: all. */
  concerning: string;
  institution: string;
  fromMs: number | null;
  toMs: number | null;
}

export interface EventLine {
  height: number;
  timeMs: number;
  kind: string;
  transaction: string;
  sender: Who;
  patient: Who | null;
  subject: Who | null;
  grant: string | null;
  emergency: string | null;
  records: number;
  code: string | null;
}

export interface EventPage {
  lines: EventLine[];
  /** That fit the filter. */
  found: number;
  /** Of the whole ledger. */
  total: number;
  height: number;
  signersMin: number;
  validators: number;
}

const groupOf = (kind: string): EventGroup =>
  (Object.keys(EVENT_GROUPS) as EventGroup[]).find((group) => EVENT_GROUPS[group].test(kind)) ?? 'people';

const isOpen = ({ groups, concerning, institution, fromMs, toMs }: EventFilter): boolean =>
  groups.length === 0 && `${concerning.trim()}${institution}` === '' && fromMs === null && toMs === null;

/**
 * Newest first. Events that fit a filter are looked for in the whole ledger, which is executed anew for it; the newest of all
 * come out of their own blocks.
 */
export async function eventPage(
  client: PhrClient,
  options: CallOptions,
  { filter, shown }: { filter: EventFilter; shown: number },
): Promise<EventPage> {
  if (isOpen(filter)) return await newestPage(client, shown, options);
  const { all, report } = await filtered(client, filter, options);
  const lines = await linesOf(client, all.toReversed().slice(0, shown), options);
  return {
    lines,
    found: all.length,
    total: report.transactions,
    height: report.height,
    signersMin: report.signersMin,
    validators: institutionsOf(client).length,
  };
}

async function newestPage(client: PhrClient, limit: number, options: CallOptions): Promise<EventPage> {
  const { entries, older } = await client.chain.events({ ...options, limit });
  const total = entries.length + older;
  const { height } = await client.head(options);
  const { signers, total: validators } = await proofAt(client, height, options);
  const lines = await linesOf(client, entries, options);
  return { lines, found: total, total, height, signersMin: signers, validators };
}

/** Every event that fits, in order of the ledger. */
export async function filtered(client: PhrClient, filter: EventFilter, options: CallOptions) {
  const { replay, report } = await replayOf(client, options);
  const wanted = filter.concerning.trim().toLowerCase();
  const ids = /^[0-9a-f]{4,64}$/.test(wanted)
    ? undefined
    : await idsNamed(client, replay.events, wanted, options);
  const home = everyInstitution(client).find(({ name }) => name === filter.institution)?.id;
  const homeOf = (event: ReplayedEvent): string => {
    const sender = readPerson((key) => replay.state.get(key), event.sender);
    return sender === undefined ? '' : toHex(sender.home);
  };
  const fits = (event: ReplayedEvent): boolean =>
    (filter.groups.length === 0 || filter.groups.includes(groupOf(event.kind))) &&
    event.timeMs >= (filter.fromMs ?? 0) &&
    event.timeMs < (filter.toMs ?? Number.POSITIVE_INFINITY) &&
    (home === undefined || homeOf(event) === toHex(home)) &&
    (wanted === '' ||
      concernedIn(event).some((id) => (ids === undefined ? id.startsWith(wanted) : ids.has(id))));
  return { all: replay.events.filter(fits), report, replay };
}

function concernedIn(event: ReplayedEvent): string[] {
  const { transaction, persons, subject, grant, emergency } = event;
  return [
    transaction,
    ...persons,
    ...[subject, grant, emergency].flatMap((id) => (id === null ? [] : [id])),
  ].map(toHex);
}

async function idsNamed(
  client: PhrClient,
  events: readonly ReplayedEvent[],
  wanted: string,
  options: CallOptions,
): Promise<Set<string>> {
  if (wanted === '') return new Set();
  const registered = events
    .filter(({ kind }) => kind === 'person.register')
    .map(({ sender }) => toHex(sender));
  const names = await namesOf(client, registered, options);
  return new Set([...names].flatMap(([id, name]) => (name !== '' && isNamed(name, wanted) ? [id] : [])));
}

export async function linesOf(
  client: PhrClient,
  events: readonly LedgerLine[],
  options: CallOptions,
): Promise<EventLine[]> {
  const ids = events.flatMap(({ sender, patient, subject }) => [
    sender,
    patient ?? sender,
    subject ?? sender,
  ]);
  const who = await whoAre(client, ids.map(toHex), options);
  const textOf = (id: Uint8Array | null): string | null => (id === null ? null : toHex(id));
  return events.map(({ height, timeMs, kind, records, code, ...event }) => ({
    height,
    timeMs,
    kind,
    transaction: toHex(event.transaction),
    sender: who(toHex(event.sender)),
    patient: event.patient === null ? null : who(toHex(event.patient)),
    subject: event.subject === null ? null : who(toHex(event.subject)),
    grant: textOf(event.grant),
    emergency: textOf(event.emergency),
    records,
    code,
  }));
}

/** Patients of some events, each once, in order of appearance. */
export const patientsOf = (events: readonly ReplayedEvent[]): Uint8Array[] =>
  [...new Set(events.flatMap(({ patient }) => (patient === null ? [] : [toHex(patient)])))].map((id) =>
    fromHex(id),
  );
