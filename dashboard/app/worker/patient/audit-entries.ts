import { equalBytes, toHex } from '#crypto';
import { readPerson, stateKeys } from '#consensus/ledger';
import { recordedBy, type NumberedAuditLine } from '#client/sdk';
import { institutionDisplayName, lookUpNames } from '../directory.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import { addGuardianNames } from './guardians.ts';

/**
 * How sure a line is. `construction`: the network does not do it without writing the line. `word`: a client or device
 * said so, and an honest node asked for it; somebody who changed her own program could have kept quiet.
 */
export type AuditAssurance = 'construction' | 'word';

/** One line of who has seen or changed something. Ids are hex. */
export interface AuditEntryView {
  position: number;
  kind: string;
  /** What was reported, when it is a report: open, search, export, print. */
  action: string;
  actor: string;
  actorName: string;
  actorRole: string;
  /** Name of the institution. */
  actorHome: string;
  isOwn: boolean;
  subject: string;
  subjectName: string;
  records: string[];
  height: number;
  timeMs: number;
  transaction: string;
  grant: string;
  certainty: AuditAssurance;
}

export interface AuditEntryPage {
  /** Newest first. */
  lines: AuditEntryView[];
  /** Lines before these, which were not read. */
  older: number;
}

/** Where most of the newest lines are her own, so many times more are looked at: she asks what others did. */
const FURTHER = 4;

/** The newest `limit` lines, or more. */
export async function loadAuditEntries(
  self: ChartAccess,
  limit: number,
): Promise<AuditEntryPage & { height: number }> {
  const { client, patient, options } = self;
  const { entries, height, older: before } = await client.audit.newest(patient, { ...options, limit });
  const own = entries.filter(({ actor }) => equalBytes(actor, patient));
  const more =
    before > 0 && own.length > limit / 2
      ? await client.audit.newest(patient, { ...options, limit: FURTHER * limit, before })
      : { entries: [], older: before };
  return {
    lines: await describeAuditEntries(self, [...entries, ...more.entries]),
    older: more.older,
    height,
  };
}

export async function describeAuditEntries(
  self: ChartAccess,
  lines: readonly NumberedAuditLine[],
): Promise<AuditEntryView[]> {
  const { client, patient, options } = self;
  const ids = lines.flatMap(({ actor, subject }) => [
    toHex(actor),
    ...(subject === null ? [] : [toHex(subject)]),
  ]);
  const names = await lookUpNames(client, ids, options);
  const actors = [...new Map(lines.map(({ actor }) => [toHex(actor), actor])).values()];
  const people = await client.read(actors.map(stateKeys.person), options);
  const own = toHex(patient);
  // Another patient acts for her only as a guardian.
  const isGuardian = (id: Uint8Array): boolean =>
    toHex(id) !== own && readPerson(people.get, id)?.role === 'patient';
  if (actors.some(isGuardian) || lines.some(({ kind }) => kind.startsWith('guardianship.')))
    await addGuardianNames(self, names);
  return lines.map((line): AuditEntryView => {
    const person = readPerson(people.get, line.actor);
    const [actor, subject] = [toHex(line.actor), line.subject === null ? '' : toHex(line.subject)];
    return {
      position: line.position,
      kind: line.kind,
      action: line.action ?? '',
      actor,
      actorName: names.get(actor) ?? '',
      actorRole: person?.role ?? '',
      actorHome: person === undefined ? '' : institutionDisplayName(client, person.home),
      isOwn: actor === own,
      subject,
      subjectName: names.get(subject) ?? '',
      records: line.records.map(toHex),
      height: line.height,
      timeMs: line.timeMs,
      transaction: toHex(line.transaction),
      grant: line.grant === null ? '' : toHex(line.grant),
      certainty: recordedBy(line.kind) === 'client' ? 'word' : 'construction',
    };
  });
}
