import { expect, it, onTestFinished, vi } from 'vitest';
import { at } from '#client/clinical';
import { pullExport, PullState, RemoteServer } from '#servers/fhir';
import { Destination } from '../../../../../servers/fhir/pull/destination.ts';
import { person, result } from '../ward.ts';
import { startMockSource } from './mock-source.ts';

const [ANN, BEN] = [person('Ann', { id: 'a' }), person('Ben', { id: 'b' })];

/** A pull into a destination that matches every patient and accepts every write. */
async function openFeed() {
  const mock = await startMockSource();
  const state = new PullState(':memory:', 'test');
  const copies = new Map<unknown, unknown>();
  const { prototype } = Destination;
  vi.spyOn(prototype, 'match').mockImplementation(async ({ id }) => `Patient/our-${String(id)}`);
  vi.spyOn(prototype, 'withdraw').mockImplementation(async (key) => void copies.delete(key));
  vi.spyOn(prototype, 'write').mockImplementation(async (entries) => {
    for (const entry of entries) copies.set(at(entry, 'request', 'url'), at(entry, 'resource'));
    return entries.map(() => ({ status: 200, detail: '' }));
  });
  onTestFinished(() => {
    state.close();
    vi.restoreAllMocks();
  });
  const { signal } = new AbortController();
  const source = new RemoteServer({ base: mock.origin, token: async () => 'secret', signal });
  return {
    ...mock,
    problems: () => [...state.problems()].map(({ item, reason }) => `${item} ${reason}`),
    /** @returns the copies at the destination */
    async pull(isFull = false): Promise<unknown[]> {
      await pullExport({ source, destination: source, state, isFull });
      return [...copies.values()];
    },
  };
}

it('does not let an older version move a result back to the wrong patient', async () => {
  const feed = await openFeed();
  const wrong = result('Patient/a', 'K', { id: 'k', meta: { lastUpdated: '2000-01-01T00:00:00Z' } });
  const right = result('Patient/b', 'K', { id: 'k', meta: { lastUpdated: '2001-06-01T00:00:00Z' } });
  feed.publish([ANN, BEN, wrong]);
  await feed.pull();
  feed.publish([right, wrong]);
  expect(await feed.pull()).toMatchObject([{ subject: { reference: 'Patient/our-b' } }]);
});

const subject = { reference: 'Patient/a' };
const link = { url: 'Binary/f' };
const LETTER = { resourceType: 'DocumentReference', id: 'd', subject, content: [{ attachment: link }] };

it.each([
  ['Binary/f', 'Bearer secret'],
  ['Binary/f?signature=1', undefined],
])('fetches %s with the token %s if the export files need none', async (url, token) => {
  const feed = await openFeed();
  feed.publish([ANN, { ...LETTER, content: [{ attachment: { url } }] }], {
    manifest: { requiresAccessToken: false },
  });
  await feed.pull();
  expect(feed.requests.find((one) => one.url.pathname === '/Binary/f')).toMatchObject({ token });
});

it.each([
  { resourceType: 'DiagnosticReport', subject, contained: [{ resourceType: 'Media', content: link }] },
  {
    resourceType: 'QuestionnaireResponse',
    subject,
    item: [{ item: [{ answer: [{ valueAttachment: link }] }] }],
  },
  { resourceType: 'BodyStructure', patient: subject, image: [link] },
])('downloads the file of a $resourceType', async (resource) => {
  const feed = await openFeed();
  feed.publish([ANN, { ...resource, id: 'r' }]);
  feed.files.set('/Binary/f', 'photo');
  expect(JSON.stringify(await feed.pull())).toContain(btoa('photo'));
});

it('downloads a file of 13 MiB that comes as a Binary', async () => {
  const feed = await openFeed();
  const data = Buffer.alloc(13 << 20).toString('base64');
  feed.publish([ANN, LETTER]);
  feed.faults.set('/Binary/f', [
    (response) =>
      response
        .writeHead(200, { 'content-type': 'application/fhir+json' })
        .end(JSON.stringify({ resourceType: 'Binary', data })),
  ]);
  expect(JSON.stringify(await feed.pull()).length).toBeGreaterThan(data.length);
});

it('downloads a changed file of an unchanged document in the next full pull', async () => {
  const feed = await openFeed();
  for (const text of ['draft', 'final']) {
    feed.files.set('/Binary/f', text);
    feed.publish([ANN, LETTER, { resourceType: 'Binary', id: 'f', data: btoa(text) }]);
    await feed.pull();
  }
  expect(await feed.pull(true)).toMatchObject([{ content: [{ attachment: { data: btoa('final') } }] }]);
});

it.each(['/job', '/Patient'])('resumes the same export after the token was refused at %s', async (path) => {
  const feed = await openFeed();
  feed.publish([ANN]);
  feed.faults.set(path, [(one) => one.writeHead(401).end(), (one) => one.writeHead(401).end()]);
  await expect(feed.pull()).rejects.toThrow('401');
  await feed.pull();
  expect(feed.exports()).toHaveLength(1);
});

it('starts one new export in place of an expired one', async () => {
  const feed = await openFeed();
  for (const count of [1, 2]) {
    await expect(feed.pull()).rejects.toThrow('404');
    expect(feed.exports()).toHaveLength(count);
  }
});

it('explains an answer that breaks off', async () => {
  const feed = await openFeed();
  feed.faults.set('/job', [(response) => response.write('{', () => response.destroy())]);
  await expect(feed.pull()).rejects.toThrow('run the same command again');
});

it('downloads the version of a file that the document names, once', async () => {
  const feed = await openFeed();
  const letter = { ...LETTER, content: [{ attachment: { url: 'Binary/f/_history/1' } }] };
  feed.publish([ANN, letter, { resourceType: 'Binary', id: 'f', data: btoa('second') }]);
  feed.files.set('/Binary/f', 'second').set('/Binary/f/_history/1', 'first');
  await feed.pull();
  expect(await feed.pull(true)).toMatchObject([{ content: [{ attachment: { data: btoa('first') } }] }]);
  expect(feed.requests.filter(({ url }) => url.pathname.startsWith('/Binary/f'))).toHaveLength(1);
});

it.each([
  ['application/pdf', ['DocumentReference/d attachment']],
  ['text/html', []],
])('checks a web page that arrives for a file of %s', async (contentType, problems) => {
  const feed = await openFeed();
  feed.publish([ANN, { ...LETTER, content: [{ attachment: { ...link, contentType } }] }]);
  feed.files.set('/Binary/f', '\n<!DOCTYPE html><title>Sign in</title>');
  await feed.pull();
  expect(feed.problems()).toEqual(problems);
});

it.each([
  ['<?xml version="1.0"?>\n<Binary xmlns="http://hl7.org/fhir"><data value="JVBERg=="/></Binary>', true],
  ['{ "resourceType": "OperationOutcome", "issue": [] }', true],
  ['<?xml version="1.0"?>\n<ClinicalDocument xmlns="urn:hl7-org:v3"/>', false],
])('does not take the answer %s for the file, unless it is one', async (answer, isRefused) => {
  const feed = await openFeed();
  feed.publish([ANN, { ...LETTER, content: [{ attachment: link }] }]);
  feed.files.set('/Binary/f', answer);
  await feed.pull();
  expect(feed.problems()).toEqual(isRefused ? ['DocumentReference/d attachment'] : []);
});

it('reports a prescription until the source exports its drug', async () => {
  const feed = await openFeed();
  const medicationReference = { reference: 'Medication/m' };
  const order = { resourceType: 'MedicationRequest', id: 'r', subject, medicationReference };
  const named = { ...order, id: 'n', medicationReference: { ...medicationReference, display: 'Warfarin' } };
  feed.publish([ANN, order, named]);
  expect(await feed.pull()).toHaveLength(2);
  expect(feed.problems()).toEqual(['MedicationRequest/r missing-drug']);
  feed.publish([ANN, order, named, { resourceType: 'Medication', id: 'm' }]);
  await feed.pull(true);
  expect(feed.problems()).toEqual([]);
});
