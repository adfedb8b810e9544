import { existsSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { fromHex } from '#crypto';
import { proposeAddresses } from '../../../cli/commands/member/update.ts';
import { Options } from '../../../cli/options.ts';
import { createBuildManifest } from '../../../dashboard/build-manifest.ts';
import { FakeAccountNode } from '../sdk/support/account-node.ts';
import { openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { phr } from './run-phr.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-person-'));
const FINDING = { resourceType: 'Observation', status: 'final', effectiveDateTime: '2025-03-04' };
let clinic: Clinic;
let node: FakeAccountNode;

const save = (name: string, content: string | Uint8Array): void => writeFileSync(join(cwd, name), content);
const run = (words: string, who = 'maria', signal?: AbortSignal) =>
  phr(`${words} --node ${node.served.origin} --genesis genesis --recovery-code-file ${who}`.split(' '), {
    cwd,
    ...(signal && { signal }),
  });
const month = (): string => new Date().toISOString().slice(0, 7);
/** Searches one month, because a search of all months takes far longer. */
const open = (...words: string[]) => run(['open', ...words, '--from', month(), '--to', month()].join(' '));

beforeAll(async () => {
  clinic = await openClinic();
  vi.setSystemTime(clinic.network.timeMs);
  node = await FakeAccountNode.open(clinic.network);
  vi.stubGlobal('fetch', node.fetch);
  save('genesis', clinic.network.genesisBytes);
  for (const name of ['maria', 'alice', 'bob'] as const) save(name, clinic[name].account.recoveryCode());
});
afterAll(async () => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  await node.served.dashboard.stop();
  rmSync(cwd, { recursive: true });
});

it('phr search shows the value that negates a finding, and shortens a long note', async () => {
  await clinic.maria.chart().create({
    ...FINDING,
    code: { text: 'Chest pain' },
    valueCodeableConcept: { text: 'Absent' },
    note: [{ text: 'Walks daily. '.repeat(50) }],
  });
  expect((await run('search chest')).out).toMatch(/Chest pain: Absent.{0,200}…, 04-Mar-2025/);
});

it('phr open says that a file was entered in error', async () => {
  save('letter.txt', 'About somebody else');
  utimesSync(join(cwd, 'letter.txt'), new Date(), new Date());
  await run('upload letter.txt');
  const { out } = await open();
  expect(out).toMatch(/\d {2}letter.txt/);
  const chart = clinic.maria.chart();
  for (const entry of (await chart.search({ type: 'DocumentReference', months: [month()] })).entries)
    await chart.update(entry, { ...entry.resource, status: 'entered-in-error' });
  expect((await open()).out).toContain('Entered in error: letter.txt');
  expect((await open(out.slice(0, 64), '--out copy')).err).toContain('entered in error');
});

it('phr open says that a file was superseded', async () => {
  const chart = clinic.maria.chart();
  for (const entry of (await chart.search({ type: 'DocumentReference', months: [month()] })).entries)
    await chart.update(entry, { ...entry.resource, status: 'superseded' });
  expect((await open()).out).toContain('Superseded: letter.txt');
});

it('phr open lists a file that follows another attachment', async () => {
  const chart = clinic.maria.chart();
  const text = { attachment: { contentType: 'text/plain', data: 'SGk=' } };
  for (const entry of (await chart.search({ type: 'DocumentReference', months: [month()] })).entries)
    await chart.update(entry, { ...entry.resource, content: [text, entry.resource['content']].flat() });
  expect((await open()).out).toContain('letter.txt');
});

it('phr open counts the documents that it cannot list', async () => {
  expect((await open()).err).toBe('');
  const pdf = new Blob(['%PDF-1.4\n%%EOF'], { type: 'application/pdf' });
  await clinic.maria.chart().addDocument(pdf, { title: 'Discharge letter', date: `${month()}-01` });
  expect((await open()).err).toMatch(/small documents.*: 1\..*phr export/);
});

it('phr replace-keys resumes a refused run only for the account that began it', async () => {
  save('passphrase', 'nine herons by the weir');
  const words = 'replace-keys --code-out unused --new-passphrase-file passphrase --out';
  for (const attempt of ['first', 'second'])
    expect((await run(`${words} genesis`, 'maria')).err, attempt).toContain('--out names a file');
  expect((await run(`${words} keystore`, 'bob')).err).toContain('choose another file');
  // A script or an earlier release leaves only the code.
  rmSync(join(cwd, 'unused.account'));
  expect((await run(`${words} genesis`)).err).toMatch(/a code that this command did not write/);
});

it('phr replace-keys writes no keystore for the left-over code of another account', async () => {
  await clinic.alice.account.addRecoveryCode();
  save('passphrase', 'nine herons by the weir');
  const { code } = await run(
    'replace-keys --code-out alice --out keystore --new-passphrase-file passphrase',
    'bob',
  );
  expect(code).not.toBe(0);
  expect(existsSync(join(cwd, 'keystore'))).toBe(false);
});

it('phr outbox add reads the encodings of Windows, and names what is wrong with a file', async () => {
  const text = `\uFEFF${JSON.stringify({ ...FINDING, code: { text: 'Mood' }, valueString: 'Good' })}`;
  for (const [content, answer] of [
    [text, 'Stored 1'],
    [Buffer.from(text, 'utf16le'), 'Stored 1'],
    ['{}', 'resourceType'],
  ] as const) {
    save('entry.json', content);
    const { out, err } = await run('outbox add entry.json --offline-dir offline');
    expect(out + err).toContain(answer);
  }
});

it('phr outbox send waits for a node that is down, unless it has no patience', async () => {
  const stop = new AbortController();
  using down = vi.spyOn(globalThis, 'fetch').mockRejectedValue(new TypeError('fetch failed'));
  expect((await run('outbox send --offline-dir offline --patience 0')).code).toBe(4);
  down.mockImplementation(() => {
    setImmediate(() => stop.abort());
    return Promise.reject(new TypeError('fetch failed'));
  });
  expect((await run('outbox send --offline-dir offline', 'maria', stop.signal)).err).toContain('Waiting for');
});

it('phr team merge refuses a misspelt choice', async () => {
  expect((await run(`team merge ${'0'.repeat(64)} --shares stop`)).err).toContain(
    '--shares takes one of end, keep',
  );
});

it("phr member set-address keeps the member's port for a bare host", async () => {
  const client = clinic.administrators[0]!;
  const member = { ...(await client.consortium.members())[0]!, addresses: ['/dns4/old.example/tcp/443'] };
  vi.spyOn(client.consortium, 'members').mockResolvedValueOnce([member]);
  const out = vi.fn<(text: string) => void>();
  await proposeAddresses(client, {
    options: new Options({ institution: member.name, announce: ['new.example'] }, cwd),
    io: { out, err: out, cwd, signal: new AbortController().signal },
  });
  expect(out.mock.calls.join()).toContain('/dns4/new.example/tcp/443');
});

it('phr dashboard verify says whether the declared release differs', async () => {
  const manifest = createBuildManifest(new Map());
  save('manifest.json', JSON.stringify(manifest));
  const verify = () => run('dashboard verify --manifest manifest.json');
  expect((await verify()).out).toContain('declared  nothing\n');
  for (const [hash, verdict, code] of [
    ['ab'.repeat(32), 'differs from the release', 1],
    [manifest.hash, 'the same', 0],
  ] as const) {
    await clinic.administrators[0]!.consortium.declareDashboard(fromHex(hash));
    expect(await verify()).toMatchObject({
      code,
      out: expect.stringContaining(`declared  ${hash}, ${verdict}\n`),
    });
  }
});

it('phr outbox warns that the network was restored', async () => {
  clinic.network.backUp()();
  const signIn = `--node ${node.served.origin} --genesis genesis --recovery-code-file maria`;
  const { err } = await phr(`outbox send --offline-dir offline ${signIn}`.split(' '), { cwd, stateDir: cwd });
  expect(err).toContain('phr lost');
});
