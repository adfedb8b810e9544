/** Members with the real policies, stand-in and feed, joined by function calls instead of sockets. */
import { toHex } from '#crypto';
import { StorageError } from '#storage';
import { NetworkError } from '../../../../node/network/network-error.ts';
import { StaffPolicies } from '../../../../node/network/staff-policies.ts';
import { StaffRelay } from '../../../../node/network/staff-relay.ts';
import { StandInFeed } from '../../../../node/network/stand-in-feed.ts';
import { isAway, StandIn } from '../../../../node/network/stand-in.ts';
import { ManualClock, recordingLogger } from '../../dashboard/harness.ts';

const NAMES = ['north', 'east', 'south', 'west'];

interface Settings {
  standIn?: string;
  standsInFor?: string[];
  secondFactor?: boolean;
  logSignIns?: boolean;
}
type Handler = (from: Uint8Array, bytes: Uint8Array) => Promise<Uint8Array>;

export class StandInMembers {
  readonly clock = new ManualClock();
  readonly away = new Set<string>();
  readonly fullDisks = new Set<string>();
  /** The size of every request so far. */
  readonly sent: number[] = [];
  list: { id: Uint8Array; name: string; index: number }[];
  readonly #disks = new Map(
    NAMES.map((name) => [name, new Map<string, [key: Uint8Array, value: Uint8Array]>()]),
  );
  readonly #handlers = new Map<string, Handler>();

  constructor(ids: readonly Uint8Array[]) {
    this.list = ids.map((id, index) => ({ id, name: NAMES[index]!, index }));
  }

  idOf = (name: string): Uint8Array => this.list.find((member) => member.name === name)!.id;

  rowsOf = (name: string, namespace: string): number =>
    [...this.#disks.get(name)!.keys()].filter((key) => key.startsWith(namespace)).length;

  statusAt(at: string) {
    const validators = this.list.map(({ id, name }) => ({
      id: toHex(id),
      name,
      self: name === at,
      connected: name === at || !(this.away.has(name) || this.away.has(at)),
      height: 128,
    }));
    return { height: 128, validators, reachable: validators.filter(({ connected }) => connected).length };
  }

  async request(from: string, to: Uint8Array, protocol: string, bytes: Uint8Array): Promise<Uint8Array> {
    const { name } = this.list.find(({ id }) => toHex(id) === toHex(to))!;
    if (this.away.has(name) || this.away.has(from)) throw new NetworkError('not-connected');
    const handler = this.#handlers.get(`${name} ${protocol}`);
    if (handler === undefined) throw new NetworkError('refused');
    this.sent.push(bytes.length);
    return await handler(this.idOf(from), bytes);
  }

  /** Starts or restarts a member, on the disk that it had. One that was never started is like release 0.8.0. */
  start(
    name: string,
    { standIn, standsInFor = [], secondFactor = false, logSignIns = false }: Settings = {},
  ) {
    const logger = recordingLogger();
    const member = {
      self: this.idOf(name),
      members: () => this.list,
      network: {
        handle: (protocol: string, handler: Handler) =>
          void this.#handlers.set(`${name} ${protocol}`, handler),
        request: (to: Uint8Array, protocol: string, bytes: Uint8Array) =>
          this.request(name, to, protocol, bytes),
        onPeer: () => () => undefined,
      },
      rows: this.#rowsOf(name),
      clock: this.clock,
      logger,
    };
    const policies = new StaffPolicies({ ...member, own: { secondFactor, ...(standIn && { standIn }) } });
    const relay = new StaffRelay({ ...member, policies, isAway: (id) => isAway(this.statusAt(name), id) });
    return {
      logger,
      staffPolicies: policies,
      staffRelay: relay,
      standIn: new StandIn({ ...member, policies, consents: standsInFor, status: () => this.statusAt(name) }),
      standInFeed: new StandInFeed({ ...member, policies, relay, name: standIn, logSignIns }),
    };
  }

  #rowsOf(name: string) {
    const disk = this.#disks.get(name)!;
    const write = (rows: Iterable<readonly [string, Uint8Array, Uint8Array | null]>): void => {
      if (this.fullDisks.has(name)) throw new StorageError('disk-full');
      for (const [namespace, key, value] of rows)
        if (value === null) disk.delete(`${namespace}/${toHex(key)}`);
        else disk.set(`${namespace}/${toHex(key)}`, [key, value]);
    };
    return {
      write,
      put: (namespace: string, key: Uint8Array, value: Uint8Array) => write([[namespace, key, value]]),
      get: (namespace: string, key: Uint8Array) => disk.get(`${namespace}/${toHex(key)}`)?.[1],
      range: (namespace: string, prefix: Uint8Array, limit: number) => {
        const start = `${namespace}/${toHex(prefix)}`;
        const keys = [...disk.keys()].filter((key) => key.startsWith(start));
        return (limit < 0 ? keys : keys.slice(0, limit)).map((key) => disk.get(key)!);
      },
    };
  }
}
