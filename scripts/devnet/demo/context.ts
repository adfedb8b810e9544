import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { monthAt } from '#client/clinical';
import { chainIdOf, decodeGenesis, type Genesis } from '#consensus/ledger';
import { toHex } from '#crypto';
import { Actor, ActorCommandError, ActorProcess } from '../actor/actor-process.ts';
import type { UploadedDigest } from '../actor/handlers.ts';
import type { ActorFailure } from '../actor/protocol.ts';
import type { SessionInit } from '../actor/session.ts';
import { generateCanaries, type Canaries } from '../canary/needles.ts';
import type { DevnetPlan } from '../plan.ts';
import { genesisFile } from '../prepare.ts';
import { seededPassphrase, seededPersonRoot } from '../seeded-keys.ts';
import { assertThat, DemoAssertionError } from './step.ts';

/** Results of earlier steps that later ones use. */
export interface DemoResults {
  /** The records that Ove, his monitor and Alice uploaded. */
  oves: UploadedDigest[];
  toms: UploadedDigest[];
  /** The heart rates that his monitor sent. */
  heartRates: (UploadedDigest & { value: number })[];
  /** The record whose note contains a canary word. */
  note?: UploadedDigest;
  /** A heart rate from two years ago, which is older than the study asks for. */
  oldReading?: UploadedDigest;
  /** Alice's share with Bob. */
  grant?: string;
  /** Ove's share with the study. */
  studyGrant?: string;
  /** Committed access requests of Bob and Rita, by transaction. */
  accesses: string[];
  /** Records that Bob opened. */
  opened: string[];
  /** Next month's reading, which can be opened only through an extension of the grant. */
  newReading?: string;
}

/** The state that the steps share: a running network, its people, and the results so far. */
export class DemoContext {
  readonly dataDir: string;
  readonly plan: DevnetPlan;
  readonly genesis: Genesis;
  readonly chainId: string;
  readonly canaries: Canaries = generateCanaries('kq');
  readonly results: DemoResults = { oves: [], toms: [], heartRates: [], accesses: [], opened: [] };
  /** The time from which the records are dated. */
  readonly begunMs = Date.now();
  readonly month = monthAt(this.begunMs);
  /** When the next calendar month begins. */
  readonly nextMonthMs = new Date(this.month).setUTCMonth(new Date(this.begunMs).getUTCMonth() + 1);
  readonly signal: AbortSignal;
  readonly #actors = new Map<string, Actor>();
  readonly #processes: ActorProcess[] = [];

  constructor(init: { dataDir: string; plan: DevnetPlan; signal: AbortSignal }) {
    this.dataDir = init.dataDir;
    this.plan = init.plan;
    this.signal = init.signal;
    this.genesis = decodeGenesis(new Uint8Array(readFileSync(genesisFile(init.dataDir))));
    this.chainId = toHex(chainIdOf(this.genesis));
  }

  /** The directory for the demo's own files: people's vaults, logs and exports. It holds no node data. */
  get peopleDir(): string {
    const directory = join(this.dataDir, 'people');
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    return directory;
  }

  get nodeNames(): string[] {
    return this.plan.nodes.map((node) => node.name);
  }

  nodeId(name: string): string {
    const institution = this.genesis.institutions.find((candidate) => candidate.name === name);
    assertThat(institution !== undefined, `an institution ${name} in the genesis`, 'none');
    return toHex(institution.id);
  }

  /** Starts a process, and signs these people in to it. */
  async begin(name: string, people: readonly { name: string; home: string }[]): Promise<void> {
    const process = ActorProcess.start(this.dataDir, name, join(this.peopleDir, `${name}.log`));
    // Register the process first, so that `endActors` also stops one that fails to start.
    this.#processes.push(process);
    for (const person of people) {
      const actor = new Actor(person.name, process);
      actor.person = await actor.call('begin', this.#sessionOf(person.name, person.home));
      this.#actors.set(person.name, actor);
    }
  }

  #sessionOf(name: string, home: string): SessionInit {
    const isAdministrator = this.plan.nodes.some((node) => node.administrators.includes(name));
    // Every passphrase contains the canary, because none may ever leave its owner's process.
    const passphrase = isAdministrator
      ? seededPassphrase(this.plan.seed, name)
      : `${this.canaries.word('passphrase')} of ${name}`;
    return {
      root: isAdministrator ? seededPersonRoot(this.plan.seed, name) : undefined,
      genesisFile: genesisFile(this.dataDir),
      vault: { file: join(this.peopleDir, `${name}.vault.json`), passphrase },
      home,
      nodes: this.plan.nodes.map((node) => ({
        name: node.name,
        id: this.nodeId(node.name),
        url: node.apiUrl,
      })),
    };
  }

  /** A person who signed in during an earlier step. */
  actor(name: string): Actor {
    const actor = this.#actors.get(name);
    assertThat(actor !== undefined, `a process of ${name}`, 'none');
    return actor;
  }

  async endActors(): Promise<void> {
    await Promise.all(this.#processes.map((process) => process.kill()));
  }
}

/** A result that an earlier step must have recorded. @throws DemoAssertionError */
export function requireResult<T>(value: T | undefined, what: string): T {
  if (value === undefined) throw new DemoAssertionError(`${what} from an earlier step`, 'nothing');
  return value;
}

/**
 * Asserts that a call is refused with one of these codes; a refusal for another reason would prove nothing.
 *
 * @throws DemoAssertionError if it was allowed, or refused for another reason
 */
export async function assertRefused(
  call: Promise<unknown>,
  codes: readonly string[],
  what: string,
): Promise<ActorFailure> {
  try {
    await call;
  } catch (error) {
    if (!(error instanceof ActorCommandError)) throw error;
    const { refusal } = error;
    assertThat(
      codes.includes(refusal.code),
      `${what}: refused as ${codes.join(' or ')}`,
      `refused as ${refusal.code}`,
    );
    return refusal;
  }
  throw new DemoAssertionError(`${what}: refused (${codes.join(' or ')})`, 'it was allowed');
}
