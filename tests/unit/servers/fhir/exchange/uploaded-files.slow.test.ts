import { afterAll, beforeAll, expect, it } from 'vitest';
import { at, textOf } from '#client/clinical';
import { FhirServer } from '#servers/fhir';
import { until } from '../../../../until.ts';
import { openHospital, type Hospital } from '../hospital.ts';
import { responseResources } from '../router-fixture.ts';
import { createFhirClient, to } from '../ward.ts';

const TOKEN = 't'.repeat(40);
const [SMALL, LARGE] = [Buffer.alloc(40, 'scan'), Buffer.alloc(16 * 1024 * 1024, 'study')];

let server: Awaited<ReturnType<Hospital['start']>>;
let [ben, small, large, lost] = ['', '', '', ''];
beforeAll(async () => {
  const hospital = await openHospital();
  const ann = await hospital.admit('Ann');
  ben = (await hospital.admit('Ben')).reference;
  const chart = hospital.gp.chart({ patient: ann.id });
  server = await hospital.start();
  const add = async (file: File): Promise<string> => {
    await chart.addDocument(file, { title: file.name });
    return responseResources(await server.get('DocumentReference?_sort=-_lastUpdated'))[0]!.id;
  };
  small = await add(new File([SMALL], 'scan.tiff'));
  large = await add(new File([LARGE], 'study.zip'));
  lost = await server.create({
    resourceType: 'DocumentReference',
    status: 'current',
    subject: to(ann.reference),
    content: [{ attachment: { url: `urn:phr-mesh:file:${'0'.repeat(64)}` } }],
  });
});
afterAll(() => server.router.close());

async function exported(scopes: string) {
  const { headers } = await server.call('GET', '$export?_type=DocumentReference', {
    headers: { prefer: 'respond-async' },
    scopes,
  });
  const job = headers['content-location']!;
  await until(async () => expect((await server.get(job)).status).toBe(200));
  const manifest: unknown = JSON.parse((await server.get(job)).text);
  return async (list: string) =>
    (await server.get(textOf(at(manifest, list, 'url'))!)).text
      .trim()
      .split('\n')
      .map((line): unknown => JSON.parse(line));
}

it('exports no file to a caller who may not read Binary resources', async () => {
  const linesOf = await exported('system/DocumentReference.rs');
  expect(JSON.stringify(await linesOf('output'))).not.toContain(SMALL.toString('base64'));
  expect(await linesOf('error')).toMatchObject(
    [small, large, lost].map(() => ({ issue: [{ code: 'forbidden' }] })),
  );
});

it('exports an uploaded file inside its document, and reports each file that it leaves out', async () => {
  const linesOf = await exported('system/*.rs');
  const attachments = new Map(
    (await linesOf('output')).map((one) => [at(one, 'id'), at(one, 'content', 'attachment')]),
  );
  expect(attachments.get(small)).toMatchObject({ data: SMALL.toString('base64') });
  expect(attachments.get(large)).toMatchObject({ url: `http://fhir.test/fhir/Binary/${large}` });
  expect(await linesOf('error')).toMatchObject([
    { issue: [{ code: 'too-long', diagnostics: expect.stringContaining(large) }] },
    { issue: [{ code: 'not-found', diagnostics: expect.stringContaining(lost) }] },
  ]);
});

it('streams a file of several parts as a Binary', async ({ onTestFinished }) => {
  const http = new FhirServer({ router: server.router, port: 0, token: TOKEN, onFailure: () => undefined });
  const url = `http://127.0.0.1:${await http.start()}/fhir/Binary/${large}`;
  onTestFinished(() => http.stop());
  const response = await fetch(url, { headers: { authorization: `Bearer ${TOKEN}` } });
  expect(LARGE.equals(await response.bytes())).toBe(true);
  expect((await server.get(`Binary/${large}`)).status).toBe(406);
});

it('serves a file only to a caller who may read its patient and Binary resources', async () => {
  const address = `Binary/${small}`;
  expect((await server.get(address)).body).toMatchObject({ data: SMALL.toString('base64') });
  expect((await createFhirClient(server.router, ben).get(address)).status).toBe(404);
  expect((await server.call('GET', address, { principal: { teams: [] } })).status).toBe(404);
  expect((await server.call('GET', address, { scopes: 'system/Observation.rs' })).status).toBe(403);
  const scopes = 'system/Binary.r system/DocumentReference.rs?category=clinical-note';
  expect((await server.call('GET', address, { scopes })).status).toBe(404);
  await server.call('DELETE', `DocumentReference/${small}`);
  expect((await server.get(address)).status).toBe(404);
});
