import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { Options } from '#cli';
import { emptyProfile, OWNER_RECORD, type PhrClient } from '#client/sdk';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { openClinic, registerAndApprove, type Clinic } from '../sdk/support/clinic.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-ask-'));
afterAll(() => rmSync(folder, { recursive: true }));
let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

const patient = (id: string, given: string, birthDate: string) => ({
  resourceType: 'Patient',
  id,
  name: [{ family: 'Keller', given: [given] }],
  birthDate,
});
const illness = (person: string, text: string) => ({
  resourceType: 'Condition',
  id: text.toLowerCase(),
  code: { text },
  subject: { reference: `Patient/${person}` },
});
const MARIA = [patient('m', 'María Anna', '1971-03-14'), illness('m', 'Asthma')];
const NILS = [patient('n', 'Nils', '2020-01-01'), illness('n', 'Measles')];

/** Runs `phr import` on one file, either non-interactively or with answers at a terminal. */
async function importing(
  client: PhrClient,
  content: string | readonly object[],
  {
    reply,
    signal = new AbortController().signal,
    ...values
  }: { reply?: string; about?: string[]; patient?: string; signal?: AbortSignal } = {},
) {
  const isTable = typeof content === 'string';
  const file = isTable ? 'cuff.csv' : 'records.ndjson';
  writeFileSync(join(folder, file), isTable ? content : content.map((one) => JSON.stringify(one)).join('\n'));
  const asked: string[] = [];
  let out = '';
  let err = '';
  const ask = (question: string) => {
    asked.push(question);
    return Promise.resolve(question.startsWith('Store') ? '' : (reply ?? ''));
  };
  const io = {
    out: (text: string) => void (out += text),
    err: (text: string) => void (err += text),
    cwd: folder,
    signal,
    ...(reply === undefined ? {} : { ask }),
  };
  const isJson = reply === undefined;
  const { about, ...others } = values;
  const run = importFilesAs(
    { options: new Options({ json: isJson, ...others }, io.cwd), positionals: [file], io },
    client,
    await listImportInputs(folder, [file]),
    about === undefined ? {} : { people: about },
  );
  const failure = await run.then(
    () => undefined,
    (error: { code: string }) => error.code,
  );
  const report = isJson
    ? (JSON.parse(out) as {
        uploaded: number;
        resumed: boolean;
        rejected: object;
        people: { id: string; isTaken: boolean }[];
      })
    : undefined;
  return {
    failure,
    out,
    err,
    asked,
    uploaded: report?.uploaded,
    resumed: report?.resumed,
    rejected: report?.rejected,
    taken: report?.people.map(({ id, isTaken }) => [id, isTaken]),
  };
}

it('a non-interactive import stores only the records of the patient, and lists everyone in the file', async () => {
  const client = await registerAndApprove(clinic.network, 'mia', 'patient');
  const profile = { ...emptyProfile, family: 'Keller', given: 'Maria', birthDate: '1971-03-14' };
  vi.spyOn(client.profiles, 'of').mockResolvedValue(profile);

  const twoOthers = [...NILS, { resourceType: 'Patient', id: 'o', name: [{ text: 'Omar Haddad' }] }];
  expect(await importing(client, twoOthers)).toMatchObject({ failure: 'somebody-else', uploaded: 0 });
  expect(await importing(client, [...NILS, ...MARIA])).toMatchObject({
    failure: undefined,
    uploaded: 2,
    taken: [
      ['n', false],
      ['m', true],
    ],
  });
  // Records without a subject, or with only a patient number, are stored as before.
  expect(await importing(client, [illness('x', 'Gout')])).toMatchObject({ failure: undefined, uploaded: 1 });
  const owner = async () => (await client.records.named({ patient: client.keys.id, ...OWNER_RECORD })).hit;
  expect(await owner()).toBeUndefined();
  expect(await importing(client, twoOthers, { about: ['o'] })).toMatchObject({ uploaded: 1, err: '' });
  // Once the record contains another person's data, it must include a Patient resource for its owner, because
  // the owner's doctors cannot read her registration.
  const [hers] = await client.records.openAll([(await owner())!]);
  expect(JSON.parse(new TextDecoder().decode(hers!.resource))).toMatchObject({
    name: [{ family: 'Keller', given: ['Maria'] }],
  });
  const foreign = await importing(client, NILS);
  expect(foreign).toMatchObject({ failure: 'somebody-else', uploaded: 0, taken: [['n', false]] });
  expect(foreign.err).toMatch(/^Warning: records.ndjson was not imported.*--about/);
  expect(await importing(client, MARIA)).toMatchObject({ failure: undefined, err: '' });
});

it('imports a table that names a person, and shows the name in the report', async () => {
  const client = await registerAndApprove(clinic.network, 'ida', 'patient');
  const { uploaded, taken } = await importing(client, 'User,Date,SYS,DIA\nPapa,2026-02-03,118,74\n');
  expect({ uploaded, taken }).toEqual({ uploaded: 1, taken: [['Papa', true]] });
});

it('a resumed run reads the file with the answers given earlier at the terminal', async () => {
  const client = await registerAndApprove(clinic.network, 'mona', 'patient');
  const rows = Array.from(
    { length: 300 },
    (_, i) => `2026-02-${3 + (i % 20)} 07:${10 + (i % 50)},${60 + (i % 7)}`,
  );
  const table = ['time,pulse', ...rows].join('\n');
  const stop = new AbortController();
  const upload = client.records.upload.bind(client.records);
  const spy = vi.spyOn(client.records, 'upload').mockImplementation(async (...init) => {
    const done = await upload(...init);
    stop.abort();
    return done;
  });
  const stopped = await importing(client, table, { reply: 'Asia/Tokyo', signal: stop.signal });
  expect(stopped.asked[0]).toContain('time zone');
  spy.mockRestore();
  const { failure, resumed, rejected } = await importing(client, table);
  expect({ failure, resumed, rejected }).toEqual({ failure: undefined, resumed: true, rejected: {} });
});

it('an interactive import asks about another person by name, and imports nothing without confirmation', async () => {
  const client = await registerAndApprove(clinic.network, 'moira', 'patient');
  const profile = { ...emptyProfile, family: 'Keller', given: 'Maria', birthDate: '1971-03-14' };
  vi.spyOn(client.profiles, 'of').mockResolvedValue(profile);
  const silent = await importing(client, NILS, { reply: '' });
  expect(silent.asked).toEqual([
    expect.stringMatching(/is about Nils Keller, born 2020-01-01, who is not the patient/),
  ]);
  expect(silent.out).toContain('nothing was stored');
  expect((await importing(client, NILS, { reply: 'y' })).out).toMatch(/uploaded +2/);
});

it("a doctor's import matches the file against the record when the patient's application is unreadable", async () => {
  const { alice, maria } = clinic;
  const into = { patient: Buffer.from(maria.keys.id).toString('hex') };
  expect(await importing(alice, MARIA, into)).toMatchObject({ uploaded: 2 });
  const both = [...MARIA, illness('m', 'Gout'), ...NILS];
  expect(await importing(alice, both, into)).toMatchObject({
    uploaded: 1,
    taken: [
      ['m', true],
      ['n', false],
    ],
  });
});

it('accepts that the year comes first', async () => {
  const { asked } = await importing(clinic.maria, 'Date,Pulse\n24/03/21,60\n24/03/22,61\n', {
    reply: 'year',
  });
  expect(asked.at(-1)).toMatch(/^Store/);
});

it("previews a document under the date that it is stored under, not the patient's date of birth", async () => {
  const client = await registerAndApprove(clinic.network, 'pia', 'patient');
  const profile = { ...emptyProfile, family: 'Rossi', given: 'Pia', birthDate: '1961-04-12' };
  vi.spyOn(client.profiles, 'of').mockResolvedValue(profile);
  const file = join(folder, 'scans', 'Rossi_1961-04-12.jpg');
  const modified = new Date(2021, 4, 6, 12);
  mkdirSync(join(folder, 'scans'));
  writeFileSync(file, Uint8Array.of(0xff, 0xd8, 0xff));
  utimesSync(file, modified, modified);
  const out = vi.fn<(text: string) => void>();
  const io = { out, err: out, cwd: folder, signal: new AbortController().signal, ask: async () => 'n' };
  const args = { options: new Options({}, folder), positionals: ['scans'], io };
  await importFilesAs(args, client, await listImportInputs(folder, ['scans']), {});
  expect(out.mock.calls.join()).toContain('2021-05-06 (estimated)');
});
