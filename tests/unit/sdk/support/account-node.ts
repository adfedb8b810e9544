import { decode, fromHex, sha256, toHex, utf8, type PersonKeys } from '#crypto';
import { deriveHardeningKeys } from '#crypto/hardening';
import { readPerson } from '#consensus/ledger';
import { API_PREFIX, connect, type PhrClient, type Unlock } from '#client/sdk';
import {
  PassphraseHardener,
  signHostStatement,
  type HardeningAnswer,
  type LedgerAccount,
} from '#node/services';
import type { DashboardOptions } from '#dashboard';
import { FakeServices } from '../../dashboard/fake-services.ts';
import { startTestDashboard, type TestDashboard } from '../../dashboard/harness.ts';
import { selectAllRecords } from './clinic.ts';
import type { FakeNetwork } from './fake-network.ts';
import { fetchUrl, refusalResponse } from './fake-responses.ts';

const ACCOUNT_ROUTES = /^\/(?:session|wraps|unlock|mail|status$)/;
const UNLIMITED = { perSecond: 1_000_000, burst: 1_000_000 };

export const passkey = (secret: string) => ({ kind: 'passkey', prf: sha256(utf8(secret)) }) as const;

export const recoveryCodeUnlock = (code: string) => ({ kind: 'recovery-code', code }) as const;

export async function countReadable(client: PhrClient, patient = client.keys.id): Promise<number> {
  const { hits } = await client.records.search({ ...selectAllRecords(patient), keywords: '*' });
  return (await client.records.openAll(hits)).length;
}

/** The first node of a `FakeNetwork` with the real server's sessions and credentials, which follow the ledger's keys. */
export class FakeAccountNode {
  /** Sees each request before it is sent and after it is answered; throwing here cuts the connection. */
  intercept: (path: string, moment: 'before' | 'after') => void | Promise<void> = () => undefined;
  readonly served: TestDashboard;
  readonly #network: FakeNetwork;
  readonly #people = new Map<string, Uint8Array>();
  readonly #send = globalThis.fetch;

  private constructor(network: FakeNetwork, served: TestDashboard) {
    this.#network = network;
    this.served = served;
  }

  static async open(network: FakeNetwork, options: Partial<DashboardOptions> = {}): Promise<FakeAccountNode> {
    const { backend, chainId, nodes } = network;
    const [nodeId, keys] = [nodes[0]!.id, nodes[1]!];
    const hardeningKeys = deriveHardeningKeys(new Uint8Array(32).fill(2));
    const hardener = new PassphraseHardener({
      backend,
      chainId,
      keys,
      hardeningKeys,
      clock: { now: () => network.timeMs },
    });
    const services = Object.assign(new FakeServices(), {
      nodeId,
      chainId,
      signHost: (host: string) => signHostStatement({ backend, chainId, keys: nodes[0]! }, host),
      hardenings: ({ blinded }: { blinded: Uint8Array }) => {
        const answer = decode(hardener.answer(nodeId, blinded), 512) as Omit<HardeningAnswer, 'node'>;
        return Promise.resolve([{ ...answer, node: keys.id }]);
      },
    });
    services.current = { ...services.current, node: toHex(services.nodeId) };
    services.account = (id): LedgerAccount | undefined => {
      const person = readPerson((key) => network.state.get(key), id);
      if (person === undefined) return undefined;
      const { role, status: state, home } = person;
      return { id, kind: 'person', role, state, home, signPublicKey: person.keys.sign };
    };
    const limits = { signInRate: UNLIMITED, addressRate: UNLIMITED, accountRate: UNLIMITED };
    return new FakeAccountNode(network, await startTestDashboard({ services, limits, options }));
  }

  connect(way: Unlock | PersonKeys): Promise<PhrClient> {
    const { backend, genesisBytes: genesis } = this.#network;
    const node = { node: this.served.origin, backend, genesis, fetch: this.fetch, members: 'trust-node' };
    return connect('kind' in way ? { ...node, unlock: way } : { ...node, keys: way });
  }

  /** Whether this credential unlocks the account and gets a session. */
  async opens(way: Unlock): Promise<boolean> {
    try {
      await (await this.connect(way)).signIn();
      return true;
    } catch (error) {
      const { code, api } = error as { code?: string; api?: { code: string } };
      if (code === 'open-failed' || api?.code === 'unauthorized') return false;
      throw error;
    }
  }

  readonly fetch: typeof fetch = async (input, init = {}) => {
    const path = new URL(fetchUrl(input)).pathname.slice(API_PREFIX.length);
    await this.intercept(path, 'before');
    const response = await this.#route(path, input, init);
    await this.intercept(path, 'after');
    return response;
  };

  async #route(path: string, input: Parameters<typeof fetch>[0], init: RequestInit): Promise<Response> {
    if (ACCOUNT_ROUTES.test(path)) {
      const response = await this.#send(input, init);
      if (path === '/session' && init.method === 'POST' && response.ok) {
        const { token } = (await response.clone().json()) as { token: string };
        this.#people.set(token, fromHex((JSON.parse(init.body as string) as { person: string }).person));
      }
      return response;
    }
    const token = new Headers(init.headers).get('authorization')?.slice('Bearer '.length);
    const person = this.#people.get(token ?? '');
    if (person === undefined) return await this.#network.fetchOf(0)(input, init);
    const { status } = await this.served.ask({ path: `${API_PREFIX}/sessions`, token });
    if (status !== 200) return refusalResponse(401, 'unauthorized');
    const headers = { authorization: `Bearer ${this.#network.tokenOf(person)}` };
    return await this.#network.fetchOf(0)(input, { ...init, headers });
  }
}
