/** The checks at the end of a schedule, once every fault is over. Each returns its first failure. */
import fs from 'node:fs';
import { join } from 'node:path';
import { HOUR_MS } from '#base';
import { EXIT } from '#cli';
import { connect, TRUST_NODE, type PhrClient } from '#client/sdk';
import { CryptoError, toHex } from '#crypto';
import { dataLayout } from '#node/config';
import { findProblems, type Problem } from '#node/monitoring/problems.ts';
import { replicaCount } from '#node/replication/replication.ts';
import { listSetAside } from '#node/retention/set-aside.ts';
import { findLastBlock } from '#storage';
import { lastingProblem, type Cluster } from './cluster.ts';
import { readStore } from './damage.ts';
import type { Scene } from './faults.ts';
import type { Passkey, SavedRecord } from './history.ts';
import { backend, type Member } from './member.ts';
import type { Failure, Property } from './outcome.ts';
import { bypassingDisks } from './platform/disk.ts';
import { wallClockMs } from './platform/event-loop.ts';
import type { Person } from './person.ts';
import { describeError } from './trace.ts';
import { CATEGORY } from './workload.ts';

/** How long the network may take to save again, and to become healthy, with its operators' help. */
export const SAVE_MS = 180_000;
export const HEALTH_MS = 400_000;

const LEFTOVERS = ['{restore-*,ledger-repaired}', '{accounts,ledger}/{*.part,rebuilt.sqlite}'];

type Check = (scene: Scene) => Promise<Failure | undefined>;

const failure = (property: Property, detail: string | undefined): Failure | undefined =>
  detail === undefined ? undefined : { property, detail };

/** Saves a record from a new device, through each of these nodes in turn until one succeeds. */
export async function checkSaving(
  { cluster, workload }: Scene,
  members: readonly Member[],
): ReturnType<Check> {
  const writer = workload.patients[0]!.onNewDevice();
  let record = workload.draft(workload.patients[0]!);
  let turn = 0;
  const error = await lastingProblem(SAVE_MS, () => {
    if (record.state === 'excused') record = workload.draft(record.owner);
    return workload
      .save(record, members[turn++ % members.length]!, writer)
      .then(() => undefined, describeError);
  });
  return failure('saves-again', error && `${error}; ${cluster.describe()}`);
}

const checkHealth: Check = async ({ cluster, operators }) => {
  const findIllness = (): string | undefined =>
    operators.isDone
      ? cluster.members.map((member) => illnessOf(cluster, member)).find(Boolean)
      : 'an operator is still at work';
  return failure('healthy-again', await lastingProblem(HEALTH_MS, findIllness));
};

function illnessOf(cluster: Cluster, member: Member): string | undefined {
  const status = member.status();
  const { length } = cluster.members;
  if (status?.condition !== 'working' || status.reachable !== length || status.voting !== length)
    return cluster.describe();
  if (status.height < cluster.chain.height - 1) return cluster.describe();
  const problem = findProblems(status).find((one) => !isExpected(cluster, member, one));
  if (problem) return `${member.name}: ${problem.text}`;
  const { copies, lost } = status;
  if (copies === undefined || lost?.length)
    return `${member.name} has not recovered ${lost?.join() ?? 'its count'}`;
  const { short, away, assumed = 0, attachments = 0 } = copies;
  const isComplete = cluster.hadDisaster ? assumed === 0 : short + away + assumed + attachments === 0;
  return isComplete ? undefined : `${member.name} counts ${JSON.stringify(copies)}`;
}

function isExpected(cluster: Cluster, member: Member, { part, state, text }: Problem): boolean {
  const { history, hadDisaster } = cluster;
  // "Records that are on the ledger but in no surviving disk or backup are counted under LOST."
  const mayLackRecords = hadDisaster && history.records.some(({ state }) => state === 'excused');
  if (part === 'copies') return mayLackRecords;
  // "A job that ran while the clock was wrong counts as late until it runs again, within an hour."
  if (part === 'backup' && text.includes('daily backup') && hasMisdatedBackup(member)) return true;
  if (state === 'failed') return false;
  // Warnings that outlast their cause, or that describe a pilot or the simulated machine.
  if (part === 'damage') return member.wasDamaged;
  // `checkSetAside` looks at the folders themselves.
  if (part === 'erasure') return true;
  if (part === 'network') return cluster.spare === 0;
  if (part === 'backup') return text.includes('own disk') || (hadDisaster && text.includes('lacks records'));
  return part === 'line' || part === 'pilot';
}

function hasMisdatedBackup(member: Member): boolean {
  const atMs = member.status()?.backup?.jobs?.find(({ name }) => name === 'daily')?.atMs;
  return member.mayBlameClock && typeof atMs === 'number' && Math.abs(wallClockMs() - atMs) > HOUR_MS;
}

const checkSavingEverywhere: Check = async (scene) => {
  for (const member of scene.cluster.members) {
    const found = await checkSaving(scene, [member]);
    if (found) return found;
  }
  return undefined;
};

/** Each node shows a new device every acknowledged record of one patient, once, and nothing that was erased. */
const checkRecords: Check = async ({ cluster, workload: { patients } }) => {
  for (const [i, member] of cluster.members.entries()) {
    const patient = patients[(i + cluster.schedule.seed) % patients.length]!;
    const expected = cluster.history.records.filter(({ owner }) => owner === patient);
    const compare = (): Promise<Failure | undefined> =>
      patient
        .onNewDevice()
        .at(member, (client) => compareRecords(client, expected, cluster.hadDisaster))
        .catch((error: unknown) => failure('readable', describeError(error)));
    // A read may be what finds damage, and the node then restarts to repair it.
    const found = await lastingProblem(member.isDamaged ? SAVE_MS : 0, compare, 10_000);
    if (found) return { ...found, detail: `${patient.name} at ${member.name}: ${found.detail}` };
  }
  return undefined;
};

async function compareRecords(
  { records, keys }: PhrClient,
  expected: readonly SavedRecord[],
  mayLackBlocks: boolean,
): ReturnType<Check> {
  const query = { patient: keys.id, categories: [CATEGORY], keywords: '*', limit: 10_000 };
  const { hits, complete } = await records.search(query);
  if (!complete) return failure('readable', 'the search is incomplete');
  const saved = new Set(expected.filter(({ state }) => state === 'saved').map(({ id }) => toHex(id)));
  const opened = await records.openAll(
    hits.filter(({ recordId }) => !mayLackBlocks || saved.has(toHex(recordId))),
  );
  const texts = opened.map(({ resource }) => Buffer.from(resource).toString());
  for (const { name, id, state, text } of expected) {
    const times = texts.filter((one) => one === text).length;
    if (times > 1 || (state === 'saved' && times === 0))
      return failure('records-stay', `${name} opens ${times} times`);
    if (state === 'erased' && hits.some(({ recordId }) => toHex(recordId) === toHex(id)))
      return failure('erased-stays-gone', `${name} is found`);
  }
  return undefined;
}

const checkRevocations: Check = async ({ cluster: { history, members } }) => {
  for (const [i, { revokedHeight, opensAt, owner }] of history.shares.entries()) {
    const member = members[i % members.length]!;
    if (revokedHeight !== undefined && (await opensAt?.(member)))
      return failure('revoked-stays-closed', `a share of ${owner.name} opens at ${member.name}`);
  }
  return undefined;
};

/** Reads at a person's own node, which may be restarting to repair itself. */
async function readAtHome<T>(
  person: Person,
  read: (client: PhrClient) => Promise<T>,
): Promise<T | undefined> {
  let result: T | undefined;
  const attempt = async (): Promise<undefined> => void (result = await person.at(person.home, read));
  await lastingProblem(SAVE_MS, () => attempt().catch(describeError), 5_000);
  return result;
}

const checkNotes: Check = async ({ cluster }) => {
  const due = cluster.history.notes.filter(({ item, share }) => item.isAtNode && !share.isUndone);
  for (const thread of Map.groupBy(due, ({ item }) => toHex(item.key!)).values()) {
    const { share, reader } = thread[0]!;
    const notes = await readAtHome(reader, ({ advice }) => advice.read(share.id));
    const lost = thread.find(
      ({ item, text }) => item.isAtNode && !notes?.some(({ said }) => said?.text === text),
    );
    if (lost) return failure('notes-stay', `${reader.home.name} has lost ${reader.name}'s ${lost.name}`);
    cluster.trace.count('work', 'checked: consultation notes', thread.length);
  }
  return undefined;
};

const checkRefusals: Check = async ({ cluster }) => {
  const due = cluster.history.refusals.filter(({ item }) => item.isAtNode);
  for (const [owner, own] of Map.groupBy(due, ({ share }) => share.owner)) {
    const listed = await readAtHome(owner, ({ audit }) => audit.refusals());
    const lost = own.find(
      ({ item, access }) => item.isAtNode && !listed?.some((one) => one.access === access),
    );
    if (lost)
      return failure(
        'refusals-stay',
        `${lost.member.name} has lost its refusal of ${lost.access.slice(0, 8)}`,
      );
    cluster.trace.count('work', 'checked: refused requests', own.length);
  }
  return undefined;
};

const checkPasskeys: Check = async ({ cluster }) => {
  for (const passkey of cluster.history.passkeys) {
    const { state, item, label, owner } = passkey;
    if (state === 'removing' || !item.isAtNode) continue;
    const opens = await readAtHome(owner, () => opensAccount(cluster, passkey));
    if (item.isAtNode && opens !== (state === 'added'))
      return failure(opens ? 'removed-stays-gone' : 'credentials-stay', `${label} at ${owner.home.name}`);
    cluster.trace.count('work', `checked: passkeys ${state}`);
  }
  return undefined;
};

async function opensAccount({ genesis }: Cluster, { owner, prf }: Passkey): Promise<boolean> {
  const node = owner.home.machine.plan.apiUrl;
  try {
    await connect({
      node,
      genesis,
      backend,
      members: TRUST_NODE,
      unlock: { kind: 'passkey', prf: prf.slice() },
    });
    return true;
  } catch (error) {
    if (error instanceof CryptoError && error.code === 'open-failed') return false;
    throw error;
  }
}

/** The disks themselves have enough copies of each record, and no part of an erased one. */
const checkDisks: Check = async ({ cluster: { members, history, trace } }) => {
  const excused = new Set<string>();
  const look = (): Failure | undefined => {
    const stores = members.map((member) => ({
      member,
      name: member.name,
      ...readStore(member.machine.dataDir),
    }));
    const backups = members
      .filter(({ backupHeight }) => backupHeight !== undefined)
      .map(({ name, machine }) => ({ name, ...readStore(join(machine.backupDir, 'continuous')) }));
    for (const { name, owner, state, header, body } of history.records) {
      if (state === 'saved') {
        const holders = stores.filter((store) => store.hasRecord(header!)).map((store) => store.name);
        if (holders.length < replicaCount(members.length))
          return failure('copies-restored', `${name} is only at ${holders.join(', ')}`);
        // A node that is cut off "holds the records of your own patients".
        if (!holders.includes(owner.home.name))
          return failure('copies-restored', `${name} is not at its patient's node, ${owner.home.name}`);
      }
      if (state !== 'erased') continue;
      for (const { member, has } of stores.filter((one) => one.has(header!) || one.has(body!))) {
        // "A record's body stays if its header cannot be found anywhere", as after damage.
        if (!has(header!) && (member.wasDamaged || member.hadLossyRestore))
          excused.add(`${member.name} ${name}`);
        else return failure('erased-stays-gone', `${member.name} stores a part of ${name}`);
      }
      // "So does its body, unless this node never held the record."
      const backup = backups.find((one) => one.has(header!));
      if (backup) return failure('erased-stays-gone', `the backup of ${backup.name} has ${name}`);
    }
    return undefined;
  };
  const found = await lastingProblem(HEALTH_MS / 2, look, 5_000);
  trace.count('exceptions', 'erased body without its header', excused.size);
  return found;
};

const checkBackups: Check = async ({ cluster, operators }) => {
  for (const member of cluster.members.filter(({ backupHeight }) => backupHeight !== undefined)) {
    const verify = async (): Promise<string | undefined> => {
      const args = ['backup', 'verify', '--backup', join(member.machine.backupDir, 'continuous')];
      const { code, output } = await operators.run(member, args);
      // The node has found old damage, and the power has failed during its repair.
      if (code === undefined) return await verify();
      return code === EXIT.ok ? undefined : `${member.name}: ${output}`;
    };
    // After a failed verification, "the next update of phr backup follow repairs this backup".
    const problem = await lastingProblem(member.isBackupDamaged ? 60_000 : 0, verify, 25_000);
    if (problem !== undefined) return failure('backup-verifies', problem);
  }
  return undefined;
};

/** Erasure does not reach a copy that an interrupted repair or restore has left in the data directory. */
const checkLeftovers: Check = async ({ cluster }) => {
  const look = (): string | undefined => {
    for (const { name, machine } of cluster.members) {
      const [found] = bypassingDisks(() => fs.globSync(LEFTOVERS, { cwd: machine.dataDir })).toSorted();
      if (found !== undefined) return `${name} keeps ${found}`;
    }
    return undefined;
  };
  return failure('no-leftovers', await lastingProblem(SAVE_MS, look, 2_000));
};

/** Data that a restore or a repair has set aside is deleted, apart from the two cases in docs/reference/NODE.md. */
const checkSetAside: Check = async ({ cluster }) => {
  const excused = new Set<string>();
  const look = (): string | undefined => {
    for (const member of cluster.members)
      for (const path of listSetAside(member.machine.dataDir)) {
        const reason = reasonToKeep(cluster, member, path);
        if (reason === undefined) return `${member.name} keeps ${path}`;
        excused.add(reason);
      }
    return undefined;
  };
  const found = await lastingProblem(SAVE_MS, look, 2_000);
  for (const reason of excused) cluster.trace.count('exceptions', reason);
  return failure('no-leftovers', found);
};

function reasonToKeep({ hadDisaster, restarts }: Cluster, member: Member, path: string): string | undefined {
  // "Records are lost, and the folder may hold their last copy."
  const { lost = 0, attachments = 0 } = member.status()?.copies ?? {};
  if (hadDisaster && lost + attachments > 0) return 'set-aside data kept while records are lost';
  // "Its ledger has blocks that the network gave up, or is too damaged to tell. The node deletes the folder's records
  // and accounts, and keeps that ledger."
  const { blocks, ledger } = dataLayout(path);
  if (!fs.statSync(path).isDirectory() || [blocks, join(path, 'accounts')].some(fs.existsSync))
    return undefined;
  const head = findLastBlock(fs.existsSync(ledger) ? ledger : path);
  if (head === 'unknown') return member.wasDamaged ? 'set-aside ledger too damaged to tell' : undefined;
  return head !== 'none' && restarts > 0 ? 'set-aside ledger from before a restart' : undefined;
}

/** A folder stays if "records are lost, and the folder may hold their last copy". */
const checkLastCopies: Check = async ({ cluster: { history, members, trace } }) => {
  const records = history.records.filter(({ isSetAside }) => isSetAside);
  if (records.length === 0) return undefined;
  // A node that has just caught up reports a lost record only after a while.
  await lastingProblem(SAVE_MS, () => members.find((member) => !member.status()?.copies?.lost));
  const folders = members.flatMap(({ machine: { dataDir } }) => [dataDir, ...listSetAside(dataDir)]);
  const stores = folders.map(readStore);
  const gone = records.find(({ header }) => !stores.some((store) => store.hasRecord(header!)));
  trace.count('work', 'checked: last copies', records.length);
  return failure('records-stay', gone && `the last copy of ${gone.name} was deleted`);
};

/** Each node counts the records that must be kept by itself, as it learns of saves and erasures. */
const checkCounts: Check = async ({ cluster: { members } }) => {
  const look = (): string | undefined => {
    const counts = members.map((member) => member.status()?.copies?.records);
    return new Set(counts).size === 1 ? undefined : `the nodes count ${counts.join(', ')} records`;
  };
  return failure('true-advice', await lastingProblem(SAVE_MS, look));
};

/** A node may not read a file that it has spoilt for a long time, so `phr check` reads them all. */
const checkFiles: Check = async ({ cluster: { members, schedule, trace, hadDisaster }, operators }) => {
  // "The keys of a share that was just being saved can be lost too."
  const areKeysLost = hadDisaster && members.every((member) => member.status()?.copies?.attachments);
  await Promise.all(members.map((member) => member.stop()));
  for (const [i, member] of members.entries()) {
    if (member.isDamaged || !(member.hasFailingDisk || i === schedule.seed % members.length)) continue;
    const { code, output } = await operators.run(member, ['check']);
    const failed = output.split('\n').filter((line) => line.startsWith('failed'));
    if (areKeysLost && failed.length === 1 && /^failed +records +about/.test(failed[0]!))
      trace.count('exceptions', 'keys lost in a disaster');
    else if (code !== EXIT.ok) return failure('files-verify', `${member.name}: ${output}`);
    trace.count('work', 'checked: data directories');
  }
  return undefined;
};

/** The checks after each fault of a stepwise schedule, before a later fault can excuse a loss. */
export const STEP_CHECKS: readonly Check[] = [checkHealth, checkNotes, checkRefusals, checkLeftovers];

export const FINAL_CHECKS: readonly Check[] = [
  checkHealth,
  checkSavingEverywhere,
  checkRecords,
  checkRevocations,
  checkNotes,
  checkRefusals,
  checkPasskeys,
  checkDisks,
  checkLeftovers,
  checkLastCopies,
  checkSetAside,
  checkCounts,
  checkBackups,
  checkFiles,
];
