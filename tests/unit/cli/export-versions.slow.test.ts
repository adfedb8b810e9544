import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Options } from '#cli';
import { toHex, wrapRoot } from '#crypto';
import { studyPurpose } from '#client/clinical';
import { EMERGENCY_ACTIONS } from '../../../cli/commands/emergency.ts';
import { downloadAll } from '../../../dashboard/app/worker/patient/download.ts';
import { exportStudy } from '../../../dashboard/app/worker/researcher/export.ts';
import { fakeWorkerContext } from '../dashboard-app/worker/helpers.ts';
import { createRouterCaller, createTestRouter } from '../servers/fhir/router-fixture.ts';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { openClinic, registerAndApprove } from '../sdk/support/clinic.ts';
import { administratorsAt, openRegion } from '../sdk/support/region.ts';
import { CURRENT, dosesIn, shareWith, uploadLetter, writeVersions } from '../sdk/support/versions.ts';
import { runExportIn } from './run-export.ts';
import { phr } from './run-phr.ts';
import { until } from '../../until.ts';
import { eraseAccount } from '../sdk/support/erasure.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-versions-'));
afterAll(() => rmSync(cwd, { recursive: true }));
const OUTDATED = /methotrexate daily|warfarin running/;
let network, maria, alice, rita, grant, laterPart;

beforeAll(async () => {
  ({ network, maria, alice } = await openClinic());
  rita = await registerAndApprove(network, 'rita', 'researcher');
  await writeVersions(maria);
  const purpose = studyPurpose({ protocol: 'PHR-1', title: 'Doses' });
  grant = await shareWith(maria, rita, { purpose, months: ['2026-09'] });
  laterPart = await shareWith(maria, rita, {
    purpose,
    months: ['2026-10'],
    letter: { partOf: toHex(grant) },
  });
});

/** Returns a function that runs a command as this person, and expects it to succeed unless told otherwise. */
async function commandsOf({ keys }) {
  const { url, server } = await serveNode(network);
  onTestFinished(() => server.close().closeAllConnections());
  const passphrase = 'an invented passphrase';
  const files = {
    genesis: network.genesisBytes,
    passphrase,
    keys: await wrapRoot({ root: keys.root, passphrase }),
  };
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
  return async (words, { fails = false } = {}) => {
    const line = `${words} --node ${url} --genesis genesis --keystore keys --passphrase-file passphrase`;
    const result = await phr(line.split(' '), { cwd, stateDir: mkdtempSync(join(cwd, 'state-')) });
    expect(result.code !== 0, result.err).toBe(fails);
    return result;
  };
}

async function exported(client, format, more = {}) {
  const [folder, parts] = [join(cwd, crypto.randomUUID()), []];
  const run = { client, format, patient: maria.keys.id, timeMs: network.timeMs, options: {}, folder };
  await runExportIn(cwd, { ...run, ...more, write: (part) => void parts.push(part) });
  return String(
    format === 'bulk' ? readFileSync(join(folder, 'MedicationRequest.ndjson')) : Buffer.concat(parts),
  );
}

const statusesIn = (ndjson) =>
  ndjson
    .trim()
    .split('\n')
    .map((line) => String(JSON.parse(line).status))
    .toSorted();

it('warns that exporting the first grant of a multi-part share also includes its later part', async () => {
  const run = await commandsOf(rita);
  expect((await run(`export --grant ${toHex(laterPart)} --out part.json`)).err).toContain(toHex(grant));
  expect((await run(`export --grant ${toHex(grant)} --out whole.json`)).err).not.toContain('one part');
  expect(
    (await run(`export --grant ${toHex(grant)} --format ips --from 2026-10 --out ips.json`)).err,
  ).toContain('Omit --from');
});

it('names the format that a grant cannot export', async () => {
  const { err } = await phr(['export', '--grant', toHex(grant), '--format', 'archive', '--out', 'x'], {
    cwd,
  });
  expect(err).toContain('--format archive cannot');
});

describe('superseded versions', () => {
  it.each(['bundle', 'ndjson', 'bulk', 'everything', 'archive'])(
    'phr export --format %s omits superseded versions',
    async (format) => {
      expect(dosesIn(await exported(maria, format))).toEqual(CURRENT);
    },
  );

  it.each(['bundle', 'ndjson', 'bulk'])(
    'the %s of a two-part share omits superseded versions',
    async (format) => {
      expect(dosesIn(await exported(rita, format, { grant }))).toEqual(CURRENT);
    },
  );

  it('a patient summary omits superseded versions', async () => {
    for (const text of [await exported(maria, 'ips'), await exported(rita, 'ips', { grant })]) {
      expect(text).toContain('methotrexate weekly');
      expect(text).not.toMatch(OUTDATED);
    }
  });

  it('"Download everything" omits superseded versions', async () => {
    const { file } = await downloadAll(fakeWorkerContext(maria));
    expect(dosesIn(await file.text())).toEqual(CURRENT);
  });

  it("a research export under a study's grant omits superseded versions", async () => {
    expect(statusesIn(await exported(rita, 'research', { grant }))).toEqual(['active', 'stopped']);
  });

  it("the export from a study's page omits superseded versions, with one share or two", async () => {
    const purpose = studyPurpose({ protocol: 'PHR-2', title: 'Doses' });
    for (const month of ['2026-09', '2026-10']) await shareWith(maria, rita, { purpose, months: [month] });
    for (const protocol of ['PHR-1', 'PHR-2']) {
      const { ndjson } = await exportStudy(fakeWorkerContext(rita, 'researcher'), { protocol });
      expect(statusesIn(await ndjson.text())).toEqual(['active', 'stopped']);
    }
  });

  it('$everything, $summary and $export omit superseded versions', async () => {
    // The server dates a summary by the machine's clock, and leaves out a stop that it stored over a year before.
    vi.setSystemTime(network.timeMs);
    onTestFinished(() => void vi.useRealTimers());
    const router = createTestRouter(alice);
    onTestFinished(() => router.close());
    const call = createRouterCaller(router);
    const read = async (operation) =>
      JSON.stringify(await call('GET', `Patient/${toHex(maria.keys.id)}/${operation}`));
    expect(dosesIn(await read('$everything'))).toEqual(CURRENT);
    expect(dosesIn(await read('$summary'))).toEqual(dosesIn(await exported(maria, 'ips')));
    const begun = await call('GET', '$export?_type=MedicationRequest', {
      headers: { prefer: 'respond-async' },
    });
    const job = begun.headers['content-location'];
    await until(async () => expect((await call('GET', job)).status).toBe(200));
    expect(dosesIn((await call('GET', `${job}/0.ndjson`)).text)).toEqual(CURRENT);
  });

  it('phr emergency open omits superseded versions while the summary is out of date', async () => {
    const { gp, consultant, patient, ...region } = await openRegion();
    const fullUrl = `urn:uuid:${crypto.randomUUID()}`;
    const order = { status: 'active', intent: 'order', medicationReference: { reference: fullUrl } };
    const entry = [
      { fullUrl, resource: { resourceType: 'Medication', code: { text: 'Apixaban' } } },
      { resource: { resourceType: 'MedicationRequest', ...order } },
    ];
    await gp.chart({ patient }).import({ resourceType: 'Bundle', type: 'collection', entry });
    await writeVersions(gp, patient, { summary: 'later' });
    const request = { patient, reason: 'ETREAT', text: 'unconscious', lifetimeMs: 3_600_000 };
    const { emergency } = await consultant.emergencies.request(request);
    await administratorsAt(region.network, 1)[0].emergencies.countersign(emergency);
    const out = join(cwd, 'emergency');
    const options = new Options({ emergency: toHex(emergency), out }, cwd);
    await EMERGENCY_ACTIONS.open(consultant, { options, io: { out() {}, err() {} } });
    const texts = readdirSync(out).map((name) => readFileSync(join(out, name), 'utf8'));
    expect(dosesIn(texts.join())).toEqual(CURRENT);
    expect((await phr(['read', '--as', 'emergency', out])).out).toContain('medication: Apixaban');
  });

  it('phr open does not list a replaced file, but can still open it by id', async () => {
    const [kept, wrong] = [await uploadLetter(maria, 'Kept'), await uploadLetter(maria, 'Wrong')];
    await maria.chart().update(wrong.entry, { ...wrong.entry.resource, content: [{ attachment: {} }] });
    const run = await commandsOf(rita);
    expect((await run(`open --grant ${toHex(grant)}`)).out.match(/^\w+/gm)).toEqual([kept.file]);
    expect((await run(`open ${wrong.file} --out letter --grant ${toHex(grant)}`)).err).toContain(
      'newer version',
    );
    expect(readFileSync(join(cwd, 'letter'), 'utf8')).toBe('Wrong');
    expect((await run(`export --grant ${toHex(grant)} --out files.json`)).out).toContain('phr open --grant');
  });
});

it('refuses at once to export an erased account', async () => {
  const erna = await registerAndApprove(network, 'erna', 'patient');
  await administratorsAt(network, 0)[0].care.assign(erna.keys.id, alice.keys.id);
  await erna.care.acceptAssignment(alice.keys.id);
  await eraseAccount(network, erna);
  const run = await commandsOf(alice);
  const { err } = await run(`export --patient ${toHex(erna.keys.id)} --out erased.json`, { fails: true });
  expect(err).toContain('has been erased');
  expect(readdirSync(cwd)).not.toContain('erased.json');
});
