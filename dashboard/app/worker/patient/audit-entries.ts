import { equalBytes, toHex } from '#crypto';
import { isSameId } from '#consensus/ledger';
import {
  findChartViews,
  isLineScope,
  isRecallLine,
  recordedBy,
  viewedPartOf,
  type DisclosureRecipient,
  type NumberedAuditLine,
  type ViewedPart,
} from '#client/sdk';
import { lookUpPeople } from '../directory.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import { lookUpTeams, type TeamName } from '../team/teams.ts';
import { guardianNames } from './guardians.ts';

/**
 * How reliable an entry is.
 * - `construction`: the network cannot perform the action without writing the entry.
 * - `word`: a client or device reported the action. An honest node requires such a report, but a modified
 *   client could omit it.
 */
export type AuditAssurance = 'construction' | 'word';

/** One entry of the access history. Ids are hex. */
export interface AuditEntryView {
  position: number;
  kind: string;
  /** The actual action, if `kind` is only the closest older kind; otherwise empty. */
  act: string;
  /** A report's action (open, search, export, print), `card` for a use of the card, or `bar`. */
  action: string;
  actor: string;
  actorName: string;
  actorRole: string;
  /** Name of the institution. */
  actorHome: string;
  /** Whether the entry says that a person opened the chart. */
  isView: boolean;
  /** What the person was shown, if the entry names a part of the chart or a list. */
  part: ViewedPart | 'recall' | null;
  /** Whether the user is the actor. */
  isOwn: boolean;
  /** Hex id of the reader's ward; empty in the reader's own history. */
  ward: string;
  subject: string;
  subjectName: string;
  /** The subject, if it is a care team. */
  team: TeamName | null;
  /** The recipient that a FHIR server reports having disclosed the data to. */
  recipient: DisclosureRecipient | null;
  records: string[];
  height: number;
  timeMs: number;
  transaction: string;
  grant: string;
  assurance: AuditAssurance;
}

export interface AuditEntryPage {
  /** Newest first. */
  rows: AuditEntryView[];
  /** The number of older entries that were not read. */
  older: number;
}

/**
 * If most of the newest entries are the patient's own or automatic checks, read this many times more, since
 * the patient wants to see other people's accesses.
 */
const FURTHER = 4;

/** Loads at least the newest `limit` entries. */
export async function loadAuditEntries(
  chart: ChartAccess,
  limit: number,
): Promise<AuditEntryPage & { height: number }> {
  const { client, patient, options } = chart;
  const { entries, height, older: before } = await client.audit.newest(patient, { ...options, limit });
  const routine = entries.filter(
    ({ actor, kind }) => equalBytes(actor, client.keys.id) || kind === 'key.request',
  );
  const more =
    before > 0 && routine.length > limit / 2
      ? await client.audit.newest(patient, { ...options, limit: FURTHER * limit, before })
      : { entries: [], older: before };
  // Line marks change nobody's access, and would show each withholding twice.
  const shown = [...entries, ...more.entries].filter(({ grant }) => !isLineScope(grant));
  return {
    rows: await describeAuditEntries(chart, shown),
    older: more.older,
    height,
  };
}

/**
 * The team that an entry concerns, if any. A key request whose actor is also its subject concerns no team: it
 * is a reinstated reader unlocking their own key box.
 */
const teamIn = ({ kind, actor, subject }: NumberedAuditLine): Uint8Array | null =>
  kind.startsWith('care.') || kind === 'person.enrol' || (kind === 'key.request' && !isSameId(subject, actor))
    ? subject
    : null;

export async function describeAuditEntries(
  chart: ChartAccess,
  rows: readonly NumberedAuditLine[],
): Promise<AuditEntryView[]> {
  const { client, patient, options } = chart;
  const ids = rows.flatMap(({ actor, subject }) => [actor, subject]);
  const [views, recipients, who, teamOf] = await Promise.all([
    findChartViews(client, rows, options),
    client.audit.recipients(patient, rows, options),
    lookUpPeople(client, ids, options),
    lookUpTeams(
      client,
      rows.map(teamIn).filter((id) => id !== null),
      options,
    ),
  ]);
  const [own, reader] = [toHex(patient), toHex(client.keys.id)];
  // Another patient account can act on this record only as a guardian.
  const isAboutGuardian = ({ actor, kind }: NumberedAuditLine): boolean =>
    (toHex(actor) !== own && who(actor).role === 'patient') || kind.startsWith('guardianship.');
  const guardians = own !== reader || rows.some(isAboutGuardian) ? await guardianNames(chart) : undefined;
  // Each party to a guardianship can read only the other's name, so for a guardian the stored name is the
  // ward's.
  const names = own === reader ? guardians : new Map([[own, guardians?.get(reader) ?? '']]);
  const nameOf = (id: string): string => names?.get(id) ?? who(id).name;
  return rows.map((row, i): AuditEntryView => {
    const [actor, subject] = [toHex(row.actor), row.subject === null ? '' : toHex(row.subject)];
    const team = teamIn(row);
    const part = isRecallLine(row) ? 'recall' : (viewedPartOf(recipients[i]) ?? null);
    return {
      position: row.position,
      kind: row.kind,
      act: row.act ?? '',
      action: row.action ?? '',
      actor,
      actorName: nameOf(actor),
      actorRole: who(actor).role,
      actorHome: who(actor).home,
      isView: views.has(toHex(row.transaction)),
      part,
      isOwn: actor === reader,
      ward: own === reader ? '' : own,
      subject,
      subjectName: nameOf(subject),
      team: team && teamOf(team),
      recipient: part === null ? (recipients[i] ?? null) : null,
      records: row.records.map(toHex),
      height: row.height,
      timeMs: row.timeMs,
      transaction: toHex(row.transaction),
      grant: row.grant === null ? '' : toHex(row.grant),
      assurance: recordedBy(row.kind) === 'client' ? 'word' : 'construction',
    };
  });
}
