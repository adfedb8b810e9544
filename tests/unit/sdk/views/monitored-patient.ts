/** A patient with a real gateway, of this release or of 0.5.0, and every view that counts her readings. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { seriesOf, type Resource } from '#client/clinical';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { Gateway } from '#servers/gateway';
import { parseRecordResource, toSeriesRecord, type OpenedRecord, type PhrClient } from '#client/sdk';
import { unpackReleasedPhr } from '../../../support/released-programs.ts';
import { until } from '../../../until.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import { GatewayFixture, linesOf } from '../../servers/gateway/gateway-fixture.ts';
import { exportOf, PROTOCOL } from '../studies/study-world.ts';
import { registerAndApprove } from '../support/clinic.ts';

export const [PULSE, WEIGHT, PRESSURE] = ['8867-4', '29463-7', '85354-9'];
const DIASTOLIC = '8462-4';
const SCOPE = { categories: ['vital-signs'] } as const;

/** The gateway of release 0.5.0, whose files stay until `remove` is called. */
export async function loadReleasedGateway(): Promise<{ Class: typeof Gateway; remove: () => void }> {
  const folder = mkdtempSync(join(tmpdir(), 'phr-released-gateway-'));
  const lib = dirname(unpackReleasedPhr('0.5.0', folder));
  // The gateway shares a file with `phr`, which must not start in this process.
  const main = join(lib, 'main.js');
  writeFileSync(
    main,
    readFileSync(main, 'utf8').replaceAll(/^(?:main\(\);|for \(const signal of .*)$/gm, ''),
  );
  const chunk = readdirSync(lib).find((name) => /^gateway-[\w-]{8}\.js$/.test(name))!;
  const loaded = (await import(pathToFileURL(join(lib, chunk)).href)) as { Gateway: typeof Gateway };
  return { Class: loaded.Gateway, remove: () => rmSync(folder, { recursive: true }) };
}

const sorted = (values: readonly number[]): number[] => values.toSorted((a, b) => a - b);

/** The first value of each reading that these resources count. */
export const valuesIn = (resources: readonly (Resource | undefined)[]): number[] =>
  sorted(
    resources
      .filter((one) => one?.resourceType === 'Observation' && one['status'] !== 'entered-in-error')
      .flatMap((one) => linesOf(one as never).map((line) => Number.parseFloat(line.split(' ')[3]!))),
  );

export class MonitoredPatient implements AsyncDisposable {
  readonly fixture: GatewayFixture;
  readonly patient: Uint8Array;
  /** The doctor's FHIR server, which stays open. */
  readonly fhir: ReturnType<typeof createFhirClient>;
  gateway!: Gateway;
  readonly #router: FhirRouter;
  readonly #now = vi.spyOn(Date, 'now');
  #colleague!: { client: PhrClient; grant: Uint8Array };
  #researcher!: PhrClient;
  #Class: typeof Gateway;
  #url = '';
  #n = 0;

  private constructor(fixture: GatewayFixture, Class: typeof Gateway) {
    const onFailure = (): void => undefined;
    const account = new PersonAccount(fixture.network.client(fixture.alice.keys), onFailure);
    this.fixture = fixture;
    this.patient = fixture.maria.keys.id;
    this.#Class = Class;
    this.#router = new FhirRouter({ version: '1', account, onFailure });
    this.fhir = createFhirClient(this.#router);
    this.#now.mockImplementation(() => fixture.network.timeMs);
  }

  static async open(Class = Gateway): Promise<MonitoredPatient> {
    const self = new MonitoredPatient(await GatewayFixture.open(), Class);
    const { network, maria } = self.fixture;
    const endsAtMs = network.timeMs + 38 * DAY_MS;
    const client = network.client(network.person('bob'), { node: 1 });
    const { grant } = await maria
      .chart()
      .share({ ...SCOPE, delegate: client.keys.id, expiresAtMs: endsAtMs });
    self.#colleague = { client, grant };
    self.#researcher = await registerAndApprove(network, 'researcher', 'researcher');
    const study = { ...SCOPE, protocol: PROTOCOL, title: 'At home', summary: 'We count readings.', endsAtMs };
    await maria.studies.accept(
      (await self.#researcher.studies.invite({ patient: self.patient, study })).request,
    );
    await self.start();
    return self;
  }

  get nowMs(): number {
    return this.fixture.time.wallMs;
  }

  async start(Class = this.#Class): Promise<void> {
    await this.fixture.stopAll();
    this.#Class = Class;
    ({ gateway: this.gateway, url: this.#url } = await this.fixture.gateway({}, Class));
  }

  /** Sends a reading that the gateway acknowledges. A pressure's diastolic is 80 below this value. */
  async post(value: number, { timeMs = this.nowMs, code = PULSE, n = ++this.#n } = {}): Promise<void> {
    const values = code === PRESSURE ? [value, value - 80] : [value];
    const { status } = await this.fixture.post(this.#url, 'home', [{ n, timeMs, code, values }]);
    expect(status).toBe(200);
    this.fixture.pass(MINUTE_MS);
  }

  /** Sends a reading, and waits until it is stored. */
  async measure(...args: Parameters<MonitoredPatient['post']>): Promise<void> {
    await this.post(...args);
    this.gateway.segment();
    await this.settled();
  }

  async settled(): Promise<void> {
    await until(() => expect(this.gateway.status()).toMatchObject({ messages: 0, waiting: 0 }));
  }

  /** Moves to nine o'clock on a later day, and starts the merging of the days before. */
  passNight(nights = 1): void {
    this.fixture.pass(nights * DAY_MS - (this.nowMs % DAY_MS) + 9 * HOUR_MS);
    this.gateway.compact();
  }

  async nextMorning(nights = 1): Promise<void> {
    this.passNight(nights);
    await this.settled();
  }

  /** Copies the gateway's folder. @returns a function that puts the copy back */
  copyFolder(): () => Promise<void> {
    const { directory } = this.fixture;
    const copy = join(mkdtempSync(join(tmpdir(), 'phr-gateway-copy-')), 'folder');
    // The gateway keeps running, so the copy has its objects as they are now.
    cpSync(directory, copy, { recursive: true });
    return async () => {
      await this.fixture.stopAll();
      rmSync(directory, { recursive: true });
      cpSync(copy, directory, { recursive: true });
      rmSync(dirname(copy), { recursive: true });
      await this.start();
      await this.settled();
    };
  }

  /** Every stored record of readings, in any version, oldest first. */
  async records(): Promise<OpenedRecord[]> {
    const { records } = this.fixture.maria;
    const { hits } = await records.search({ ...SCOPE, patient: this.patient, keywords: '*' });
    return (await records.openAll(hits)).toSorted((a, b) => a.hit.height - b.hit.height);
  }

  /** The values of the records that are not replaced, without regard to copies. */
  async stored(): Promise<number[]> {
    return valuesIn((await this.records()).filter(({ hit }) => !hit.amendedBy).map(parseRecordResource));
  }

  /** The oldest record with this value. */
  async recordOf(value: number): Promise<OpenedRecord> {
    return (await this.records()).find((record) => valuesIn([parseRecordResource(record)]).includes(value))!;
  }

  /** Checks the values of the key holders' views, and those that a colleague and a study get. */
  async expectViews(values: readonly number[], shared = values): Promise<void> {
    const { alice, maria } = this.fixture;
    const { client, grant } = this.#colleague;
    const resourcesOf = (entries: readonly { resource?: unknown }[] = []) =>
      entries.map(({ resource }) => resource as Resource);
    const series = seriesOf((await this.records()).map(toSeriesRecord));
    const served = await this.fhir.get(`Observation?patient=${toHex(this.patient)}&_count=1000`);
    const { measurements } = await exportOf(this.#researcher);
    expect({
      plot: sorted(
        series.flatMap(({ sign, readings }) =>
          sign.code === DIASTOLIC ? [] : readings.map(({ value }) => value),
        ),
      ),
      search: valuesIn(resourcesOf((await alice.chart({ patient: this.patient }).search(SCOPE)).entries)),
      export: valuesIn(resourcesOf((await (await maria.chart().export(SCOPE)).bundle()).entry)),
      FHIR: valuesIn(resourcesOf(served.body.entry)),
      share: valuesIn(resourcesOf((await client.chart({ grant }).search(SCOPE)).entries)),
      study: sorted(measurements.flatMap(({ code, value }) => (code === DIASTOLIC ? [] : Number(value)))),
    }).toEqual({
      ...Object.fromEntries(['plot', 'search', 'export', 'FHIR'].map((view) => [view, sorted(values)])),
      share: sorted(shared),
      study: sorted(shared),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#router.close();
    await this.fixture.close();
    this.#now.mockRestore();
  }
}
