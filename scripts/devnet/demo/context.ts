import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { chainIdOf, decodeGenesis, type Genesis } from '#consensus/ledger';
import { toHex } from '#crypto';
import { ActorCommandError, ActorProcess } from '../actor/actor-process.ts';
import type { UploadedDigest } from '../actor/handlers.ts';
import type { ActorFailure } from '../actor/protocol.ts';
import type { SessionInit } from '../actor/session.ts';
import { generateCanaries, type Canaries } from '../canary/needles.ts';
import type { DevnetPlan } from '../plan.ts';
import { genesisFile } from '../prepare.ts';
import { FHIR_FIXTURES } from '../entry-points.ts';
import { seededPassphrase, seededPersonRoot } from '../seeded-keys.ts';
import { assertThat, DemoAssertionError } from './step.ts';

/** Synthea R4 bundles: 223 entries for Maria, 237 for Tom. */
export const MARIA_BUNDLE = join(
  FHIR_FIXTURES,
  'Luna60_McCullough561_6662f0ca-b617-4e02-8f55-7275e9f49aa0.json',
);
export const TOM_BUNDLE = join(
  FHIR_FIXTURES,
  'Johnnie679_Hermiston71_2cd30bd6-3a87-4191-af90-6daa70f58f55.json',
);

/** Results of earlier steps that later ones use. */
export interface DemoResults {
  /** All of Maria's anchored records, as uploaded by Maria and by the gateway. */
  marias: UploadedDigest[];
  toms: UploadedDigest[];
  grant?: string;
  /** Maria's records that the grant covers. */
  granted: UploadedDigest[];
  /** Bob's committed access requests, by transaction. */
  accesses: string[];
  /** Records that Bob opened. */
  opened: string[];
  /** Next month's reading, which can be opened only through an extension of the grant. */
  newReading?: string;
  /** The granted record whose note contains a canary word. */
  noteRecord?: string;
}

const startOfNextMonth = (now: Date): number => Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + 1);

/** The state that the steps share: a running network, a process for each person, and the results so far. */
export class DemoContext {
  readonly dataDir: string;
  readonly plan: DevnetPlan;
  readonly genesis: Genesis;
  readonly chainId: string;
  readonly canaries: Canaries = generateCanaries('kq');
  readonly results: DemoResults = { marias: [], toms: [], granted: [], accesses: [], opened: [] };
  /** When the next calendar month begins. */
  readonly nextMonthMs = startOfNextMonth(new Date());
  readonly progress: (text: string) => void;
  readonly signal: AbortSignal;
  readonly #actors = new Map<string, ActorProcess>();

  constructor(init: {
    dataDir: string;
    plan: DevnetPlan;
    progress: (text: string) => void;
    signal: AbortSignal;
  }) {
    this.dataDir = init.dataDir;
    this.plan = init.plan;
    this.progress = init.progress;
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

  /** Starts a person's process. */
  async begin(name: string, home: string): Promise<void> {
    const isAdministrator = this.plan.nodes.some((node) => node.administrators.includes(name));
    // Every passphrase contains the canary, because none may ever leave its owner's process.
    const passphrase = isAdministrator
      ? seededPassphrase(this.plan.seed, name)
      : `${this.canaries.word('passphrase')} of ${name}`;
    const args: SessionInit = {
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
    const actor = ActorProcess.start(this.dataDir, name, join(this.peopleDir, `${name}.log`));
    // Register the actor first, so that `endActors` also stops a process that fails to start.
    this.#actors.set(name, actor);
    actor.person = await actor.call('begin', args);
  }

  /** A person whose process was started in an earlier step. */
  actor(name: string): ActorProcess {
    const actor = this.#actors.get(name);
    assertThat(actor !== undefined, `a process of ${name}`, 'none');
    return actor;
  }

  async endActors(): Promise<void> {
    await Promise.all([...this.#actors.values()].map((actor) => actor.kill()));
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
