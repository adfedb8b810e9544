import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toHex } from '#crypto';
import { encodeEnrolmentCode, inviteDevice, readDeviceAnswer, type PhrClient } from '#client/sdk';
import {
  enrolGateway,
  Gateway,
  openGatewayEnrolment,
  SourceSecrets,
  type EnrolmentEvent,
  type GatewayEnrolment,
  type GatewayInit,
} from '#servers/gateway';
import { decodeSamples, type encodeSamples } from '#client/clinical';
import { openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';
import { fetchUrl } from '../../sdk/support/fake-responses.ts';
import type { FakeNetwork } from '../../sdk/support/fake-network.ts';

export const GATEWAY_FIXTURE_PASSPHRASE = 'a gateway in the hall';
export const GATEWAY_NOW_MS = Date.UTC(2026, 10, 22, 9);
export const GATEWAY_MONTHS = ['2026-10', '2026-11', '2026-12'];

/** Maria, her doctor, and a gateway that she has enrolled. The clock is frozen until a test advances it. */
export class GatewayFixture {
  readonly network: FakeNetwork;
  readonly maria: PhrClient;
  readonly alice: PhrClient;
  readonly directory: string;
  readonly enrolment: GatewayEnrolment;
  /** Patients other than Maria, by enrolment name. */
  readonly others = new Map<
    string,
    { client: PhrClient; enrolment: GatewayEnrolment; secrets: SourceSecrets }
  >();
  readonly secrets: SourceSecrets;
  readonly time = { wallMs: GATEWAY_NOW_MS, monotonicMs: 0 };
  /** Intercepts the gateway's requests. */
  wire: (path: string, send: () => Promise<Response>) => Promise<Response> = (_path, send) => send();
  #gateways: Gateway[] = [];

  private constructor(
    clinic: Awaited<ReturnType<typeof openClinic>>,
    directory: string,
    enrolment: GatewayEnrolment,
  ) {
    this.network = clinic.network;
    this.maria = clinic.maria;
    this.alice = clinic.alice;
    this.directory = directory;
    this.enrolment = enrolment;
    this.secrets = new SourceSecrets(enrolment.keys.root);
  }

  static async open(months: readonly string[] = GATEWAY_MONTHS): Promise<GatewayFixture> {
    const clinic = await openClinic();
    const { network, maria } = clinic;
    network.timeMs = GATEWAY_NOW_MS;
    const directory = mkdtempSync(join(tmpdir(), 'phr-gateway-'));
    const enrolment = await enrol(network, { client: maria, directory, months });
    return new GatewayFixture(clinic, directory, enrolment);
  }

  /** Enrols another patient at the same gateway. */
  async enrol(name: string, person = name): Promise<void> {
    const client = await registerAndApprove(this.network, person, 'patient');
    const enrolment = await enrol(this.network, {
      client,
      directory: this.directory,
      months: GATEWAY_MONTHS,
      name,
    });
    this.others.set(name, { client, enrolment, secrets: new SourceSecrets(enrolment.keys.root) });
  }

  /** The enrolment events that the gateways report. */
  readonly events: EnrolmentEvent[] = [];

  /** @param Class the gateway of an earlier release, instead of this one's */
  async gateway(
    init: Partial<GatewayInit> = {},
    Class = Gateway,
  ): Promise<{ gateway: Gateway; url: string }> {
    const send = this.network.fetchOf();
    const { backend } = this.network;
    const gateway = new Class({
      enrolments: [this.enrolment, ...[...this.others.values()].map(({ enrolment }) => enrolment)],
      open: (name) =>
        openGatewayEnrolment({
          backend,
          directory: this.directory,
          passphrase: GATEWAY_FIXTURE_PASSPHRASE,
          name,
        }),
      onEnrolment: (event) => this.events.push(event),
      backend,
      port: 0,
      // Segments are created only when a test asks for them.
      segmentMs: Number.MAX_SAFE_INTEGER,
      quietMs: Number.MAX_SAFE_INTEGER,
      graceMs: 60_000,
      ...init,
      clock: { wall: () => this.time.wallMs, monotonic: () => this.time.monotonicMs },
      fetch: (input, options) => this.wire(new URL(fetchUrl(input)).pathname, () => send(input, options)),
    });
    const url = `http://127.0.0.1:${await gateway.start()}`;
    this.#gateways.push(gateway);
    return { gateway, url };
  }

  /** Advances every clock. */
  pass(ms: number): void {
    this.time.wallMs += ms;
    this.time.monotonicMs += ms;
    this.network.timeMs += ms;
  }

  async stop(gateway: Gateway): Promise<void> {
    this.#gateways = this.#gateways.filter((one) => one !== gateway);
    await gateway.stop();
  }

  async stopAll(): Promise<void> {
    for (const gateway of this.#gateways.splice(0)) await gateway.stop();
  }

  async close(): Promise<void> {
    await this.stopAll();
    rmSync(this.directory, { recursive: true, force: true });
  }

  async post(url: string, source: string, readings: unknown, secret = this.secrets.secretOf(source)) {
    const response = await fetch(`${url}/v1/readings`, {
      method: 'POST',
      headers: { 'phr-source': source, authorization: `Bearer ${secret}` },
      body: typeof readings === 'string' ? readings : JSON.stringify({ readings }),
    });
    return { status: response.status, body: (await response.json()) as IntakeTestResponse };
  }
}

/** Runs the three enrolment steps between a patient's client and a gateway. */
async function enrol(
  network: FakeNetwork,
  init: { client: PhrClient; directory: string; months: readonly string[]; name?: string },
): Promise<GatewayEnrolment> {
  const { client, directory, months } = init;
  const { backend } = network;
  const code = inviteDevice(backend, {
    patient: client.keys.id,
    chainId: client.chainId,
    nodeId: network.nodes[0]!.id,
    nodeUrl: 'https://node.test',
    nowMs: GATEWAY_NOW_MS,
  });
  const place = {
    backend,
    directory,
    passphrase: GATEWAY_FIXTURE_PASSPHRASE,
    ...(init.name === undefined ? {} : { name: init.name }),
  };
  const answer = await enrolGateway({
    ...place,
    code: encodeEnrolmentCode(code),
    nowMs: GATEWAY_NOW_MS,
    fetch: network.fetchOf(),
  });
  const device = readDeviceAnswer(backend, { code, answer, nowMs: GATEWAY_NOW_MS });
  await client.care.enrolDevice({ ...device, categories: ['vital-signs'], months });
  return await openGatewayEnrolment(place);
}

export interface IntakeTestResponse {
  accepted?: number;
  flagged?: number;
  next?: number;
  error?: { code: string; facts?: Record<string, string | number> };
}

/** One heart rate reading per second. */
export const pulseReadings = (count: number, firstN = 1, startMs = GATEWAY_NOW_MS - 60_000) =>
  Array.from({ length: count }, (_, i) => ({
    n: firstN + i,
    timeMs: startMs + i * 1000,
    code: '8867-4',
    value: 60 + ((firstN + i) % 30),
  }));

interface Measured {
  valueSampledData?: ReturnType<typeof encodeSamples>;
  valueQuantity?: { value: number };
}

interface Authored extends Measured {
  id: string;
  meta: { tag: { code: string }[] };
  status: string;
  code: { coding: { code: string }[] };
  effectivePeriod?: { start: string; end: string };
  effectiveDateTime?: string;
  device: { identifier: { value: string } };
  extension?: { valueString: string }[];
  derivedFrom?: { identifier: { value: string } }[];
  component?: Measured[];
}

export interface ReadBack {
  /** `source code time values [flags]` of every reading, in order. */
  readonly readings: string[];
  readonly objects: readonly { id: string; tags: string[]; amended: boolean; resource: Authored }[];
}

/** Opens everything as a reader would, showing a daily record instead of the segments that it covers. */
export async function readBack(
  client: PhrClient,
  patient: Uint8Array,
  keywords = '*',
  months: readonly string[] = GATEWAY_MONTHS,
): Promise<ReadBack> {
  const selection = { patient, categories: ['vital-signs'], months, keywords };
  const { hits } = await client.records.search(selection);
  const opened = await client.records.openAll(hits);
  const objects = opened.map(({ hit, resource }) => {
    const parsed = JSON.parse(new TextDecoder().decode(resource)) as Authored;
    const tags = parsed.meta.tag.map(({ code }) => code);
    return { id: toHex(hit.recordId), tags, amended: hit.amendedBy !== null, resource: parsed };
  });
  const newest = objects.filter(({ amended }) => !amended);
  const covered = new Set(
    newest.flatMap(({ resource }) => (resource.derivedFrom ?? []).map(({ identifier }) => identifier.value)),
  );
  const shown = newest.filter(({ id }) => !covered.has(id));
  return { readings: shown.flatMap(({ resource }) => linesOf(resource)).toSorted(), objects };
}

/** `source code time values [flags]` of every reading of a gateway's Observation. */
export function linesOf(resource: Authored): string[] {
  const startMs = Date.parse(resource.effectiveDateTime ?? resource.effectivePeriod!.start);
  const columns = (resource.component ?? [resource]).map(({ valueQuantity, valueSampledData }) =>
    valueQuantity ? [{ timeMs: startMs, ...valueQuantity }] : decodeSamples(startMs, valueSampledData),
  );
  const flags = resource.meta.tag
    .map(({ code }) => code)
    .filter((code) => !['segment', 'day'].includes(code));
  return columns[0]!.map(({ timeMs }, i) => {
    const values = columns.map((column) => column[i]!.value).join('/');
    const code = resource.code.coding[0]!.code;
    return [resource.device.identifier.value, code, timeMs, values, ...flags].join(' ');
  });
}

export const expectedPulseLines = (source: string, readings: ReturnType<typeof pulseReadings>): string[] =>
  readings.map(({ code, timeMs, value }) => [source, code, timeMs, value].join(' ')).toSorted();
