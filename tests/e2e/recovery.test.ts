import { readdirSync, readlinkSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { needsLinux } from '../linux-only.ts';
import { toHex, utf8 } from '#crypto';
import { signKeyChange } from '#consensus/ledger';
import { ClientError, keysUnderId, ledgerRefusalOf, type PhrClient } from '#client/sdk';
import { FourNodes, type NodeName } from './support/four-nodes.ts';

const DAY_MS = 24 * 3_600_000;
const PASSPHRASE = 'the boat that we never sold';

let nodes: FourNodes;
let failed = true;

const note = (text: string) => ({
  resource: utf8(text),
  category: 'condition',
  month: '2026-11',
  keywords: ['note'],
});
const selection = (patient: Uint8Array) => ({
  patient,
  categories: ['condition'],
  months: ['2026-11'],
  keywords: '*',
});

async function codeOf(run: Promise<unknown>): Promise<string> {
  try {
    await run;
    return 'nothing thrown';
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return ledgerRefusalOf(error) ?? error.api?.code ?? error.code;
  }
}

/** A patient with a record, and the client that she would have on a new device. */
async function patient(name: string, home: NodeName, passphrase: string | null) {
  const old = await nodes.admit(name, 'patient', home);
  await old.records.upload({ patient: old.keys.id, records: [note(`of ${name}`)] });
  await old.recoveries.deposit({ passphrase });
  const fresh = keysUnderId(nodes.person(`${name} on a new phone`), old.keys.id);
  return { old, fresh, id: old.keys.id, home, phone: nodes.client(fresh, home) };
}

/** Bypasses the client's checks, to show that every node itself refuses to release a share. */
async function claimNoneReleases({ old, id, home }: Awaited<ReturnType<typeof patient>>): Promise<void> {
  const json = { ground: 'recovery', id: toHex(id), items: [] };
  const { answers, refusals } = await nodes.askReleases(old.keys, home, json);
  expect(answers).toEqual([]);
  expect(refusals.map(({ code }) => code)).toEqual(Array.from({ length: 4 }, () => 'not-recoverable'));
}

/** Starts a recovery as an administrator, with the new keys' signed request. */
function startFor(administrator: PhrClient, { fresh, id }: Awaited<ReturnType<typeof patient>>) {
  const signature = signKeyChange(
    nodes.backend,
    administrator.chainId,
    id,
    fresh.publicKeys,
    fresh.sign.secretKey,
  );
  return administrator.recoveries.start({ person: id, keys: fresh.publicKeys, signature });
}

beforeAll(async () => {
  nodes = await FourNodes.open('recovery', 28_800);
});

afterAll(async () => {
  await nodes.close(failed);
});

describe('account recovery on four nodes', () => {
  it('releases the old key to the new device after seven days, and not before', async () => {
    const lost = await patient('maria', 'north', PASSPHRASE);
    const [first, second] = nodes.administrators('north');
    await startFor(first, lost);
    expect(await codeOf(second.recoveries.finish(lost.id))).toBe('window-open');
    // The account still has the old keys, so nodes release nothing to the new ones.
    expect(await codeOf(lost.phone.recoveries.regain(PASSPHRASE))).toBe('unauthorized');
    expect(await codeOf(lost.old.recoveries.regain(PASSPHRASE))).toBe('no-access');
    await claimNoneReleases(lost);
    nodes.pass(7 * DAY_MS);
    expect(await codeOf(first.recoveries.finish(lost.id))).toBe('already-decided-by-sender');
    await second.recoveries.finish(lost.id);

    // One of four nodes is down, and three shares are enough.
    await nodes.stop('west');
    expect(await codeOf(lost.phone.recoveries.regain('another passphrase'))).toBe('record-invalid');
    expect(await codeOf(lost.phone.recoveries.regain(null))).toBe('record-invalid');
    const { former, categories, liars } = await lost.phone.recoveries.regain(PASSPHRASE);
    expect([toHex(former.root), categories, liars]).toEqual([
      toHex(lost.old.keys.root),
      expect.arrayContaining(['condition']),
      [],
    ]);
    const { hits } = await lost.phone.records.search(selection(lost.id));
    const opened = await lost.phone.records.openAll(hits);
    expect(opened.map(({ resource }) => new TextDecoder().decode(resource))).toEqual(['of maria']);
    // New records use a new key generation, which the lost device cannot decrypt.
    await lost.phone.records.upload({ patient: lost.id, records: [note('later')] });
    const later = await lost.phone.records.search(selection(lost.id));
    expect(later.hits.map(({ compartment: { generation } }) => generation).toSorted()).toEqual([0, 1]);
    expect(await codeOf(lost.old.records.search(selection(lost.id)))).toBe('unauthorized');
    await nodes.start('west');
  });

  it('never releases the old key after a veto', async () => {
    const target = await patient('tom', 'east', null);
    const [first, second] = nodes.administrators('east');
    await startFor(first, target);
    nodes.pass(8 * DAY_MS);
    await target.old.recoveries.veto(target.id);
    expect(await codeOf(second.recoveries.finish(target.id))).toBe('wrong-status');
    nodes.pass(30 * DAY_MS);
    expect(await codeOf(target.phone.recoveries.regain(null))).toBe('unauthorized');
    expect(await codeOf(target.old.recoveries.regain(null))).toBe('no-access');
    await claimNoneReleases(target);
    const { hits } = await target.old.records.search(selection(target.id));
    expect(await target.old.records.openAll(hits)).toHaveLength(1);
  });

  it('releases nothing from a withdrawn deposit, so the recovered account lacks its old keys', async () => {
    const careful = await patient('ute', 'south', null);
    await careful.old.recoveries.withdrawDeposit();
    const [first, second] = nodes.administrators('south');
    await startFor(first, careful);
    nodes.pass(7 * DAY_MS);
    await second.recoveries.finish(careful.id);
    expect(await codeOf(careful.phone.recoveries.regain(null))).toBe('no-access');
    expect((await careful.phone.people.myself())?.status).toBe('active');
    failed = false;
  });
});

it('a stopped node has no open files', async (context) => {
  needsLinux(context, 'it lists open files in /proc');
  await nodes.stop('west');
  const open = readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return [readlinkSync(`/proc/self/fd/${fd}`)];
    } catch {
      return []; // Ignore the file descriptor used to list the folder, which is already closed.
    }
  });
  expect(open.filter((path) => path.startsWith(nodes.directoryOf('west')))).toEqual([]);
  expect(open.some((path) => path.startsWith(nodes.directoryOf('north')))).toBe(true);
});
