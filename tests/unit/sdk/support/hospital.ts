/** A hospital's ways into one patient's chart: its FHIR server, its HL7 feed and a pull. Nothing uses a socket. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toHex } from '#crypto';
import type { Resource } from '#client/clinical';
import { FhirError, FhirRouter, pullExport, PullState, RemoteServer, TeamAccount } from '#servers/fhir';
import { Hl7Feed, Inbox } from '#servers/hl7';
import type { PhrClient } from '#client/sdk';
import { operationOutcome } from '../../../../servers/fhir/fhir-error.ts';
import { ndjson } from '../../servers/fhir/exchange/mock-source.ts';
import { createRouterCaller } from '../../servers/fhir/router-fixture.ts';
import { createFhirClient, mrn, type SentResource } from '../../servers/fhir/ward.ts';

const SOURCE = 'https://source.example/fhir';
let messages = 0;

export const hl7Time = (date: string): string => date.replaceAll(/\D/g, '').slice(0, 14);

/** A server that answers in this process. */
class LocalServer extends RemoteServer {
  override request: RemoteServer['request'];

  constructor(base: string, request: RemoteServer['request']) {
    super({ base, signal: new AbortController().signal });
    this.request = request;
  }
}

/** @param client a member of a team that cares for the patient */
export async function openHospital(client: PhrClient, patient: Uint8Array, number = '77') {
  const hers = mrn(number);
  const onFailure = (): void => undefined;
  const account = new TeamAccount(client, { file: ':memory:', onFailure });
  const repository = { account, numberSystems: [hers.system] };
  const router = new FhirRouter({ ...repository, version: '1', onFailure });
  const fhir = createFhirClient(router);
  const subject = { reference: `Patient/${toHex(patient)}` };
  const stored = (await fhir.get(subject.reference)).body as unknown as SentResource;
  const person = { ...stored, identifier: [hers] };
  if (!JSON.stringify(stored).includes(hers.system))
    await fhir.put({ ...stored, identifier: [stored['identifier'] ?? [], hers].flat() });
  const folder = mkdtempSync(join(tmpdir(), 'phr-inbox-'));
  const inbox = new Inbox(folder, client.keys, {});
  const settings = { zone: 0, authorities: new Map([['EAST', hers.system]]) };
  const feed = new Hl7Feed({
    router,
    repository,
    inbox,
    settings,
    parkDays: 14,
    networkTerm() {},
    onEvent() {},
  });
  const state = new PullState(':memory:', 'test');
  const destination = new LocalServer('http://fhir.test/fhir', async (address, request) => {
    const { method = 'GET', body } = { ...request };
    try {
      const answer = await createRouterCaller(router)(method, address, { body: await body?.() });
      return new Response(answer.body ? JSON.stringify(answer.body) : null, { status: answer.status });
    } catch (error) {
      if (!(error instanceof FhirError)) throw error;
      return Response.json(operationOutcome(error.issues), { status: error.status });
    }
  });
  return {
    ...fhir,
    router,
    subject,

    /** Files a message that was sent at `date`. @throws if it is held */
    async send(type: string, date: string, ...segments: string[]): Promise<void> {
      const header = `MSH|^~\\&|LAB|EAST|||${hl7Time(date)}||${type}|M${(messages += 1)}|P|2.5.1`;
      const pid = segments[0]?.startsWith('PID|')
        ? []
        : [`PID|1||${number}^^^EAST^MR||Example^pat||19610412`];
      feed.intake.receive(Buffer.from([header, ...pid, ...segments].join('\r')));
      while ((await feed.fileDue()) > 0 && inbox.held(0, 1).length === 0);
      const [held] = inbox.held(0, 1);
      if (held) throw new Error(`the message is held: ${held.reason}`);
    },

    /** Pulls an export of the patient with these resources and deletions. */
    async pull(
      resources: readonly Resource[],
      deleted: readonly string[] = [],
      { isFull = false, about = person } = {},
    ) {
      const deletions = deleted.map((url) => ({
        resourceType: 'Bundle',
        entry: [{ request: { method: 'DELETE', url } }],
      }));
      const lines = [{ ...about, id: 'p' }, ...resources, ...deletions];
      const files = Map.groupBy(lines, ({ resourceType }) => resourceType);
      const listed = [...files.keys()].map((type) => ({ type, url: `${SOURCE}/${type}` }));
      const source = new LocalServer(SOURCE, async (address) => {
        // Only an export of changes lists deletions.
        const job = `${SOURCE}/${address.includes('_since') ? 'changes' : 'all'}`;
        if (address.includes('$export'))
          return new Response(null, { status: 202, headers: { 'content-location': job } });
        const file = files.get(address.split('/').at(-1)!);
        if (file) return new Response(ndjson(file).replaceAll(subject.reference, 'Patient/p'));
        return Response.json({
          transactionTime: new Date().toISOString(),
          requiresAccessToken: false,
          output: listed.filter(({ type }) => type !== 'Bundle'),
          deleted: listed.filter(({ type }) => type === 'Bundle' && address.endsWith('changes')),
        });
      });
      return {
        ...(await pullExport({ state, source, destination, isFull })),
        problems: [...state.problems()],
      };
    },

    async [Symbol.asyncDispose](): Promise<void> {
      await router.close();
      inbox.close();
      state.close();
      rmSync(folder, { recursive: true });
    },
  };
}

export type Hospital = Awaited<ReturnType<typeof openHospital>>;
