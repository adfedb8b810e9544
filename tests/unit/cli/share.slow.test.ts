import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex, wrapRoot } from '#crypto';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { bundleOf, result } from '../sdk/sharing/late-scene.ts';
import { openClinic } from '../sdk/support/clinic.ts';
import { allergy, everyWord } from '../sdk/withholding/scene.ts';
import { phr } from './run-phr.ts';

/** Runs `phr` as Maria's doctor. */
async function openTerminal(passphrase = 'an invented passphrase') {
  const { network, maria, alice, bob } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const { url, server } = await serveNode(network);
  const cwd = mkdtempSync(join(tmpdir(), 'phr-share-'));
  onTestFinished(() => {
    vi.useRealTimers();
    server.close().closeAllConnections();
    rmSync(cwd, { recursive: true });
  });
  const files = {
    genesis: network.genesisBytes,
    passphrase,
    keys: await wrapRoot({ root: alice.keys.root, passphrase }),
  };
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
  const account = `--node ${url} --genesis genesis --keystore keys --passphrase-file passphrase`;
  const command = (words: string) =>
    phr(`${words} --patient ${toHex(maria.keys.id)} ${account}`.split(' '), { cwd });
  return { network, maria, alice, bob, cwd, command, run: (words: string) => command(`share ${words}`) };
}

it('phr import reports older entries that a share lacks, and phr share adds them', async () => {
  const { network, maria, alice, bob, cwd, command, run } = await openTerminal();
  const terms = { delegate: bob.keys.id, categories: ['laboratory'], expiresAtMs: network.timeMs + DAY_MS };
  const { grant } = await alice.chart({ patient: maria.keys.id }).share(terms);
  writeFileSync(join(cwd, 'old.json'), JSON.stringify(bundleOf(result('zqculture', '2019-03-04'))));
  const { out } = await command('import old.json');
  expect(out).toMatch(/not shared {2}1 older entry.*laboratory; 2019-03/s);
  expect(out).toContain(`phr share add-late ${toHex(grant)} --patient ${toHex(maria.keys.id)}`);
  expect(JSON.parse((await command('import old.json --json')).out).lateEntries).toMatchObject([{ count: 1 }]);
  expect((await run('late')).out).toContain('zqculture');
  expect((await run(`add-late ${toHex(grant)}`)).out).toContain('Added to the share');
  expect(await everyWord(bob.chart({ grant }))).toBe('zqculture');
  expect((await run('late')).out).toBe('No late entries found.\n');
});

it('phr share withholds an allergy after a warning, shows the share without it, and allows it again', async () => {
  const { network, maria, bob, run } = await openTerminal();
  const chart = maria.chart();
  await chart.create(allergy('zqkiwi'));
  const id = toHex((await chart.create(allergy('zqlatex'))).recordId);
  const { grant } = await chart.share({
    delegate: bob.keys.id,
    categories: ['allergy'],
    expiresAtMs: network.timeMs + DAY_MS,
  });

  expect((await run('list')).out).toContain(`${toHex(grant)}  running`);
  expect(await run(`withhold ${id}`)).toMatchObject({ code: 2, err: expect.stringContaining('--yes') });
  expect(await everyWord(bob.chart({ grant }))).toBe('zqkiwi zqlatex');
  expect((await run(`withhold ${id} --yes`)).out).toContain(`${id}  kept out`);
  expect(JSON.parse((await run('entries --withheld --json')).out).entries).toMatchObject([{ id }]);

  const view = await run(`view ${toHex(grant)}`);
  expect(view.out).toMatch(/zqkiwi.*may be incomplete/s);
  expect(view.out).not.toContain('zqlatex');
  expect(await run(`view --delegate ${toHex(bob.keys.id)} --categories allergy`)).toEqual(view);
  for (const wrong of ['view', `view ${toHex(grant)} --from 2026-01`, 'allow 12'])
    expect((await run(wrong)).code).toBe(2);

  expect((await run(`allow ${id}`)).code).toBe(0);
  expect(await everyWord(bob.chart({ grant }))).toBe('zqkiwi zqlatex');
});

it('phr search prints the sentence of a word in a note, which phr share entries finds only on request', async () => {
  const { maria, command, run } = await openTerminal('short one');
  const { recordId } = await maria
    .chart()
    .create({ ...allergy('Latex'), note: [{ text: 'No \u001B[2Jwheeze' }, { text: 'No stridor' }] });
  const { out } = await command('search stridor');
  expect(out).toMatch(new RegExp(`^${toHex(recordId)} {2}.*Latex.*\\n {4}.*No \\*\\*stridor\\*\\*\\n$`));
  expect((await command('search latex 2jwheeze')).out).not.toContain('\u001B');
  expect(JSON.parse((await command('search zebra --all --json')).out)).toMatchObject({
    entries: [],
    complete: true,
  });
  expect((await run('entries stridor')).out).toBe('No entries found.\n');
  expect((await run('entries stridor --full-text')).out).toContain(toHex(recordId));
});

it('phr asks about a new pregnancy, and names the entries that still mention a withheld one', async () => {
  const { network, maria, bob, cwd, command, run } = await openTerminal();
  const chart = maria.chart();
  const pregnancy = { resourceType: 'Condition', code: { text: 'Pregnancy' } };
  await chart.withhold(await chart.create({ ...pregnancy, onsetDateTime: '2015-03-04' }), { withLine: true });
  await chart.create({ ...allergy('zqlatex'), note: [{ text: 'In both pregnancies' }] });
  await chart.share({
    delegate: bob.keys.id,
    categories: ['condition'],
    expiresAtMs: network.timeMs + DAY_MS,
  });
  writeFileSync(join(cwd, 'new.json'), JSON.stringify(bundleOf(pregnancy)));
  const [, id] = /phr share allow (\w+)/.exec((await command('import new.json')).err);
  expect((await run('late')).out).toContain(`${id}  kept out`);
  expect((await run(`withhold ${id}`)).out).toMatch(/stay shared:\n.*zqlatex/);
  expect((await run('late')).out).toBe('No late entries found.\n');
});

it('phr worklist warns once that a disconnected node may be behind', async () => {
  const { alice, command } = await openTerminal();
  const [status, send] = [{ ...(await alice.status()), condition: 'stopped' }, fetch];
  using _ = vi
    .spyOn(globalThis, 'fetch')
    .mockImplementation(async (url, init) =>
      typeof url === 'string' && url.endsWith('/status/details')
        ? Response.json(status)
        : await send(url, init),
    );
  for (const words of ['worklist', 'worklist --offline-dir offline'])
    expect((await command(words)).err.match(/Records are as of/g)).toHaveLength(1);
  status.condition = 'syncing';
  expect((await command('worklist')).err).toContain('is catching up. Records are as of');
});

it('phr upload dates a document by its day, and does not revive it once it is entered in error', async () => {
  const { maria, alice, cwd, command } = await openTerminal();
  writeFileSync(join(cwd, 'letter.txt'), 'Dear colleague');
  await command('upload letter.txt --date 2020-11-22');
  const { entries } = await maria.chart().search({ text: 'letter' });
  expect.soft(entries).toMatchObject([{ resource: { context: { period: { start: '2020-11-22' } } } }]);
  const again = await command('upload letter.txt --date 2020-11-22 --label study-heart');
  expect(again.err).toContain('--label changed nothing');

  const chart = alice.chart({ patient: maria.keys.id });
  await chart.update(entries[0].id, { ...entries[0].resource, status: 'entered-in-error' });
  expect.soft(await command('upload letter.txt --date 2020-11-22')).toMatchObject({ code: 3, out: '' });
  const same = { date: '2020-11-22', isFile: true };
  await expect
    .soft(chart.addDocument(new File(['Dear colleague'], 'letter.txt'), same))
    .rejects.toMatchObject({ reason: 'document-retracted' });
  const corrected = { title: 'Referral', date: '2020-11-23', isFile: true };
  const add = () => chart.addDocument(new File(['Dear colleague'], 'letter.txt'), corrected);
  const { recordId } = await add();
  expect((await chart.search({ text: 'referral' })).entries).toMatchObject([
    { id: recordId, resource: { status: 'current', context: { period: { start: '2020-11-23' } } } },
  ]);
  expect(await add()).toMatchObject({ holders: null });
});

it('keeps a wrong document out if only its file has another name or time, until it is given a title', async () => {
  const { maria, alice, cwd, command } = await openTerminal();
  const upload = async (name: string, day: number, more = ''): Promise<number> => {
    writeFileSync(join(cwd, name), 'Dear colleague');
    const changed = new Date(Date.UTC(2020, 10, day, 12));
    utimesSync(join(cwd, name), changed, changed);
    return (await command(`upload ${name}${more}`)).code;
  };
  const chart = alice.chart({ patient: maria.keys.id });
  const documents = async () => (await chart.search({ type: 'DocumentReference' })).entries;
  await upload('letter.txt', 10);
  await upload('again.txt', 11);
  const [{ id, resource }] = await documents();
  expect.soft(resource).toMatchObject({ type: { text: 'letter.txt' }, date: '2020-11-10T12:00:00.000Z' });
  await chart.update(id, { ...resource, status: 'entered-in-error' });
  expect([await upload('copy.txt', 10), await upload('letter.txt', 12)]).toEqual([3, 3]);
  const renamed = new File(['Dear colleague'], 'scan.txt');
  await expect(chart.addDocument(renamed, { date: '2020-11-10', isFile: true })).rejects.toMatchObject({
    reason: 'document-retracted',
  });
  expect(await upload('copy.txt', 10, ' --title Referral')).toBe(0);
  expect(await documents()).toMatchObject([{ resource: { status: 'current', type: { text: 'Referral' } } }]);
});

it('does not revive a document that was entered in error when it is added again without a date', async () => {
  const chart = (await openTerminal()).maria.chart();
  const file = new File(['Dear colleague'], 'letter.txt');
  const month = new Date().toISOString().slice(0, 7);
  const day = new Date().getUTCDate() === 15 ? 16 : 15;
  await chart.addDocument(file, { isFile: true, date: `${month}-${day}` });
  const [{ id, resource }] = (await chart.search({ text: 'letter' })).entries;
  await chart.update(id, { ...resource, status: 'entered-in-error' });
  await expect(chart.addDocument(file, { isFile: true })).rejects.toMatchObject({
    reason: 'document-retracted',
  });
});
