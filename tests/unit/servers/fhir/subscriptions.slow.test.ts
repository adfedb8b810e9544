import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { AccessScopes, FhirServer, parseRegisteredClients, type FhirRouter } from '#servers/fhir';
import {
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  openFhirFixture,
  type FhirFixture,
  type TestBundle,
} from './router-fixture.ts';
import { until } from '../../../until.ts';

const GUIDE = 'http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition';
const result = (text: string) =>
  fhirUploadRecord({
    resourceType: 'Observation',
    id: text,
    status: 'final',
    code: { text },
    subject: { reference: 'Patient/elsewhere' },
  });

interface Heard {
  readonly authorization: string | undefined;
  readonly text: string;
}

/** A local receiver, which can be made unavailable. */
const heard: Heard[] = [];
let isAway = false;
const receiver = createServer((request, response) => {
  void (async () => {
    const parts: Buffer[] = [];
    for await (const part of request) parts.push(part as Buffer);
    if (!isAway)
      heard.push({
        authorization: request.headers.authorization,
        text: Buffer.concat(parts).toString(),
      });
    response.writeHead(isAway ? 503 : 200).end();
  })();
});

let [fixture, endpoint]: [FhirFixture?, string?] = [];
beforeAll(async () => {
  fixture = await openFhirFixture([result('old')]);
  await new Promise<void>((done) => receiver.listen(0, '127.0.0.1', done));
  endpoint = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/hook`;
});
afterAll(() => void receiver.close());

const subscription = (changes: object = {}, filter = 'Observation?code:text=new') => ({
  resourceType: 'Subscription',
  status: 'requested',
  reason: 'results',
  criteria: 'urn:phr-mesh:topic:record-changed',
  _criteria: { extension: [{ url: `${GUIDE}/backport-filter-criteria`, valueString: filter }] },
  channel: {
    type: 'rest-hook',
    endpoint,
    header: ['Authorization: Bearer receiver'],
    _payload: { extension: [{ url: `${GUIDE}/backport-payload-content`, valueCode: 'full-resource' }] },
    ...changes,
  },
});

/** A router without a server, whose subscribers all keep their access. */
function notifying(...args: Parameters<typeof createTestRouter>): FhirRouter {
  const router = createTestRouter(...args);
  router.startNotifying({ owner: AccessScopes.whole, remaining: (granted) => granted });
  onTestFinished(() => router.close());
  return router;
}

it('notifies a subscriber once of each write by others, even after subscriber downtime and a server restart', async () => {
  if (fixture === undefined) throw new Error('no fixture');
  const { alice, maria, patient } = fixture;
  let saved = '[]';
  const store = {
    read: (): unknown => JSON.parse(saved),
    write: (value: unknown) => void (saved = JSON.stringify(value)),
  };
  const write = async (text: string): Promise<void> =>
    void (await maria.records.upload({ patient: maria.keys.id, records: [result(text)] }));
  const first = notifying(alice, { store, pollMs: 10 });
  const created = await createRouterCaller(first)('POST', 'Subscription', { body: subscription() });
  expect(created).toMatchObject({ status: 201, body: { status: 'active' } });
  expect(JSON.stringify(created.body)).not.toContain('Bearer receiver');
  expect(heard).toMatchObject([{ authorization: 'Bearer receiver' }]);
  expect(heard[0]?.text).toContain('handshake');

  await write('new 1');
  await write('other');
  await until(() => expect(heard).toHaveLength(2));
  isAway = true;
  await write('new 2');
  const address = `Subscription/${created.body.id}`;
  await until(async () =>
    expect((await createRouterCaller(first)('GET', address)).body).toMatchObject({ status: 'error' }),
  );
  await first.close();
  isAway = false;
  const second = notifying(alice, { store, pollMs: 10 });
  await until(() => expect(heard).toHaveLength(3));
  const told = heard.slice(1).map(({ text }) => JSON.parse(text) as { entry: { resource: object }[] });
  expect(told.map(({ entry }) => entry.slice(1).map(({ resource }) => resource))).toMatchObject([
    [{ code: { text: 'new 1' }, subject: { reference: `Patient/${patient}` } }],
    [{ code: { text: 'new 2' } }],
  ]);
  expect(JSON.stringify(told[1]?.entry[0])).toContain('"event-number","valueString":"2"');

  const call = createRouterCaller(second);
  expect((await call('GET', `${address}/$status`)).body.total).toBe(1);
  expect((await call('POST', `${address}/$status`)).body.total).toBe(1);
  expect((await call('HEAD', address)).status).toBe(200);
  expect(await call('DELETE', address)).toMatchObject({ status: 204 });
  expect((await call('GET', 'Subscription')).body.total).toBe(0);
  await second.close();
  expect(heard).toHaveLength(3);
});

it('sends notifications only to the local machine and to origins that the hospital allows', async () => {
  if (fixture === undefined) throw new Error('no fixture');
  // With `fetch` mocked, no request can leave the machine even if the guard fails.
  const send = vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response());
  onTestFinished(() => send.mockRestore());
  const router = notifying(fixture.alice, { origins: ['https://lab.hospital.example'] });
  const call = createRouterCaller(router);
  const refused = [
    subscription({ endpoint: 'https://elsewhere.example/hook' }),
    subscription({ endpoint: 'https://lab.hospital.example.elsewhere.example/hook' }),
    subscription({ endpoint: 'http://lab.hospital.example/hook' }),
    subscription({ endpoint: 'http://name:word@127.0.0.1/hook' }),
    subscription({ endpoint: endpoint!.replace('//', '//name@') }),
    subscription({ endpoint: endpoint!.replace('//', '//:word@') }),
    subscription({ endpoint: endpoint!.replace('http', 'ftp') }),
    subscription({ endpoint: 'file:///etc/hosts' }),
    subscription({ header: ['Host: other'] }),
    subscription({ type: 'email' }),
    subscription({}, 'Observation?colour=red'),
    { ...subscription(), criteria: 'Observation?code=1' },
  ];
  for (const body of refused)
    await expect(call('POST', 'Subscription', { body })).rejects.toHaveProperty('issues.0.expression');
  expect(send).not.toHaveBeenCalled();
  const allowed = subscription({ endpoint: 'https://lab.hospital.example/hook' });
  expect(await call('POST', 'Subscription', { body: allowed })).toMatchObject({ status: 201 });
  expect(send).toHaveBeenCalledOnce();
});

it('searches subscriptions, and names a parameter that it ignores', async () => {
  const router = notifying(fixture!.alice);
  const call = createRouterCaller(router);
  await call('POST', 'Subscription', { body: subscription() });
  const found = async (query: string) => (await call('GET', `Subscription?${query}`)).body;
  expect((await found(`url=${endpoint}&status=active,error`)).total).toBe(1);
  for (const query of [`url=${endpoint}2`, 'status=off', '_id=other'])
    expect((await found(query)).total).toBe(0);
  expect(JSON.stringify(await found('colour=red'))).toContain('colour was ignored');
});

describe('subscriptions at a server with registered programs', () => {
  const TOKEN = 'the-token-of-the-server-0123456789abcdef';
  const SECRET = 'the secret of a program, 32 characters or more';
  const SCOPE = 'system/Observation.rs system/Subscription.cruds';
  const HOUR_MS = 3_600_000;
  const client = (id: string, scope = SCOPE) => ({
    client_id: id,
    scope,
    client_secret_sha256: createHash('sha256').update(SECRET).digest('hex'),
  });
  const BOTH = [client('vendor'), client('ward')];

  let [saved, origin, results] = ['[]', '', 0];
  let stop: (() => Promise<void>) | undefined;
  const reasons: string[] = [];

  /** Starts or restarts the server on the same stored subscriptions. */
  async function start(clients: unknown[], token = TOKEN): Promise<void> {
    await stop?.();
    const store = {
      read: (): unknown => JSON.parse(saved),
      write: (value: unknown) => void (saved = JSON.stringify(value)),
    };
    const router = createTestRouter(fixture!.alice, {
      store,
      pollMs: 10,
      onOff: (_, why) => void reasons.push(why),
    });
    const server = new FhirServer({
      router,
      port: 0,
      token,
      clients: parseRegisteredClients(clients),
      onFailure() {},
    });
    origin = `http://127.0.0.1:${await server.start()}`;
    stop = async () => {
      stop = undefined;
      await server.stop();
      await router.close();
    };
  }
  beforeEach(async () => {
    saved = '[]';
    heard.length = 0;
    reasons.length = 0;
    await start(BOTH);
  });
  afterEach(async () => {
    vi.useRealTimers();
    await stop?.();
  });

  const post = (path: string, fields: Record<string, string>) =>
    fetch(`${origin}/fhir/auth/${path}`, {
      method: 'POST',
      body: new URLSearchParams(fields),
      redirect: 'manual',
    });
  const tokenFor = async (fields: Record<string, string>): Promise<string> =>
    ((await (await post('token', fields)).json()) as { access_token: string }).access_token;
  const systemToken = (id: string) =>
    tokenFor({ grant_type: 'client_credentials', client_id: id, client_secret: SECRET, scope: SCOPE });
  async function appToken(id: string): Promise<string> {
    const verifier = 'v'.repeat(43);
    const app = { client_id: id, redirect_uri: endpoint! };
    const query = new URLSearchParams({
      ...app,
      response_type: 'code',
      scope: 'user/*.cruds online_access',
      code_challenge_method: 'S256',
      code_challenge: createHash('sha256').update(verifier).digest('base64url'),
    });
    const back = (await post(`authorize?${query}`, { token: TOKEN })).headers.get('location')!;
    const code = new URL(back).searchParams.get('code')!;
    return await tokenFor({ ...app, grant_type: 'authorization_code', code, code_verifier: verifier });
  }

  /** Calls the server with the token in the URL. */
  const call = (token: string, path: string, init?: RequestInit) =>
    fetch(`${origin}/${token}/fhir/${path}`, init);
  const listed = async (token: string) =>
    ((await (await call(token, 'Subscription')).json()) as TestBundle).entry?.map(
      ({ resource }) => resource,
    ) ?? [];
  async function subscribe(token: string, name: string): Promise<{ id: string; end: string }> {
    const body = JSON.stringify(subscription({ header: [`Authorization: ${name}`] }));
    const answer = await call(token, 'Subscription', { method: 'POST', body });
    expect(answer.status).toBe(201);
    return (await answer.json()) as { id: string; end: string };
  }

  /** Writes a result and returns who received it. Delivery is in order, so `last` must have subscribed last. */
  async function receiversOfNewResult(last: string): Promise<(string | undefined)[]> {
    const text = `new result ${(results += 1)}.`;
    await fixture!.maria.records.upload({ patient: fixture!.maria.keys.id, records: [result(text)] });
    const receivers = () => heard.filter((one) => one.text.includes(text)).map((one) => one.authorization);
    await until(() => expect(receivers()).toContain(last), 5);
    // A delivery round that began before the upload may reach only `last`, so write a marker and wait for the
    // next round, which reaches every subscriber.
    const marker = `new marker ${results}.`;
    await fixture!.maria.records.upload({ patient: fixture!.maria.keys.id, records: [result(marker)] });
    await until(
      () => expect(heard.findLast((one) => one.text.includes(marker))?.authorization).toBe(last),
      5,
    );
    return receivers().toSorted((a = '', b = '') => a.localeCompare(b));
  }

  it("never stores or sends a token that appears in a subscriber's URL", async () => {
    const { id } = await subscribe(TOKEN, 'owner');
    await receiversOfNewResult('owner');
    for (const text of [saved, ...heard.map((one) => one.text)]) {
      expect(text).toContain(`${origin}/fhir`);
      expect(text).toContain(id);
      expect(text).not.toContain(TOKEN);
    }
  });

  it('shows a program only its own subscriptions', async () => {
    const tokens = [
      await systemToken('vendor'),
      await systemToken('ward'),
      await appToken('a'),
      await appToken('a'),
    ];
    const owners = await subscribe(TOKEN, 'owner');
    const ids: string[] = [];
    for (const token of tokens) ids.push((await subscribe(token, 'program')).id);
    for (const [i, token] of tokens.entries()) {
      expect((await listed(token)).map(({ id }) => id)).toEqual([ids[i]]);
      for (const other of [owners.id, ...ids.toSpliced(i, 1)])
        for (const method of ['GET', 'DELETE'])
          expect((await call(token, `Subscription/${other}`, { method })).status).toBe(404);
    }
    expect(await listed(await systemToken('vendor'))).toMatchObject([{ id: ids[0] }]);
    expect(await listed(TOKEN)).toHaveLength(5);
  });

  it.each([
    ['was removed', [client('ward')]],
    ['may no longer read results', [client('vendor', 'system/Subscription.cruds'), client('ward')]],
    ['may no longer subscribe', [client('vendor', 'system/Observation.rs'), client('ward')]],
    ['is now only an app', [client('vendor', SCOPE.replaceAll('system', 'patient')), client('ward')]],
  ])('sends nothing to a program that %s', async (_, clients) => {
    await subscribe(await systemToken('vendor'), 'vendor');
    await subscribe(await systemToken('ward'), 'ward');
    await start(BOTH);
    expect(await receiversOfNewResult('ward')).toEqual(['vendor', 'ward']);
    await start(clients);
    expect(await receiversOfNewResult('ward')).toEqual(['ward']);
  });

  it('at a restart, stops and reports subscriptions that belong to a replaced token or an app, or target a forbidden origin', async () => {
    await subscribe(TOKEN, 'owner');
    await subscribe(await appToken('app'), 'app');
    await subscribe(await systemToken('vendor'), 'vendor');
    await subscribe(await systemToken('ward'), 'ward');
    expect(await receiversOfNewResult('ward')).toEqual(['app', 'owner', 'vendor', 'ward']);
    await stop?.();
    const stored = JSON.parse(saved) as { resource: { channel: { endpoint: string } } }[];
    // This address still points to the test's receiver, but `parseSubscription` no longer accepts it.
    stored[2]!.resource.channel.endpoint = endpoint!.replace('//', '//name@');
    saved = JSON.stringify(stored);
    await start(BOTH, `${TOKEN}-2`);
    expect(await receiversOfNewResult('ward')).toEqual(['ward']);
    expect(reasons).toEqual(['subscriber-removed', 'subscriber-removed', 'endpoint-not-allowed']);
    expect((await listed(`${TOKEN}-2`)).map(({ status }) => status)).toEqual(['off', 'off', 'active']);
  });

  it("ends an app's subscription when its approval ends, and every other subscription after a year", async () => {
    const nowMs = Date.now();
    vi.useFakeTimers({ toFake: ['Date'], now: nowMs });
    const ends = [await subscribe(await appToken('app'), 'app'), await subscribe(TOKEN, 'owner')];
    expect(ends.map(({ end }) => (Date.parse(end) - nowMs) / HOUR_MS)).toEqual([12, 365 * 24]);
    vi.setSystemTime(nowMs + 12 * HOUR_MS);
    await until(async () => expect(await listed(TOKEN)).toMatchObject([{ id: ends[1]!.id }]), 5);
    vi.setSystemTime(nowMs + 365 * 24 * HOUR_MS);
    await until(() => expect(saved).toBe('[]'), 5);
    expect(reasons).toEqual(['ended', 'ended']);
  });

  it('loads subscriptions saved by release 0.2.0, and continues the unrestricted ones without their token', async () => {
    await stop?.();
    const sinceMs = (await fixture!.alice.head()).time;
    const old = (id: string, scopes: string) => ({
      id,
      resource: subscription({ header: [`Authorization: ${id}`] }),
      base: `https://a-host-name-of-more-than-32-characters.example/${id === 'owner' ? `${TOKEN}/` : ''}fhir`,
      scopes,
      sinceMs,
      told: {},
      count: 0,
      status: 'active',
    });
    saved = JSON.stringify([old('unknown', SCOPE), old('owner', 'system/*.cruds')]);
    await start(BOTH);
    expect(saved.match(/characters\.example\/fhir"/g)).toHaveLength(2);
    expect(await receiversOfNewResult('owner')).toEqual(['owner']);
    expect((await listed(TOKEN)).map(({ status }) => status)).toEqual(['off', 'active']);
  });
});

it('refuses two filters for one type, which would otherwise be alternatives', async () => {
  if (fixture === undefined) throw new Error('no fixture');
  const call = createRouterCaller(notifying(fixture.alice));
  const create = (...filters: string[]) => {
    const extension = filters.map((valueString) => ({
      url: `${GUIDE}/backport-filter-criteria`,
      valueString,
    }));
    return call('POST', 'Subscription', { body: { ...subscription(), _criteria: { extension } } });
  };
  await expect(
    create(`Observation?patient=${fixture.patient}`, 'Observation?category=laboratory'),
  ).rejects.toThrow('one filter for each type');
  expect(await create('Observation?category=laboratory', 'Condition?code=1')).toMatchObject({ status: 201 });
});
