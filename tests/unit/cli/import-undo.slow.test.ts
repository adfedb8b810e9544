import { appendFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Options } from '#cli';
import { toHex } from '#crypto';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { openClinic, registerAndApprove } from '../sdk/support/clinic.ts';
import { afterBlocks, pulseTable, storedIds } from '../sdk/support/imports.ts';

async function setUp(content) {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-undo-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const { network, maria } = await openClinic();
  const path = join(cwd, 'pulse.csv');
  writeFileSync(path, content);
  const run = async ({ undo = false, signal = new AbortController().signal, client = maria } = {}) => {
    let out = '';
    const io = { out: (text) => void (out += text), err: () => undefined, cwd, signal };
    const args = { options: new Options({ undo }, cwd), positionals: [path], io };
    await importFilesAs(args, network.client(client.keys), await listImportInputs(cwd, [path]), {});
    return out;
  };
  return { network, maria, path, run };
}

it('undoes an import that was interrupted twice, with a partly written line in its journal', async () => {
  const { network, maria, path, run } = await setUp(pulseTable(330));
  await expect(run({ signal: afterBlocks(network, 3) })).rejects.toThrow('aborted');
  appendFileSync(`${path}.phr-imported`, 'ab12');
  await expect(run({ signal: afterBlocks(network, 2) })).rejects.toThrow('aborted');
  expect(await run()).toContain('resumed');
  expect(existsSync(`${path}.phr-checkpoint`)).toBe(false);
  expect(await run({ undo: true })).toBe('pulse.csv: 330 records removed\n');
  expect(await storedIds(maria)).toEqual([]);
  await expect(run({ undo: true })).rejects.toThrow('nothing to undo');
});

it('keeps the records stored from an earlier file with the same name', async () => {
  const { maria, path, run } = await setUp(pulseTable(2));
  await run();
  const before = await storedIds(maria);
  writeFileSync(path, pulseTable(5));
  await run();
  expect(await run({ undo: true })).toMatch(/3 records removed\n.*Earlier imports of this file: 1/);
  expect(await storedIds(maria)).toEqual(before);
  // Erased readings are stored again only when the file whose import was undone is imported again.
  expect(await maria.chart().import(pulseTable(5))).toMatchObject({ stored: 0 });
  expect(await run()).toMatch(/uploaded +3/);
});

it('undoes an import into the wrong record after the file was imported into the right one', async () => {
  const { network, maria, run } = await setUp(pulseTable(2));
  const paul = await registerAndApprove(network, 'paul', 'patient');
  await run();
  await run({ client: paul });
  await run({ undo: true });
  expect([(await storedIds(maria)).length, (await storedIds(paul)).length]).toEqual([0, 2]);
});

it('reads the journals of releases 0.2.0 and 0.3.0, even if a record was erased since', async () => {
  const { maria, path, run } = await setUp(pulseTable(3));
  await maria.chart().import(pulseTable(3));
  const [patient, ids] = [toHex(maria.keys.id), await storedIds(maria)];
  await maria.erasure.erase(maria.keys.id, [Uint8Array.from(Buffer.from(ids[0], 'hex'))]);
  writeFileSync(`${path}.phr-imported`, `${patient}\n${ids[0]}\n${ids[1]}\npart ${ids[2]}\npart ${ids[2]}\n`);
  await run({ undo: true });
  expect(await storedIds(maria)).toEqual([]);
  writeFileSync(`${path}.phr-imported`, `${patient}\nundone\n`);
  // Such a journal does not list the erasure, but the chart does.
  expect(await run()).toMatch(/uploaded +2[^]*erased-before +1/);
});
