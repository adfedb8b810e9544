/**
 * The reconciler compares who should hold a patient's keys with who does (`findings.ts`), repairs what this
 * client can, and reports the rest. It seals keys only to existing readers, and no repair takes a key away
 * from anybody.
 */
import { SerialQueue } from '#base';
import { toHex } from '#crypto';
import { stateKeys, type LockedReader } from '#consensus/ledger';
import { ClientError, isLedgerRefusal } from '#node/api';
import type { VaultKeyring } from '../../network/vault/vault.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import { sealLockedBoxes } from '../team-keys/locked-boxes.ts';
import type { TeamKeyKeeper } from '../team-keys/team-key-keeper.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { BoxVerifier } from './box-verifier.ts';
import type { Comparison, Finding } from './findings.ts';
import { GenerationLogs } from './generation-log.ts';
import {
  CONFLICT_CODES,
  keyringKeys,
  SEALING_ATTEMPTS_MAX,
  type KeyringStatus,
  type KeyStore,
} from './key-store.ts';
import type { KeyFinding } from './report.ts';

/** One patient's loaded keyring, and the two repairs that need `Keyrings`. */
export interface ReconciledKeyring {
  readonly keyring: VaultKeyring;
  readonly store: KeyStore;
  readonly status: () => KeyringStatus;
  /** Starts a generation. Returns undefined if another client won the race. */
  readonly renew: (options: CallOptions) => Promise<Submitted | undefined>;
  /** Seals the newest keys to all readers and devices again. */
  readonly reseal: (options: CallOptions) => Promise<Submitted>;
}

/** Updates something that depends on the newest generation. It must be cheap when there is nothing to do. */
export type RenewalStep = (patient: Uint8Array, options: CallOptions) => Promise<void>;

interface Differences extends Omit<Comparison, 'expected'> {
  /** The readers with a `box-missing` finding whose box has two locks. */
  readonly lockedReaders: readonly LockedReader[];
}

export class Reconciler {
  readonly #connection: Connection;
  readonly #teamKeys: TeamKeyKeeper;
  readonly #logs: GenerationLogs;
  readonly #verifier: BoxVerifier;
  /** The state keys (hex) that comparing each keyring needed last time. */
  readonly hints = new WeakMap<VaultKeyring, Set<string>>();
  /** Concurrent writes for a team's patients must not each renew its key. */
  readonly #teamRepairs = new SerialQueue();
  readonly #steps: RenewalStep[] = [];
  /** Patients (hex) whose steps are running. */
  readonly #stepping = new Set<string>();

  constructor(connection: Connection, teamKeys: TeamKeyKeeper) {
    this.#connection = connection;
    this.#teamKeys = teamKeys;
    this.#logs = new GenerationLogs(connection);
    this.#verifier = new BoxVerifier(connection);
  }

  /** Makes the newest keys safe to write under. False after a conflict with another client: load and try again. */
  async repair(subject: ReconciledKeyring, options: CallOptions): Promise<boolean> {
    const { serial, ledgerSerial, isSound, cannotRenew = false } = subject.status();
    const renew = async (): Promise<boolean> => cannotRenew || (await subject.renew(options)) !== undefined;
    // A new generation fixes every other problem too, since it goes to every reader and to nobody else.
    if (serial < ledgerSerial || (!isSound && !cannotRenew)) return await renew();
    let differences = await this.#compare(subject, options);
    if (differences.repairableTeams.length > 0)
      differences = await this.#teamRepairs.run(() => this.#repairTeams(subject, options));
    const { findings, lockedReaders } = differences;
    const has = (wanted: Finding['kind']): boolean => findings.some(({ kind }) => kind === wanted);
    if (!cannotRenew && has('unsound')) return await renew();
    try {
      if (has('exposed')) return await renew();
    } catch (error) {
      // Ignore the daily limit on key renewals by teams, so that it never stops a ward from writing.
      if (!isLedgerRefusal(error, 'too-many-generations')) throw error;
    }
    const newest = subject.store.held.at(-1);
    try {
      if (newest && lockedReaders.length > 0) {
        const sealing = await sealLockedBoxes(this.#connection, newest, lockedReaders, options);
        await this.#connection.submission.submit('keyring.seal', sealing, options);
      }
    } catch (error) {
      if (isLedgerRefusal(error, 'too-many-boxes')) return await renew();
      if (isLedgerRefusal(error, ...CONFLICT_CODES)) return false;
      throw error;
    }
    const missingBoxes = findings.filter(({ kind }) => kind === 'box-missing');
    if (missingBoxes.length > lockedReaders.length || has('seeds-unshared')) await subject.reseal(options);
    return true;
  }

  /** Repairs the teams' keys, unless another write just has. A failure never blocks a write; the team's page still shows it. */
  async #repairTeams(subject: ReconciledKeyring, options: CallOptions): Promise<Differences> {
    const before = await this.#compare(subject, options);
    let isChanged = false;
    for (const team of before.repairableTeams)
      isChanged = (await this.#teamKeys.repairQuietly(team, options)) || isChanged;
    return isChanged ? await this.#compare(subject, options) : before;
  }

  async #compare({ keyring, store, status }: ReconciledKeyring, options: CallOptions): Promise<Differences> {
    const { keys, state } = this.#connection;
    const { patient } = keyring;
    const [{ hasUnsharedSeeds }, newest] = [store, store.held.at(-1)];
    const [from, { compareKeys }] = await Promise.all([
      state.read([...keyringKeys(patient, keys.id), stateKeys.auditCount(patient)], options),
      import('./findings.ts').catch(throwUnreachable),
    ]);
    const inspection = {
      self: keys.id,
      keyring,
      status: status(),
      newest,
      hasUnsharedSeeds,
      log: status().cannotRenew ? undefined : await this.#logs.read(patient, from.get, options),
      hasNetworkRestarted: state.term > 0,
    };
    const hints = this.hints.get(keyring) ?? new Set<string>();
    this.hints.set(keyring, hints);
    const { findings, expected, repairableTeams } = await followState(
      state,
      (get, moment) => compareKeys(get, moment, inspection),
      { ...options, from, hints },
    );
    // Skip fetching the boxes of a generation that is about to be replaced.
    const isReplaced = findings.some(({ kind }) => kind === 'exposed' || kind === 'unsound');
    const isDelivered = await Promise.all(
      expected.map(async (box) =>
        isReplaced && !status().cannotRenew
          ? (box.kind === 'locked' ? box.boxes : box.links).length > 0
          : newest && (await this.#verifier.isDelivered(newest, box, options)),
      ),
    );
    const missing = expected.filter((_, i) => !isDelivered[i]);
    return {
      findings: [
        ...findings,
        ...missing.map(({ reader }) => ({ kind: 'box-missing', subject: reader.id }) as const),
      ],
      lockedReaders: missing.flatMap((box) => (box.kind === 'locked' ? [box.reader] : [])),
      repairableTeams,
    };
  }

  /**
   * Returns the current findings, including those that no client repairs automatically. It changes nothing.
   */
  async report(subject: ReconciledKeyring, options: CallOptions): Promise<KeyFinding[]> {
    const { keys, state } = this.#connection;
    const { keyring } = subject;
    const { reportKeys } = await import('./report.ts').catch(throwUnreachable);
    const findings = keyring.seeds.length > 0 ? (await this.#compare(subject, options)).findings : [];
    return await followState(
      state,
      (get, moment) => reportKeys(get, moment, { self: keys.id, keyring, findings }),
      options,
    );
  }

  /** See `Keyrings.afterRenewal`. */
  addStep(step: RenewalStep): void {
    this.#steps.push(step);
  }

  /**
   * Runs the follow-up steps, which extend running shares and the emergency summary to the newest generation.
   */
  async runSteps({ keyring: { patient }, status }: ReconciledKeyring, options: CallOptions): Promise<void> {
    const name = toHex(patient);
    if (this.#stepping.has(name)) return;
    this.#stepping.add(name);
    try {
      // Repeat if a generation began meanwhile: its caller skipped the steps because they were already
      // running.
      for (
        let serial = -1, round = 0;
        serial !== status().serial && round < SEALING_ATTEMPTS_MAX;
        round += 1
      ) {
        ({ serial } = status());
        for (const step of this.#steps) {
          await step(patient, options).catch((error: unknown) => {
            if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
          });
        }
      }
    } finally {
      this.#stepping.delete(name);
    }
  }
}
