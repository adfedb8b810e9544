import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { sha256, uint32 } from '#crypto';
import type { Grant } from '#consensus/ledger';
import { ADVICE_NOTES_MAX } from '#node/api';
import { recordFailedBackup } from '#node/backup/failed-backups.ts';
import { RefusalLog, REFUSALS_UNKNOWN_MAX } from '#node/proxy/refusal-log.ts';
import { CONSULT_RETENTION_MS, ConsultStore } from '#node/services/consult-store.ts';
import { openLedgerStore, type LedgerStore } from '#storage';
import { updateContinuousBackup } from '../../../cli/commands/backup/continuous.ts';
import { FILE_FAULTS } from '../../support/file-damage.ts';
import { holdsBytes } from '../../support/packs.ts';
import { openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { writeLedgerFiles, writeNodeFiles } from './node-files.ts';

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

function backedUp() {
  using resources = new DisposableStack();
  const copy = resources.adopt(openLedgerStore(join(directory, 'ledger')), (it) => it.close());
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
  await clinic.maria.submit('person.erase', { patient: clinic.maria.keys.id });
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
