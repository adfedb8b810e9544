import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { sha256, uint32 } from '#crypto';
import type { Grant, Transaction } from '#consensus/ledger';
import { ADVICE_NOTES_MAX } from '#node/api';
import { recordFailedBackup } from '#node/backup/failed-backups.ts';
import { createSetAsideFolder } from '#node/retention/set-aside.ts';
import { RefusalLog, REFUSALS_UNKNOWN_MAX } from '#node/proxy/refusal-log.ts';
import { CONSULT_RETENTION_MS, ConsultStore } from '#node/services/consult-store.ts';
import { IdentityLog } from '#node/services/identity-log.ts';
import { openLedgerStore, type LedgerStore } from '#storage';
import { updateContinuousBackup } from '../../../cli/commands/backup/continuous.ts';
import { findBackupManifest } from '../../../cli/commands/backup/manifest.ts';
import { restoreBackup } from '../../../cli/commands/backup/verify-and-restore.ts';
import { FILE_FAULTS } from '../../support/file-damage.ts';
import { holdsBytes } from '../../support/packs.ts';
import { backend } from '../ledger/consortium.ts';
import { openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { writeLedgerFiles, writeNodeFiles } from './node-files.ts';
import { eraseAccount } from '../sdk/support/erasure.ts';

const idOf = (number: number): Uint8Array => sha256(uint32(number));
const boxOf = (number: number): Uint8Array => sha256(idOf(number));
const [READER, GRANT] = [idOf(1000), idOf(1001)];
let clinic: Clinic;
let files: ReturnType<typeof writeNodeFiles>;
let store: LedgerStore;
let directory: string;

beforeEach(async () => {
  clinic = await openClinic();
  files = writeNodeFiles(clinic.network, scratchDirectory());
  writeLedgerFiles(clinic.network, files.ledger);
  store = openLedgerStore(files.ledger);
  directory = scratchDirectory();
});
afterEach(() => store.close());

const update = () =>
  updateContinuousBackup({ ...files, directory, name: 'old', genesis: clinic.network.genesis, nowMs: 0 });

function loseLedger(): void {
  store.close();
  rmSync(files.ledger, { recursive: true });
  writeLedgerFiles(clinic.network, files.ledger);
  store = openLedgerStore(files.ledger);
}

function commit(afterMs = 0): void {
  const { network } = clinic;
  network.timeMs += afterMs;
  network.commit([]);
  for (let height = store.head()!.height + 1; height <= network.height; height += 1)
    store.commit({ ...network.chain[height - 1]!, height, changes: [...network.state.entries()] });
}

function installSnapshot(): void {
  const { network } = clinic;
  network.commit([]);
  store.stagedSnapshot.replace(new Uint8Array(0), undefined, network.state.entries());
  store.installSnapshot({ ...network.chain.at(-1)!, height: network.height }, [], []);
}

function keepNote(number: number, keptMs = DAY_MS): void {
  const expiresAtMs = clinic.network.timeMs + keptMs - CONSULT_RETENTION_MS;
  const grant = { id: GRANT, issuer: READER, patient: clinic.maria.keys.id, expiresAtMs } as Grant;
  new ConsultStore(store).keep(READER, grant, { note: idOf(number), isOwn: true, box: boxOf(number) }, 0);
}

function refuse(from: number, to = from): void {
  const log = new RefusalLog({ store });
  for (let i = from; i <= to; i += 1) log.record({ access: idOf(i), code: 'stale-view', about: null }, i);
  log.close();
}

function backedUp(place = directory) {
  using resources = new DisposableStack();
  const copy = resources.adopt(openLedgerStore(join(place, 'ledger')), (it) => it.close());
  const refusals = new RefusalLog({ store: copy }).readBy({ id: READER, role: 'auditor' });
  return {
    notes: new ConsultStore(copy).read(READER, GRANT).map(({ box }) => box),
    refusals: refusals.map(({ lastMs }) => lastMs),
    searches: [...copy.list('identity-emergency-searches')].length,
  };
}

it('keeps the history that its node has lost, however it is updated, until the patient is erased', async () => {
  keepNote(1);
  refuse(1);
  store.put('identity-emergency-searches', READER, READER);
  await update();
  loseLedger();
  keepNote(2);
  refuse(2);
  for (const event of [
    installSnapshot,
    commit,
    () => recordFailedBackup(files.dataDir, directory, true),
    () => FILE_FAULTS.deleted(join(directory, 'backup.json')),
  ]) {
    event();
    await update();
    expect(backedUp()).toEqual({ notes: [boxOf(1), boxOf(2)], refusals: [1, 2], searches: 1 });
  }
  await eraseAccount(clinic.network, clinic.maria);
  commit();
  await update();
  expect([1, 2].map((number) => holdsBytes(directory, boxOf(number)))).toEqual([false, false]);
});

it.each([
  ['deletes a lost note when it expires', 120_000, false],
  ['keeps a note that only a clock jump has expired', 400 * DAY_MS, true],
])('%s', async (_, afterMs, isKept) => {
  keepNote(1, 60_000);
  await update();
  loseLedger();
  commit(afterMs);
  await update();
  expect(holdsBytes(directory, boxOf(1))).toBe(isKept);
});

it('keeps no more than a node may hold, and replaces a database that cannot be read', async () => {
  for (let i = 1; i <= ADVICE_NOTES_MAX; i += 1) keepNote(i);
  refuse(1, REFUSALS_UNKNOWN_MAX);
  await update();
  loseLedger();
  keepNote(500);
  refuse(500);
  await update();
  const { notes, refusals } = backedUp();
  expect([notes.length, notes.at(-1)]).toEqual([ADVICE_NOTES_MAX, boxOf(500)]);
  expect([refusals.length, refusals[0], refusals.at(-1)]).toEqual([REFUSALS_UNKNOWN_MAX, 2, 500]);
  expect(holdsBytes(directory, boxOf(1))).toBe(false);
  writeFileSync(join(directory, 'ledger', 'ledger.sqlite'), 'decayed'.repeat(1000));
  await update();
  expect(backedUp().notes).toEqual([boxOf(500)]);
});

async function restore() {
  store.close();
  const backup = { directory, backend, genesis: clinic.network.genesis, list: findBackupManifest(directory) };
  const { findings, height } = await restoreBackup(backup, files.dataDir);
  expect([height, findings.filter(({ state }) => state === 'failed')]).toEqual([backup.list?.height, []]);
  return findings;
}

it.each(['in place', 'set aside by an interrupted restore'])(
  'a restore adds the history of a ledger that is %s',
  async (place) => {
    keepNote(1);
    refuse(1);
    await update();
    loseLedger();
    keepNote(2);
    refuse(2);
    store.put('advice-boxes', GRANT, boxOf(3));
    store.close();
    if (place !== 'in place')
      renameSync(files.ledger, join(createSetAsideFolder(files.dataDir, 'before-restore', 1), 'ledger'));
    await restore();
    expect(backedUp(files.dataDir)).toMatchObject({ notes: [boxOf(1), boxOf(2)], refusals: [1, 2] });
    expect(holdsBytes(files.ledger, boxOf(3))).toBe(false);
  },
);

it('a restore keeps emergency searches, and counts a replayed emergency once', async () => {
  const { timeMs, state } = clinic.network;
  const log = () =>
    new IdentityLog({ nodeId: READER, clock: { now: () => timeMs }, state: () => state, rows: store });
  const request = { kind: 'emergency.request', body: {}, sender: READER } as Transaction;
  log().noteEmergencySearch(READER);
  await update();
  log().noteEmergencySearch(READER);
  log().committed(request, timeMs, 0);
  await restore();
  store = openLedgerStore(files.ledger);
  log().committed(request, timeMs, 0);
  expect(log().emergencySearches({ id: READER, role: 'auditor', home: READER })).toMatchObject([
    { count: 2, emergencies: 1 },
  ]);
});

it('a restore over an outdated ledger brings back no erased note or older row', async () => {
  const stale = scratchDirectory();
  keepNote(1);
  store.put('recovered-accounts', READER, idOf(1));
  store.close();
  renameSync(files.ledger, stale);
  await eraseAccount(clinic.network, clinic.maria);
  mkdirSync(files.ledger);
  loseLedger();
  store.put('recovered-accounts', READER, idOf(2));
  await update();
  store.close();
  rmSync(files.ledger, { recursive: true });
  renameSync(stale, files.ledger);
  await restore();
  store = openLedgerStore(files.ledger);
  expect(new ConsultStore(store).threads(READER)).toEqual([]);
  expect(holdsBytes(files.ledger, boxOf(1))).toBe(false);
  expect(store.get('recovered-accounts', READER)).toEqual(idOf(2));
});

it.each(['malformed', 'unreadable'])('a restore replaces a database that is %s', async (fault) => {
  keepNote(1);
  await update();
  store.close();
  const file = join(files.ledger, 'ledger.sqlite');
  rmSync(file);
  if (fault === 'malformed') writeFileSync(file, 'decayed'.repeat(1000));
  else mkdirSync(file);
  expect((await restore())[0]?.state).toBe(fault === 'malformed' ? 'ok' : 'warning');
  expect(backedUp(files.dataDir).notes).toEqual([boxOf(1)]);
});
