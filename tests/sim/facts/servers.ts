/** The hospital's FHIR server, its HL7 feed, the system that it pulls from, and the patient's gateway. */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { encodeEnrolmentCode, inviteDevice, readDeviceAnswer } from '#client/sdk';
import {
  FhirError,
  FhirRouter,
  pullExport,
  PullState,
  RemoteServer,
  SharedStore,
  TeamAccount,
} from '#servers/fhir';
import { enrolGateway, Gateway, openGatewayEnrolment, SourceSecrets } from '#servers/gateway';
import { Hl7Feed, Inbox } from '#servers/hl7';
import { operationOutcome } from '../../../servers/fhir/fhir-error.ts';
import { createRouterCaller } from '../../unit/servers/fhir/router-fixture.ts';
import { LOCAL_CODES, type Scene } from './scene.ts';
import { NUMBER_SYSTEM, SITE_ZONE } from './wording.ts';
import { jsonText, type Json } from './writers/fhir.ts';

/** `parked` means that a route has put the fact aside, and tells nobody. A `requested` erasure waits. */
export type Delivery = 'stored' | 'parked' | 'requested' | `refused: ${string}`;

const ignore = (): void => undefined;

export async function fhirServer(scene: Scene) {
  const client = scene.client('server');
  const account = new TeamAccount(client, { file: ':memory:', onFailure: ignore });
  const files = new Map<string, Uint8Array>();
  const disk = {
    list: async () => files,
    put: async (name: string, file: Uint8Array) => void files.set(name, file),
    delete: async (name: string) => void files.delete(name),
  };
  const repository = {
    account,
    shared: await SharedStore.open(disk as never, client.keys),
    numberSystems: [NUMBER_SYSTEM],
  };
  const router = new FhirRouter({ ...repository, version: '1', onFailure: ignore });
  scene.onClose(() => router.close());
  const call = (method: string, address: string, body?: Json): Promise<{ status: number; body: Json }> =>
    createRouterCaller(router)(method, address, {
      body: typeof body === 'object' ? jsonText(body) : body,
    }).catch((error: unknown) => {
      if (!(error instanceof FhirError)) throw error;
      return { status: error.status, body: operationOutcome(error.issues) };
    });
  const { body: patient } = await call('GET', `Patient/${scene.patient}`);
  const identifier = [{ system: NUMBER_SYSTEM, value: scene.person.number }];
  await call('PUT', `Patient/${scene.patient}`, { ...patient, identifier, gender: scene.person.sex });
  return { router, repository, call };
}

export async function hl7Feed(scene: Scene) {
  const { router, repository } = await scene.once(fhirServer);
  const inbox = new Inbox(join(scene.folder, 'inbox'), scene.client('server').keys, {});
  scene.onClose(() => inbox.close());
  const settings = {
    zone: SITE_ZONE,
    authorities: new Map([['EAST', NUMBER_SYSTEM]]),
    localCodes: LOCAL_CODES,
  };
  const feed = new Hl7Feed({
    router,
    repository,
    inbox,
    settings,
    parkDays: 14,
    networkTerm: ignore,
    onEvent: ignore,
  });
  return async (message: Uint8Array): Promise<Delivery> => {
    const { parked } = inbox.counts();
    const answer = Buffer.from(feed.intake.receive(message) ?? []).toString();
    await feed.fileDue();
    // Staff deal with each held message before the next one comes.
    const held = inbox.held(0, 10);
    inbox.discard(held.map(({ id }) => id));
    const reason = held.find((one) => one.reason !== 'partly-read')?.reason;
    if (reason || !/MSA\|[AC]A/.test(answer)) return `refused: ${reason ?? answer}`;
    return inbox.counts().parked > parked ? 'parked' : 'stored';
  };
}

const local = (base: string, request: RemoteServer['request']): RemoteServer =>
  Object.assign(new RemoteServer({ base, signal: new AbortController().signal }), { request });

/** A system with a Bulk Data export, which lists deletions only if it is asked for changes. */
export async function bulkSource(scene: Scene, base: string) {
  const { call } = await scene.once(fhirServer);
  const state = new PullState(':memory:', base);
  scene.onClose(() => state.close());
  const entries = new Map<string, { resource?: Json; changedMs: number }>();
  let files = new Map<string, Json[]>();

  const source = local(base, async (address) => {
    const { pathname, searchParams } = new URL(address, `${base}/`);
    const name = pathname.split('/').at(-1)!;
    if (files.has(name)) return new Response(files.get(name)!.map(jsonText).join('\n'));
    const listed = [...files.keys()].map((type) => ({ type, url: `${base}/${type}` }));
    if (name === 'job')
      return Response.json({
        transactionTime: new Date().toISOString(),
        requiresAccessToken: false,
        output: listed.filter(({ type }) => type !== 'Bundle'),
        deleted: listed.filter(({ type }) => type === 'Bundle'),
      });
    if (name !== '$export') return new Response(null, { status: 404 });
    const since = searchParams.get('_since');
    const changed = [...entries].filter(
      ([, { changedMs }]) => since === null || changedMs > Date.parse(since),
    );
    const lines = changed.flatMap(
      ([url, { resource }]) =>
        resource ??
        (since
          ? { resourceType: 'Bundle', type: 'transaction', entry: [{ request: { method: 'DELETE', url } }] }
          : []),
    );
    files = Map.groupBy(lines, ({ resourceType }) => resourceType);
    return new Response(null, { status: 202, headers: { 'content-location': `${base}/job` } });
  });
  const destination = local('http://fhir.test/fhir', async (address, request) => {
    const { method = 'GET', body } = { ...request };
    const answer = await call(method, address, await body?.());
    return new Response(answer.body ? JSON.stringify(answer.body) : null, { status: answer.status });
  });
  return {
    /** Deletes the resource if none is given. */
    put: (url: string, resource?: Json) => entries.set(url, { resource, changedMs: Date.now() }),
    /** @returns the report's lines */
    async pull(isFull: boolean): Promise<string[]> {
      await pullExport({ state, source, destination, isFull });
      return [...state.problems()].map((problem) => JSON.stringify(problem));
    },
  };
}

export async function homeGateway(scene: Scene) {
  const { network, patient, now: nowMs } = scene.world;
  const { backend, chainId } = network;
  const place = { backend, directory: join(scene.folder, 'gateway'), passphrase: 'a gateway in the hall' };
  const code = inviteDevice(backend, {
    patient,
    chainId,
    nodeId: network.nodes[0]!.id,
    nodeUrl: 'https://node.test',
    nowMs,
  });
  const answer = await enrolGateway({
    ...place,
    code: encodeEnrolmentCode(code),
    nowMs,
    fetch: network.fetchOf(),
  });
  const device = readDeviceAnswer(backend, { code, answer, nowMs });
  await scene.session('patient').client.care.enrolDevice({
    ...device,
    categories: ['vital-signs'],
    months: ['2027-01', '2027-02', '2027-03'],
  });
  const enrolment = await openGatewayEnrolment(place);
  const clock = { wall: () => Date.now(), monotonic: () => Date.now() - nowMs };
  const gateway = new Gateway({ enrolments: [enrolment], backend, port: 0, clock, fetch: network.fetchOf() });
  const url = `http://127.0.0.1:${await gateway.start()}/v1/readings`;
  scene.onClose(() => gateway.stop());
  const secrets = new SourceSecrets(enrolment.keys.root);
  return async (source: string, reading: object): Promise<Delivery> => {
    const headers = { 'phr-source': source, authorization: `Bearer ${secrets.secretOf(source)}` };
    const response = await fetch(url, {
      method: 'POST',
      headers,
      body: JSON.stringify({ readings: [reading] }),
    });
    const text = await response.text();
    gateway.segment();
    for (let waits = 0; gateway.status().messages + gateway.status().waiting > 0; waits++) {
      if (waits === 12_000) throw new Error('the gateway does not upload');
      await setTimeout(10);
    }
    return response.ok ? 'stored' : `refused: ${text}`;
  };
}
