/** Damages and destroys a member's files, and tells the models what the manual then allows to be lost. */
import { hash } from 'node:crypto';
import fs from 'node:fs';
import { join, relative } from 'node:path';
import { decode, decodeRecordHeader, isLink, toHex, type CID } from '#crypto';
import { dataLayout } from '#node/config';
import { PAGE_BYTES as DATABASE_PAGE_BYTES } from '../../../storage/ledger/ledger-schema.ts';
import { storedBlocks } from '../../support/packs.ts';
import type { Cluster } from './cluster.ts';
import { keysLostWith, pagesOf } from './database-pages.ts';
import type { Member } from './member.ts';
import { bypassingDisks } from './platform/disk.ts';
import { overwrite, PAGE_BYTES, replaceContents } from './platform/unsynced.ts';
import { Random } from './random.ts';
import type { DamagedPart, Fault, FileFault } from './schedule.ts';

const FILES: Readonly<Record<DamagedPart, string>> = {
  chain: 'ledger/chain-*.log',
  database: 'ledger/ledger.sqlite',
  wal: 'ledger/ledger.sqlite-wal',
  state: 'ledger/state.pages',
  packs: 'blocks/packs/*.{car,deleted}',
  index: 'blocks/index.sqlite{,-wal}',
  accounts: 'accounts/accounts.sqlite',
  journal: 'journal/journal.log',
  backup: '../../backup/continuous/{ledger,blocks,accounts}/**/*.{car,log,pages,sqlite}',
};

const JOURNAL_MAGIC = 'PHRJ';

/** Returns a description of the damage; undefined if the member has no such file. */
export function damageFile(member: Member, fault: Fault<FileFault>): string | undefined {
  const { kind, part, choice, offset, table } = fault;
  const { dataDir, disk } = member.machine;
  const random = new Random(choice);
  // The damage hits what is on the disk, so no power cut may undo it.
  disk.writeBack();
  return bypassingDisks(() => {
    const names = fs.globSync(FILES[part], { cwd: dataDir }).toSorted();
    const files = names.map((name) => join(dataDir, name)).filter((file) => fs.statSync(file).size > 0);
    if (files.length === 0) return undefined;
    const file = random.pick(files);
    const bytes = fs.readFileSync(file);
    const lastUsed = bytes.findLastIndex((byte) => byte !== 0);
    const pages = part === 'database' && table !== undefined ? pagesOf(file, table) : [];
    const at = offset ?? placeIn(pages, random) ?? random.between(0, Math.max(0, lastUsed));
    const sector = at - (at % PAGE_BYTES);
    switch (kind) {
      case 'flipped-bit':
        allowLoss(member, file, at, at + 1);
        overwrite(file, at, Buffer.of(bytes[at]! ^ (1 << random.between(0, 7))));
        break;
      case 'bad-sector':
        allowLoss(member, file, sector, sector + PAGE_BYTES);
        disk.addBadSector(file, at);
        break;
      case 'zeroed-sector':
        allowLoss(member, file, sector, sector + PAGE_BYTES);
        overwrite(file, sector, Buffer.alloc(PAGE_BYTES));
        break;
      case 'cut-file': {
        // Logs end in preallocated zeros, which nobody would miss.
        const usedPages = Math.ceil((lastUsed + 1) / DATABASE_PAGE_BYTES);
        const nearEnd = Math.max(0, usedPages - random.between(1, 4)) * DATABASE_PAGE_BYTES;
        const inPage = pages.length > 0 ? Math.max(...pages) + random.between(1, 8) : undefined;
        const size = offset ?? Math.min(lastUsed, inPage ?? nearEnd);
        allowLoss(member, file, size, bytes.length);
        replaceContents(file, bytes.subarray(0, size));
        break;
      }
      case 'lost-file':
        // A node that has no journal knows that it may have forgotten votes.
        if (part === 'journal') member.noteDamage();
        else allowLoss(member, file, 0, bytes.length);
        fs.rmSync(file);
    }
    return `${relative(dataDir, file)} at byte ${at} of ${bytes.length}`;
  });
}

/** Flips a bit in the body of each of the newest saved records that a member holds, and returns those bodies. */
export function damageRecords({ history }: Cluster, member: Member, count: number): CID[] {
  const { dataDir, disk } = member.machine;
  disk.writeBack();
  return bypassingDisks(() => {
    const blocks = storedBlocks(dataLayout(dataDir).blocks);
    const find = (cid: CID) => blocks.get(toHex(cid.multihash.digest));
    const held = history.records.flatMap(({ state, header }) => {
      const stored = state === 'saved' ? find(header!) : undefined;
      const body = stored && decodeRecordHeader(new Uint8Array(stored.bytes)).bodyCid;
      return body && find(body) ? [body] : [];
    });
    const damaged = held.slice(-count);
    for (const body of damaged) {
      const { file, offset, length, bytes } = find(body)!;
      member.noteDamage();
      overwrite(file, offset + length - 1, Buffer.of(bytes.at(-1)! ^ 1));
    }
    return damaged;
  });
}

/** A place in the header of one of these database pages, or among its cells, which fill it from the end. */
function placeIn(pages: readonly number[], random: Random): number | undefined {
  if (pages.length === 0) return undefined;
  const inCells = DATABASE_PAGE_BYTES - random.logUniform(1, DATABASE_PAGE_BYTES);
  return random.pick(pages) + random.pick([random.between(0, 11), inCells]);
}

/** Tells the member's model that a range of a file is damaged. */
export function allowLoss(member: Member, file: string, from: number, to: number): void {
  const { localData, machine } = member;
  const name = relative(machine.dataDir, file);
  if (file.startsWith(machine.backupDir)) {
    member.isBackupDamaged = true;
    return localData.loseBackup();
  }
  member.noteDamage();
  // "A journal that has lost its end, or whose last entry is damaged", looks like one after a power cut.
  if (name.startsWith('journal/'))
    member.mayForgetVotes ||= to > fs.readFileSync(file).lastIndexOf(JOURNAL_MAGIC);
  if (name.startsWith('accounts/')) localData.damageAccounts();
  if (name === 'ledger/ledger.sqlite-wal') localData.damageLedger();
  if (name !== 'ledger/ledger.sqlite') return;
  localData.damageLedger(keysLostWith(file, from, to));
}

/** Deletes a folder of a machine's data directory, or all of it. The machine must be off. */
export function destroy(member: Member, part: Fault<'lost-disk'>['part']): void {
  bypassingDisks(() => fs.rmSync(join(member.machine.dataDir, part), { recursive: true, force: true }));
  if (part === '' || part === 'accounts') member.localData.loseAccounts();
  if (part !== '' && part !== 'ledger') return;
  member.localData.loseLedger();
  member.height = 0;
}

/** Reads the block store of a data directory or a backup. */
export function readStore(folder: string): {
  has: (cid: CID) => boolean;
  hasRecord: (header: CID) => boolean;
} {
  const blocks = bypassingDisks(() => storedBlocks(dataLayout(folder).blocks));
  // The hash is checked again, so that a fault in the product's own check cannot hide damage here too.
  const find = (cid: CID) => {
    const block = blocks.get(toHex(cid.multihash.digest));
    return block && hash('sha256', block.bytes) === block.key ? block : undefined;
  };
  const isWhole = (body: CID): boolean => {
    const root = find(body);
    if (root === undefined) return false;
    return (
      isLink(body, 'raw') || (decode(new Uint8Array(root.bytes), root.bytes.length) as CID[]).every(find)
    );
  };
  return {
    has: (cid) => find(cid) !== undefined,
    hasRecord: (cid) => {
      const header = find(cid);
      return header !== undefined && isWhole(decodeRecordHeader(new Uint8Array(header.bytes)).bodyCid);
    },
  };
}

/** After a disaster, "records that are on the ledger but in no surviving disk or backup are counted under LOST". */
export function excuseLostRecords({ members, history }: Cluster, lost: readonly Member[]): void {
  const backedUp = Math.max(...lost.map(({ backupHeight = 0 }) => backupHeight));
  const storeOf = ({ machine }: Member) => readStore(machine.dataDir);
  const stores = members.filter((one) => !lost.includes(one)).map(storeOf);
  const replaced = lost.map(storeOf);
  for (const record of history.records) {
    const { state, header, height } = record;
    const isSafe =
      header !== undefined && (height <= backedUp || stores.some((one) => one.hasRecord(header)));
    if (state === 'erased' || isSafe) continue;
    record.isSetAside = state === 'saved' && replaced.some((one) => one.hasRecord(header!));
    history.excuse(record, 'record on no surviving disk');
  }
}
