import { ClientError, createClient, TRUST_NODE, type PhrClient } from '#client/sdk';
import { toHex, type PersonKeys } from '#crypto';
import { systemClock } from '#node/runtime/clock.ts';
import { seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import type { Cluster } from './cluster.ts';
import { backend, KEY_SEED, type Member } from './member.ts';
import { loop, Process } from './platform/event-loop.ts';

export const PATIENTLY = { patienceMs: 60_000 };

/** A person at one device, which never fails and has the true time. */
export class Person {
  readonly name: string;
  readonly home: Member;
  readonly keys: PersonKeys;
  readonly device: Process;
  readonly #cluster: Cluster;
  readonly #clients = new Map<string, PhrClient>();

  constructor(cluster: Cluster, name: string, home: Member) {
    const address = `127.0.1.${loop.random.between(1, 250)}`;
    const host = { name: address, address, isOn: true, clockOffsetMs: 0, syncMs: 0, stepMs: 0 };
    this.name = name;
    this.home = home;
    this.device = new Process(host, `device ${loop.random.uint32()} ${loop.random.uint32()}`);
    this.keys = this.device.run(() => seededPersonKeys(backend, KEY_SEED, name));
    this.#cluster = cluster;
  }

  static administratorsOf(cluster: Cluster, member: Member): Person[] {
    return member.machine.plan.administrators.map((name) => new Person(cluster, name, member));
  }

  onNewDevice(): Person {
    return new Person(this.#cluster, this.name, this.home);
  }

  /** Does something on the device, with a client of this member's node. */
  at<T>(member: Member, act: (client: PhrClient) => Promise<T>): Promise<T> {
    const key = `${member.name} ${this.#cluster.restarts}`;
    return this.device.perform(async () => {
      if (!this.#clients.has(key)) this.#clients.set(key, this.#connect(member));
      try {
        return await act(this.#clients.get(key)!);
      } catch (error) {
        if (error instanceof ClientError && error.code === 'network-restarted') this.#clients.delete(key);
        throw error;
      }
    });
  }

  async register(role: 'patient' | 'doctor'): Promise<void> {
    const { home, keys } = this;
    await this.at(home, ({ people }) => people.register({ role, home: home.id }, PATIENTLY));
    for (const administrator of Person.administratorsOf(this.#cluster, home)) {
      const { remaining } = await administrator.at(home, ({ people }) => people.approve(keys.id, PATIENTLY));
      if (remaining === 0) return;
    }
  }

  #connect(member: Member): PhrClient {
    return createClient({
      baseUrl: member.machine.plan.apiUrl,
      genesis: this.#cluster.genesis,
      nodeId: toHex(member.id),
      members: TRUST_NODE,
      keys: this.keys,
      backend,
      clock: systemClock,
    });
  }
}
