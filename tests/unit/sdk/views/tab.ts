/** One person's browser tab or program, whose connection a test can cut, pause or limit to reading. */
import { fromBase64Url, toHex } from '#crypto';
import { decodeTransaction } from '#consensus/ledger';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import type { Chart, OfflineStore, PhrClient } from '#client/sdk';
import {
  COMMON_HANDLERS,
  loadStaffHandlers,
  type CallName,
  type OutputOf,
} from '../../../../dashboard/app/worker/calls.ts';
import { runCall } from '../../../../dashboard/app/worker/rpc/screen-views.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { CAST } from '../../../sim/lifetimes/cast.ts';
import type { World } from '../../../sim/lifetimes/world.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import { fetchUrl, refusalResponse } from '../support/fake-responses.ts';

const HANDLERS = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
/** The transactions that a reading needs. They change nothing that another reader sees. */
const AUDIT_LINE = /^(?:access\.|key\.request)/;

export class Tab implements AsyncDisposable {
  readonly world: World;
  readonly name: string;
  readonly client: PhrClient;
  readonly chart: Chart;
  /** The share through which a colleague reads and writes. */
  readonly grant: Uint8Array | undefined;
  /** The number of transactions that it has sent, without audit lines. */
  writes = 0;
  /** The write that never arrives, because the connection is cut. */
  cutBefore = Infinity;
  /** The write that is committed, but whose answer is lost when the connection is cut. */
  cutAfter = Infinity;
  isCut = false;
  /** Refuses every write, so that this tab repairs nothing for the next reader. */
  isReadOnly = false;
  readonly #disk: Map<string, Uint8Array>;
  #asleep: PromiseWithResolvers<void> | undefined;
  #router: FhirRouter | undefined;

  /** @param reloads an earlier tab of the same browser. Without it, the device is new. */
  constructor(world: World, name: string, reloads?: Tab) {
    const { keys, home } = world.person(name);
    const disk = (this.#disk = reloads ? reloads.#disk : new Map());
    const offlineStore: OfflineStore = {
      list: async (prefix) => new Map([...disk].filter(([key]) => key.startsWith(prefix))),
      put: async (key, box) => void disk.set(key, box),
      delete: async (key) => void disk.delete(key),
    };
    const wire: typeof fetch = (url, init) => this.#send(world.network.fetchOf(home), url, init);
    this.world = world;
    this.name = name;
    this.client = world.network.clientOver(keys, wire, home, { members: 'trust-node', offlineStore });
    this.grant = world.grants.get(name);
    this.chart = this.client.chart(this.grant ? { grant: this.grant } : { patient: world.patient });
  }

  /** Calls the pages' worker about the patient. */
  async call<N extends CallName>(name: N, input: object = {}): Promise<OutputOf<N>> {
    const context = benchWorkerContext(this.client, CAST[this.name]!.role);
    const chart = {
      patient: this.name === 'pat' ? '' : toHex(this.world.patient),
      ...(this.grant && { grant: toHex(this.grant) }),
    };
    return (await runCall(name, HANDLERS.get(name)!, context, { ...chart, ...input })) as OutputOf<N>;
  }

  /** A client of this person's FHIR server. */
  get fhir(): ReturnType<typeof createFhirClient> {
    const onFailure = (): void => undefined;
    const account = (): PersonAccount => new PersonAccount(this.client, onFailure);
    return createFhirClient(
      (this.#router ??= new FhirRouter({ version: '1', account: account(), onFailure })),
    );
  }

  /** Holds back every request until `wake`. */
  sleep(): void {
    this.#asleep ??= Promise.withResolvers();
  }

  wake(): void {
    this.#asleep?.resolve();
    this.#asleep = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isCut = true;
    this.wake();
    await this.client.stop();
    await this.#router?.close();
  }

  async #send(wire: typeof fetch, ...[url, init]: Parameters<typeof fetch>): Promise<Response> {
    await this.#asleep?.promise;
    if (this.isCut) throw new TypeError('fetch failed');
    if (!isWrite(fetchUrl(url), init)) return await wire(url, init);
    if (this.isReadOnly) return refusalResponse(403, 'forbidden');
    const nth = ++this.writes;
    if (nth !== this.cutBefore && nth !== this.cutAfter) return await wire(url, init);
    this.isCut = true;
    if (nth === this.cutAfter) await wire(url, init);
    throw new TypeError('fetch failed');
  }
}

function isWrite(url: string, init: RequestInit | undefined): boolean {
  if (!url.endsWith('/transactions')) return false;
  const { transaction } = JSON.parse(init!.body as string) as { transaction: string };
  return !AUDIT_LINE.test(decodeTransaction(fromBase64Url(transaction)).transaction.kind);
}
