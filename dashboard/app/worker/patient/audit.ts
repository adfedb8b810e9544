import { equalBytes, toHex } from '#crypto';
import { readPerson, stateKeys } from '#consensus/ledger';
import { ClientError, recordedBy } from '#node/client';
import type { NodeRefusal, PlacedLine } from '#node/client';
import { institutionName, namesOf } from '../directory.ts';
import { proofAt } from '../record/proof.ts';
import type { ProofView } from '../record/proof.ts';
import type { WorkerContext } from '../context.ts';
import { selfOf } from '../self.ts';
import type { Self } from '../self.ts';

/**
 * How sure a line is. `construction`: the network does not do it without writing the line. `word`: a client or device
 * said so, and an honest node asked for it; somebody who changed her own program could have kept quiet.
 */
export type Certainty = 'construction' | 'word';

/** One line of who has seen or changed something. Ids are hex. */
export interface AccessLine {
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
  certainty: Certainty;
}

/** What this node's proxy refused: the node's word, since it started. */
export interface RefusalLine {
  code: string;
  delegate: string;
  delegateName: string;
  firstMs: number;
  lastMs: number;
  count: number;
}

export interface AuditView {
  /** Newest first. */
  lines: AccessLine[];
  /** Lines before these, which were not read. */
  older: number;
  refusals: RefusalLine[];
  proof: ProofView;
}

/** Where most of the newest lines are her own, so many times more are looked at: she asks what others did. */
const FURTHER = 4;

/** The newest `limit` lines, or more. */
export async function auditLines(
  self: Self,
  limit: number,
): Promise<Pick<AuditView, 'lines' | 'older'> & { height: number }> {
  const { client, patient, options } = self;
  const { entries, height, older: before } = await client.audit.newest(patient, { ...options, limit });
  const own = entries.filter(({ actor }) => equalBytes(actor, patient));
  const more =
    before > 0 && own.length > limit / 2
      ? await client.audit.newest(patient, { ...options, limit: FURTHER * limit, before })
      : { entries: [], older: before };
  return { lines: await described(self, [...entries, ...more.entries]), older: more.older, height };
}

async function described(self: Self, lines: readonly PlacedLine[]): Promise<AccessLine[]> {
  const { client, patient, options } = self;
  const ids = lines.flatMap(({ actor, subject }) => [
    toHex(actor),
    ...(subject === null ? [] : [toHex(subject)]),
  ]);
  const names = await namesOf(client, ids, options);
  const actors = [...new Map(lines.map(({ actor }) => [toHex(actor), actor])).values()];
  const people = await client.read(actors.map(stateKeys.person), options);
  const own = toHex(patient);
  // Another patient acts for her only as a guardian.
  const isGuardian = (id: Uint8Array): boolean =>
    toHex(id) !== own && readPerson(people.get, id)?.role === 'patient';
  if (actors.some(isGuardian) || lines.some(({ kind }) => kind.startsWith('guardianship.')))
    await (await import('./guardians.ts')).nameGuardians(self, names);
  return lines.map((line): AccessLine => {
    const person = readPerson(people.get, line.actor);
    const [actor, subject] = [toHex(line.actor), line.subject === null ? '' : toHex(line.subject)];
    return {
      position: line.position,
      kind: line.kind,
      action: line.action ?? '',
      actor,
      actorName: names.get(actor) ?? '',
      actorRole: person?.role ?? '',
      actorHome: person === undefined ? '' : institutionName(client, person.home),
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

export async function audit(context: WorkerContext, { limit }: { limit: number }): Promise<AuditView> {
  const self = selfOf(context);
  const [{ height, ...lines }, refusals] = await Promise.all([
    auditLines(self, limit),
    self.client.audit.refusals(self.options),
  ]);
  return {
    ...lines,
    refusals: await refusalLines(self, refusals),
    proof: await proofAt(self.client, height, self.options),
  };
}

async function refusalLines(self: Self, refusals: readonly NodeRefusal[]): Promise<RefusalLine[]> {
  const own = toHex(self.patient);
  const mine = refusals.filter(({ about }) => about?.patient === own);
  const delegates = mine.flatMap(({ about }) => (about === null ? [] : [about.delegate]));
  const names = await namesOf(self.client, delegates, self.options);
  return mine
    .map(({ code, about, firstMs, lastMs, count }) => ({
      code,
      delegate: about?.delegate ?? '',
      delegateName: names.get(about?.delegate ?? '') ?? '',
      firstMs,
      lastMs,
      count,
    }))
    .toSorted((a, b) => b.lastMs - a.lastMs);
}

/** "I don't recognise this": what to show the institution, and whether an access can be stopped at once. */
export async function lineProof(
  context: WorkerContext,
  input: { position: number },
): Promise<{ line: AccessLine; signers: string[]; blockHash: string }> {
  const self = selfOf(context);
  const before = Number.isSafeInteger(input.position) ? input.position + 1 : 0;
  const { entries } = await self.client.audit.newest(self.patient, { ...self.options, limit: 1, before });
  const [line] = await described(self, entries);
  if (line?.position !== input.position) throw new ClientError('not-found', { what: 'line' });
  const block = await self.client.chain.block(line.height, self.options);
  const signers = block.signers.map((id) => institutionName(self.client, id));
  return { line, signers, blockHash: toHex(block.hash) };
}
