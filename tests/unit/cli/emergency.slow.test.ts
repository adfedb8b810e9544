import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Options } from '#cli';
import { nobleBackend, toHex, utf8 } from '#crypto';
import { verifyEmergencyReceipt, type PhrClient } from '#client/sdk';
import { EMERGENCY_ACTIONS } from '../../../cli/commands/emergency.ts';
import { allergyFixture, uploadRecordFixture } from '../dashboard-app/worker/helpers.ts';
import { openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { phr } from './run-phr.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-emergency-'));
afterAll(() => rmSync(folder, { recursive: true }));

let clinic: Clinic;
let vouching: PhrClient;
let reviewing: PhrClient;

beforeAll(async () => {
  clinic = await openClinic();
  const { maria, network } = clinic;
  [vouching, reviewing] = [1, 0].map((home) =>
    network.client(network.administrators[home]![0]!, { node: home }),
  ) as [PhrClient, PhrClient];
  const patient = maria.keys.id;
  await maria.emergencies.optIn({ patient });
  const resource = utf8('{"resourceType":"AllergyIntolerance"}');
  const record = { resource, category: 'emergency', month: 'all', keywords: ['allergy'] };
  await maria.records.upload({ patient, records: [record] });
});

/** Runs one subcommand with a connected client, and returns its output. */
async function step(
  client: PhrClient,
  verb: keyof typeof EMERGENCY_ACTIONS,
  values: Record<string, string | boolean | string[]> = {},
) {
  let [out, err] = ['', ''];
  const io = {
    out: (text: string) => void (out += text),
    err: (text: string) => void (err += text),
    cwd: folder,
    signal: new AbortController().signal,
  };
  const code = await EMERGENCY_ACTIONS[verb](client, { options: new Options(values, io.cwd), io });
  return {
    code,
    out,
    err,
    json: values['json'] === true ? (JSON.parse(out) as Record<string, unknown>) : {},
  };
}

const failing = async (run: Promise<unknown>): Promise<unknown> => await run.catch((error: unknown) => error);

describe('phr emergency', () => {
  it('runs an emergency from request to review, and writes the records to files that only the user can read', async () => {
    const { maria, bob, network } = clinic;
    const patient = toHex(maria.keys.id);
    expect((await step(bob, 'list')).out).toBe('no emergencies involve you (proven)\n');
    const question = { patient, reason: 'ETREAT', text: 'found unconscious', minutes: '30', json: true };
    const { emergency } = (await step(bob, 'ask', question)).json as { emergency: string };
    expect(emergency).toMatch(/^[0-9a-f]{64}$/);
    expect((await step(vouching, 'list')).out).toContain('countersign');
    const out = join(folder, 'opened');
    expect(await failing(step(bob, 'open', { emergency, out }))).toMatchObject({ code: 'no-access' });
    expect(existsSync(out)).toBe(false);
    expect((await step(vouching, 'countersign', { emergency })).out).toContain(emergency);
    const opened = await step(bob, 'open', { emergency, out, json: true });
    expect([opened.json, opened.err]).toEqual([
      { records: 1, receipts: 2, complete: true, summary: 'current', out },
      '',
    ]);
    const files = readdirSync(out).toSorted();
    expect(files.filter((name) => name.startsWith('receipt-'))).toEqual(['receipt-1.json', 'receipt-2.json']);
    for (const name of files) expect(statSync(join(out, name)).mode & 0o077).toBe(0);
    const [record] = files.filter((name) => !name.startsWith('receipt-'));
    expect(readFileSync(join(out, record!), 'utf8')).toContain('AllergyIntolerance');
    const receipt = new Uint8Array(readFileSync(join(out, 'receipt-2.json')));
    const shown = verifyEmergencyReceipt(nobleBackend, network.genesisBytes, receipt);
    expect(toHex(shown.emergency)).toBe(emergency);
    expect(await failing(step(bob, 'open', { emergency, out }))).toMatchObject({ code: 'usage' });
    await step(bob, 'end', { emergency });
    expect(await failing(step(vouching, 'review', { emergency, verdict: 'justified' }))).toBeInstanceOf(
      Error,
    );
    expect((await step(reviewing, 'review', { emergency, verdict: 'justified' })).out).toContain('justified');
    const [line] = (await step(maria, 'list', { json: true })).json as unknown as Record<string, unknown>[];
    expect(line).toMatchObject({ emergency, duty: 'know', phase: 'over', verdict: 'justified' });
    const { moved } = (await step(maria, 'renew', { json: true })).json;
    expect(moved).toBe(1);
    expect(await failing(step(bob, 'open', { emergency, out: join(folder, 'late') }))).toBeInstanceOf(Error);
  });

  it('warns that the summary is out of date, until a doctor’s import brings it up to date', async () => {
    const { maria, alice, bob } = clinic;
    const patient = maria.keys.id;
    await alice.records.upload(
      { patient, records: [uploadRecordFixture(allergyFixture('Latex'))] },
      { summary: 'later' },
    );
    const question = { patient: toHex(patient), reason: 'ETREAT', text: 'found unconscious', json: true };
    const { emergency } = (await step(bob, 'ask', question)).json as { emergency: string };
    await step(vouching, 'countersign', { emergency });
    const stale = await step(bob, 'open', { emergency, out: join(folder, 'stale'), json: true });
    expect(stale.json).toMatchObject({ complete: false, summary: 'behind' });
    expect(stale.err).toContain('may be out of date');
    const bundle = {
      resourceType: 'Bundle',
      type: 'collection',
      entry: [{ resource: allergyFixture('Penicillin') }],
    };
    await alice.chart({ patient }).import(bundle);
    const out = join(folder, 'current');
    expect((await step(bob, 'open', { emergency, out })).err).toBe('');
    const texts = readdirSync(out).map((name) => readFileSync(join(out, name), 'utf8'));
    expect(texts.filter((text) => text.includes('Latex') && text.includes('Penicillin'))).toHaveLength(1);
  });

  it('reports an unusual number of emergencies, even to a member that is not involved in them', async () => {
    const { maria, bob, network } = await openClinic();
    const [own, other] = [1, 2].map((node) => network.client(network.administrators[node]![0]!, { node }));
    const patient = maria.keys.id;
    await maria.emergencies.optIn({ patient });
    expect((await step(other!, 'unusual')).out).toBe(
      'no unusual numbers of emergencies in the last 30 days (proven)\n',
    );
    for (let i = 0; i < 5; i += 1) {
      await maria.emergencies.refresh(patient);
      const { emergency } = await bob.emergencies.request({
        patient,
        reason: 'BTG',
        text: 'why',
        lifetimeMs: 60_000,
      });
      await own!.emergencies.countersign(emergency);
      await bob.emergencies.end(emergency);
    }
    expect((await step(other!, 'unusual')).out).toContain(
      `doctor ${toHex(bob.keys.id)}\n  5 emergencies from`,
    );
    expect((await step(other!, 'unusual', { json: true })).json).toMatchObject([
      { institution: toHex(bob.nodeId), doctor: null, usual: 0 },
      { doctor: toHex(bob.keys.id) },
    ]);
  });

  it('leaves emergency access off when asked to renew the keys', async () => {
    const { maria } = clinic;
    await maria.emergencies.unshare(maria.keys.id);
    expect(await failing(step(maria, 'renew'))).toMatchObject({ code: 'usage' });
    expect(await maria.emergencies.summaryStatus(maria.keys.id)).toBe('off');
  });

  it('reports a wrong argument before contacting a node', async () => {
    const { bob } = clinic;
    const patient = toHex(clinic.maria.keys.id);
    const wrong: [keyof typeof EMERGENCY_ACTIONS, Record<string, string>, RegExp][] = [
      ['ask', { patient: 'maria', reason: 'ETREAT', text: 'why' }, /patient takes 64/],
      ['ask', { patient, reason: 'CURIOUS', text: 'why' }, /ETREAT, BTG, DISASTER/],
      ['ask', { patient, reason: 'BTG' }, /text is missing/],
      ['ask', { patient, reason: 'BTG', text: 'why', minutes: '9999' }, /minutes/],
      ['countersign', {}, /emergency is missing/],
      ['review', { emergency: patient, verdict: 'fine' }, /justified, not-justified/],
      ['open', { emergency: patient }, /out is missing/],
      ['open', { emergency: patient, out: 'absent/opened' }, /there is no folder/],
    ];
    for (const [verb, values, words] of wrong) {
      const error = await failing(step(bob, verb, values));
      expect(error).toMatchObject({ code: 'usage', message: expect.stringMatching(words) as unknown });
    }
    expect((await phr(['emergency', '--help'])).out).toMatch(/countersign[\s\S]*review[\s\S]*renew/);
    expect((await phr(['emergency', 'fly', '--node', 'http://127.0.0.1:1'])).code).toBe(2);
    expect((await phr(['emergency'])).code).toBe(2);
  });
});
