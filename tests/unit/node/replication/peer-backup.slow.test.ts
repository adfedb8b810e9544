import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, expect, it, vi } from 'vitest';
import { deriveNodeKeys, nobleBackend, sha256, toHex, utf8, type NodeKeys } from '#crypto';
import { encodePeerBackupMessage } from '../../../../node/backup/peer-backup-messages.ts';
import { PeerBackup } from '../../../../node/backup/peer-backup.ts';
import { NetworkError } from '../../../../node/network/network-error.ts';
import { WrapStore } from '../../../../dashboard/accounts/wrap-store.ts';
import { SubscriberStore } from '../../../../dashboard/mail/subscriber-store.ts';
import { dataLayout } from '../../../../node/config.ts';
import { DamageLog } from '../../../../node/monitoring/damage-log.ts';
import { repairAccounts } from '../../../../node/startup/repair-accounts.ts';
import { flipBytesIn } from '../../../support/file-damage.ts';
import { logger, TestClock } from './replication-fixture.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60_000;
const scratch = mkdtempSync(join(tmpdir(), 'phr-safekeeping-'));
afterEach(() => rmSync(scratch, { recursive: true, force: true }));

interface House {
  readonly keys: NodeKeys;
  readonly rows: Map<string, Uint8Array>;
  peerBackup: PeerBackup;
  isUp: boolean;
}

/** Four connected institutions. The tests examine the accounts of the first. */
class Houses {
  readonly clock = new TestClock();
  readonly houses: House[] = [];
  wraps: WrapStore;
  #file = 0;

  constructor() {
    for (let i = 0; i < 4; i += 1) {
      const keys = deriveNodeKeys(nobleBackend, sha256(utf8(`house ${i}`)));
      const house = { keys, rows: new Map(), isUp: true };
      this.houses.push(Object.assign(house, { peerBackup: this.#open(house) }));
    }
    this.wraps = this.#begin();
  }

  /** Opens a new or the existing accounts file, and starts its peer backup. */
  #begin(isNew = true): WrapStore {
    if (isNew) this.#file += 1;
    const wraps = new WrapStore(dataLayout(this.dataDir).accounts, new Uint8Array(32), () =>
      this.clock.now(),
    );
    const [own] = this.houses as [House];
    own.peerBackup = this.#open(own);
    const kept = own.peerBackup.keep(wraps.pages);
    wraps.pages.onChange(kept.changed);
    return wraps;
  }

  get dataDir(): string {
    return join(scratch, String(this.#file));
  }

  withAddresses<T>(use: (book: SubscriberStore) => T): T {
    const selfSealer = {
      seal: (_: Uint8Array, bytes: Uint8Array) => bytes,
      open: (_: Uint8Array, box: Uint8Array) => box,
    };
    const book = new SubscriberStore({
      file: dataLayout(this.dataDir).accounts,
      services: { selfSealer, reportDamage: () => undefined },
      clock: this.clock,
      onAddressChange: (person) => this.wraps.pages.addressChanged(person),
    });
    try {
      return use(book);
    } finally {
      book.close();
    }
  }

  async restart(isLost: boolean, meanwhile?: () => void): Promise<void> {
    await this.houses[0]!.peerBackup.stop();
    this.wraps.close();
    meanwhile?.();
    this.wraps = this.#begin(isLost);
  }

  async close(): Promise<void> {
    await this.houses[0]!.peerBackup.stop();
    this.wraps.close();
  }

  #open(own: Omit<House, 'peerBackup'>): PeerBackup {
    const others = (): House[] => this.houses.filter(({ isUp, keys }) => isUp && keys !== own.keys);
    return new PeerBackup({
      keyChangesOf: () => 0,
      backend: nobleBackend,
      keys: own.keys,
      rows: {
        get: (_room, key) => own.rows.get(toHex(key)),
        write: (rows) => {
          for (const [, key, value] of rows) own.rows.set(toHex(key), value ?? new Uint8Array(0));
        },
      },
      clock: this.clock,
      logger,
      connected: () => others().map(({ keys }) => keys.id),
      othersNeeded: () => 2,
      require: async () => undefined,
      ask: async (node, request) => {
        const house = others().find(({ keys }) => keys.id === node);
        if (house === undefined) throw new NetworkError('not-connected');
        return await house.peerBackup.answer(own.keys.id, encodePeerBackupMessage(request));
      },
    });
  }
}

const wrapOf = (name: string) => ({
  lookup: sha256(utf8(name)),
  kind: 'passphrase' as const,
  box: utf8(`box ${name}`),
  label: utf8('label'),
});
const maria = sha256(utf8('maria'));
const doors = [{ lookup: sha256(utf8('door')), box: utf8('behind the door') }];
const labels = (wraps: WrapStore): string[] =>
  wraps.list(maria).map(({ box }) => new TextDecoder().decode(box));

it('credentials are restored after a disk loss, except those that were removed', async () => {
  const world = new Houses();
  await world.clock.pass(5 * SECOND_MS);
  world.wraps.put(maria, wrapOf('one'), world.clock.now(), doors);
  for (const name of ['two', 'three']) world.wraps.put(maria, wrapOf(name), world.clock.now());
  await world.clock.pass(5 * SECOND_MS);
  world.wraps.remove(maria, wrapOf('two').lookup);
  await world.clock.pass(5 * SECOND_MS);
  const before = labels(world.wraps);
  expect(before).toHaveLength(2);
  await world.restart(true);
  expect(labels(world.wraps)).toEqual([]);
  await world.clock.pass(5 * SECOND_MS);
  expect(labels(world.wraps)).toEqual(before);
  expect(world.wraps.find(doors[0]!.lookup)).toEqual({ box: doors[0]!.box, isKnown: true });
  await world.close();
});

it('a disk that is full at the start only delays the backup', async () => {
  const world = new Houses();
  world.wraps.put(maria, wrapOf('one'), world.clock.now());
  const settle = vi.spyOn(world.wraps.pages, 'settle').mockImplementation(() => {
    throw new Error('database or disk is full');
  });
  await world.clock.pass(5 * SECOND_MS);
  expect(world.houses[0]!.peerBackup.isSettled).toBe(false);
  settle.mockRestore();
  await world.clock.pass(5 * SECOND_MS);
  await world.restart(true);
  await world.clock.pass(5 * SECOND_MS);
  expect(labels(world.wraps)).toEqual(['box one']);
  await world.close();
});

it('a key wrap with a flipped bit is restored from the other members, even if its page is changed first', async () => {
  const world = new Houses();
  await world.clock.pass(5 * SECOND_MS);
  const [old, fresh] = [wrapOf('old'), wrapOf('fresh')];
  fresh.lookup[0] = old.lookup[0]!;
  world.wraps.put(maria, old, world.clock.now(), doors);
  await world.clock.pass(5 * SECOND_MS);
  await world.restart(false, () => flipBytesIn(dataLayout(world.dataDir).accounts, old.box));
  await world.clock.pass(5 * SECOND_MS);
  world.wraps.put(maria, fresh, world.clock.now());
  await world.clock.pass(5 * SECOND_MS);
  await world.restart(false, () => repairAccounts(world.dataDir, new DamageLog(world.dataDir), 0));
  expect(labels(world.wraps)).toEqual(['box fresh']);
  await world.clock.pass(5 * SECOND_MS);
  expect(labels(world.wraps)).toEqual(['box old', 'box fresh']);
  expect(world.wraps.find(doors[0]!.lookup).isKnown).toBe(true);
  await world.close();
});

it('e-mail addresses are restored after a disk loss, except those that were removed', async () => {
  const world = new Houses();
  await world.clock.pass(5 * SECOND_MS);
  const [bob, wish] = [
    sha256(utf8('bob')),
    { address: 'ward@example.org', language: 'ar', topics: ['news'] } as const,
  ];
  world.withAddresses((book) => [maria, bob].forEach((person) => book.put(person, wish, false)));
  await world.clock.pass(5 * SECOND_MS);
  world.withAddresses((book) => book.forget(bob));
  await world.clock.pass(5 * SECOND_MS);
  await world.restart(true);
  await world.clock.pass(5 * SECOND_MS);
  expect(world.withAddresses((book) => [book.find(maria), book.find(bob)])).toEqual([wish, undefined]);
  await world.close();
});

it('a damaged e-mail address is restored from the other members, and an address that is not backed up yet is kept', async () => {
  const world = new Houses();
  await world.clock.pass(5 * SECOND_MS);
  const [bob, wish] = [
    sha256(utf8('bob')),
    { address: 'ward@example.org', language: 'en', topics: [] } as const,
  ];
  world.withAddresses((book) => book.put(maria, { ...wish, address: 'maria@example.org' }, false));
  await world.clock.pass(5 * SECOND_MS);
  world.withAddresses((book) => book.put(bob, wish, false));
  await world.restart(false, () => {
    const file = dataLayout(world.dataDir).accounts;
    flipBytesIn(file, utf8('maria@example.org'));
    const database = new DatabaseSync(file);
    database.exec('UPDATE mail SET news = 1');
    database.close();
    repairAccounts(world.dataDir, new DamageLog(world.dataDir), 0);
  });
  for (const isLost of [false, true]) {
    if (isLost) await world.restart(true);
    await world.clock.pass(5 * SECOND_MS);
    const addresses = world.withAddresses((book) => [maria, bob].map((person) => book.find(person)?.address));
    expect(addresses).toEqual(['maria@example.org', wish.address]);
  }
  await world.close();
});

it.each(["box = x'00'", 'office = 0'])(
  'an address row damaged to %s is restored, even if read first',
  async (damage) => {
    const world = new Houses();
    const wish = { address: 'ward@example.org', language: 'en', topics: [] } as const;
    world.withAddresses((book) => book.put(maria, wish, true));
    await world.clock.pass(5 * SECOND_MS);
    await world.restart(false, () => {
      const database = new DatabaseSync(dataLayout(world.dataDir).accounts);
      database.exec(`UPDATE mail SET ${damage}`);
      database.close();
      repairAccounts(world.dataDir, new DamageLog(world.dataDir), 0);
    });
    world.withAddresses((book) => book.find(maria));
    await world.clock.pass(5 * SECOND_MS);
    expect(world.withAddresses((book) => [book.find(maria), book.office().length])).toEqual([wish, 1]);
    await world.close();
  },
);

it('changes made before the other members have answered are merged with the backup instead of replacing it', async () => {
  const world = new Houses();
  await world.clock.pass(5 * SECOND_MS);
  const [old, fresh] = [wrapOf('old'), wrapOf('fresh')];
  // Put both wraps on the same page.
  fresh.lookup[0] = old.lookup[0]!;
  world.wraps.put(maria, old, world.clock.now());
  await world.clock.pass(5 * SECOND_MS);
  for (const house of world.houses) house.isUp = false;
  await world.restart(true);
  await world.clock.pass(MINUTE_MS);
  world.wraps.put(maria, fresh, world.clock.now());
  await world.restart(false);
  for (const house of world.houses) house.isUp = true;
  await world.clock.pass(MINUTE_MS);
  expect(labels(world.wraps).toSorted()).toEqual(['box fresh', 'box old']);
  await world.restart(true);
  await world.clock.pass(MINUTE_MS);
  expect(labels(world.wraps).toSorted()).toEqual(['box fresh', 'box old']);
  await world.close();
});

it('changes made while cut off are backed up even if the node restarts before the line is back', async () => {
  const world = new Houses();
  const [old, fresh] = [wrapOf('old'), wrapOf('fresh')];
  fresh.lookup[0] = old.lookup[0]!;
  world.wraps.put(maria, old, world.clock.now());
  await world.clock.pass(5 * SECOND_MS);
  for (const house of world.houses) house.isUp = false;
  await world.restart(false);
  world.wraps.put(maria, fresh, world.clock.now());
  world.wraps.remove(maria, old.lookup);
  for (const isLost of [false, true]) {
    await world.restart(isLost);
    for (const house of world.houses) house.isUp = true;
    await world.clock.pass(5 * SECOND_MS);
    expect(labels(world.wraps)).toEqual(['box fresh']);
  }
  await world.close();
});

it.each(['removed', 'renewed and removed'])('a credential %s at a cut-off node stays gone', async (how) => {
  const world = new Houses();
  const [stolen, damaged] = [wrapOf('stolen'), wrapOf('damaged')];
  damaged.lookup[0] = stolen.lookup[0]!;
  for (const wrap of [stolen, damaged]) world.wraps.put(maria, wrap, world.clock.now());
  await world.clock.pass(5 * SECOND_MS);
  for (const house of world.houses) house.isUp = false;
  await world.restart(false, () => {
    flipBytesIn(dataLayout(world.dataDir).accounts, damaged.box);
    repairAccounts(world.dataDir, new DamageLog(world.dataDir), 0);
  });
  if (how !== 'removed') world.wraps.put(maria, { ...stolen, box: utf8('renewed') }, world.clock.now());
  expect(world.wraps.remove(maria, stolen.lookup)).toBe(true);
  for (const isLost of [false, true]) {
    await world.restart(isLost);
    for (const house of world.houses) house.isUp = true;
    await world.clock.pass(5 * SECOND_MS);
    expect(labels(world.wraps)).toEqual(['box damaged']);
  }
  await world.close();
});

it('an e-mail address that is removed before the members have answered stays removed', async () => {
  const world = new Houses();
  const wish = { address: 'ward@example.org', language: 'en', topics: [] } as const;
  const bob = maria.with(1, 0);
  world.wraps.put(maria, wrapOf('damaged'), world.clock.now());
  world.withAddresses((book) => [maria, bob].forEach((person) => book.put(person, wish, false)));
  await world.clock.pass(5 * SECOND_MS);
  await world.restart(false, () => {
    flipBytesIn(dataLayout(world.dataDir).accounts, wrapOf('damaged').box);
    repairAccounts(world.dataDir, new DamageLog(world.dataDir), 0);
  });
  world.withAddresses((book) => book.forget(bob));
  for (const isLost of [false, true]) {
    await world.restart(isLost);
    await world.clock.pass(5 * SECOND_MS);
    expect(world.withAddresses((book) => [book.find(maria), book.find(bob)])).toEqual([wish, undefined]);
  }
  await world.close();
});

it('a steady stream of changes does not postpone the backup', async () => {
  const world = new Houses();
  await world.clock.pass(5 * SECOND_MS);
  for (let i = 0; i < 6; i += 1) {
    world.wraps.put(maria, wrapOf(String(i)), world.clock.now());
    await world.clock.pass(SECOND_MS / 2);
  }
  await world.restart(true);
  await world.clock.pass(5 * SECOND_MS);
  expect(labels(world.wraps)).toHaveLength(6);
  await world.close();
});

it('other institutions can read neither the lookup key nor the box, and cannot forge a backup page', async () => {
  const world = new Houses();
  await world.clock.pass(5 * SECOND_MS);
  world.wraps.put(maria, wrapOf('one'), world.clock.now());
  await world.clock.pass(5 * SECOND_MS);
  const kept = world.houses.slice(1).flatMap(({ rows }) => [...rows.values()]);
  expect(kept.length).toBeGreaterThanOrEqual(3);
  for (const bytes of kept) {
    expect(Buffer.from(bytes).includes('box one')).toBe(false);
    expect(Buffer.from(bytes).includes(Buffer.from(wrapOf('one').lookup))).toBe(false);
  }
  for (const { rows } of world.houses.slice(1))
    for (const bytes of rows.values()) bytes[bytes.length - 1] = (bytes.at(-1) ?? 0) ^ 1;
  await world.restart(true);
  await world.clock.pass(MINUTE_MS);
  expect(labels(world.wraps)).toEqual([]);
  await world.close();
});

it('existing accounts are backed up too', async () => {
  const world = new Houses();
  world.wraps.put(maria, wrapOf('one'), world.clock.now());
  await world.clock.pass(MINUTE_MS);
  await world.restart(true);
  await world.clock.pass(MINUTE_MS);
  expect(labels(world.wraps)).toEqual(['box one']);
  await world.close();
});
