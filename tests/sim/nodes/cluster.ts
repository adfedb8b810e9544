/** The members of one simulated network, and what is known about them. */
import fs from 'node:fs';
import { faultBound } from '#consensus';
import { RULES_KNOWN } from '#consensus/ledger';
import { toHex } from '#crypto';
import type { ConfigInput } from '#node/config';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { devnetGenesis, genesisFile, writeNode } from '../../../scripts/devnet/prepare.ts';
import { Chain } from './chain.ts';
import { History } from './history.ts';
import { Machine } from './machine.ts';
import { KEY_SEED, Member } from './member.ts';
import { bypassingDisks } from './platform/disk.ts';
import { loop, sleep } from './platform/event-loop.ts';
import { network } from './platform/sockets.ts';
import type { Schedule } from './schedule.ts';
import type { Trace } from './trace.ts';

export const planOf = (nodes: number) => planDevnet({ seed: KEY_SEED, nodes, basePort: 24_000 });
const geneses = new Map<string, Uint8Array>();

/** A network that is to vote on the rules starts with the version before the newest. */
export async function genesisFor({ founders, faults }: Schedule): Promise<Uint8Array> {
  const version = RULES_KNOWN - (faults.some(({ kind }) => kind === 'rules') ? 1 : 0);
  const key = `${founders} ${version}`;
  if (!geneses.has(key)) geneses.set(key, await devnetGenesis(planOf(founders), version));
  return geneses.get(key)!;
}

export class Cluster {
  readonly schedule: Schedule;
  readonly genesis: Uint8Array;
  readonly trace: Trace;
  readonly chain: Chain;
  readonly history: History;
  /** Every institution that has ever been a member, by its number in the schedule. */
  readonly institutions: Member[] = [];
  members: Member[] = [];
  /** The number of faults that are in progress. */
  activeFaults = 0;
  /** The number of restarts by agreement. Clients are replaced after each. */
  restarts = 0;
  /** Whether more disks were lost than the network can spare. */
  hadDisaster = false;
  /** The member whose clock is wrong. */
  withWrongClock: Member | undefined;

  constructor(schedule: Schedule, genesis: Uint8Array, trace: Trace) {
    this.schedule = schedule;
    this.genesis = genesis;
    this.trace = trace;
    this.chain = new Chain(trace);
    this.history = new History(trace);
    this.chain.equivocated = (id) => {
      const member = this.institutions.find((one) => toHex(one.id) === id);
      if (member?.mayForgetVotes) trace.count('exceptions', 'second vote after a forgotten one');
      else trace.fail('votes-once', `${member?.name} signed two votes`);
    };
    for (let i = 0; i < schedule.founders; i += 1) this.members.push(this.install());
  }

  /** The number of faulty members that the network tolerates. */
  get spare(): number {
    return faultBound(this.members.length);
  }

  /** Sets up the next institution's machine. One that joins later needs `peers`. */
  install(peers?: ConfigInput['peers']): Member {
    const number = this.institutions.length + 1;
    const plan = planOf(number).nodes.at(-1)!;
    const machine = new Machine(plan, number, this.trace);
    bypassingDisks(() => {
      writeNode(machine.disk.folder, KEY_SEED, plan, peers);
      fs.writeFileSync(genesisFile(machine.disk.folder), this.genesis);
    });
    network.hostsByPort.set(plan.peerPort, machine).set(plan.apiPort, machine);
    const member = new Member(machine, this.chain, this.trace);
    member.mayBlameClock = this.institutions.some((one) => one.mayBlameClock);
    this.institutions.push(member);
    return member;
  }

  describe(): string {
    return this.members.map((member) => member.describe()).join('; ');
  }

  /** Tells the members' models, for ever, when credentials have had time to reach the other members. */
  async followReplication(): Promise<never> {
    for (let calmSinceMs = Number.NEGATIVE_INFINITY; ; await sleep(1_000)) {
      const isHealthy = (member: Member): boolean => {
        const status = member.status(2_000);
        return status?.condition === 'working' && status.reachable === this.members.length;
      };
      if (this.activeFaults > 0 || !this.members.every(isHealthy)) calmSinceMs = loop.nowMs;
      else for (const { localData } of this.members) localData.replicate(calmSinceMs);
    }
  }
}

/** Looks for a problem until there is none or the time is up, and returns the last one. */
export async function lastingProblem<T>(
  limitMs: number,
  find: () => T | undefined | Promise<T | undefined>,
  intervalMs = 1_000,
): Promise<T | undefined> {
  for (const endMs = loop.nowMs + limitMs; ; await sleep(intervalMs)) {
    const problem = await find();
    if (problem === undefined || loop.nowMs >= endMs) return problem;
  }
}

export async function waitUntil(condition: () => boolean): Promise<void> {
  while (!condition()) await sleep(500);
}
