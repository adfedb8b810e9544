import { fork, type ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { prepareRecorder } from '../canary/traffic.ts';
import { DevnetError } from '../devnet-error.ts';
import { ACTOR_ENTRY } from '../entry-points.ts';
import { childEnvironment } from '../processes/spawn.ts';
import type { OnProgress } from './handlers.ts';
import type {
  ActorArgs,
  ActorCommandName,
  ActorFailure,
  ActorRequest,
  ActorResponse,
  ActorResult,
} from './protocol.ts';

const COMMAND_TIMEOUT_MS = 120_000;

/** Thrown when a command is refused by the actor's process, its node or the network. */
export class ActorCommandError extends Error {
  override readonly name = 'ActorCommandError';
  readonly refusal: ActorFailure;
  constructor(actor: string, command: string, refusal: ActorFailure) {
    super(`${actor}: ${command} was refused: ${refusal.code} (${refusal.message})`);
    this.refusal = refusal;
  }
}

interface CallOptions {
  onProgress?: OnProgress;
}

/** The arguments of a call. They are optional if the command takes none. */
type CallArguments<A> = undefined extends A
  ? [args?: A, options?: CallOptions]
  : [args: A, options?: CallOptions];

interface Waiting {
  actor: string;
  command: string;
  resolve: (result: unknown) => void;
  reject: (error: unknown) => void;
  onProgress: OnProgress | undefined;
}

/** The parent's handle on a person or a device. Its first command must be `begin`. */
export class Actor {
  readonly name: string;
  readonly process: ActorProcess;
  /** The person's id in hex, which `begin` returns. */
  person = '';

  constructor(name: string, process: ActorProcess) {
    this.name = name;
    this.process = process;
  }

  /**
   * @throws ActorCommandError if the command was refused; DevnetError `actor-failed` if the process exited or
   * did not respond
   */
  async call<K extends ActorCommandName>(
    command: K,
    ...[args, options = {}]: CallArguments<ActorArgs<K>>
  ): Promise<ActorResult<K>> {
    return (await this.process.send({ actor: this.name, command, args }, options)) as ActorResult<K>;
  }

  /** Saves the vault and ends the process, so that the person's keys are no longer in any memory. */
  async leave(): Promise<{ vaultBytes: number }> {
    const vaultBytes = await this.call('end');
    await this.process.exited;
    return { vaultBytes };
  }
}

/** A child process in which actors run. */
export class ActorProcess {
  readonly name: string;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, Waiting>();
  readonly exited: Promise<void>;
  #next = 1;

  private constructor(name: string, child: ChildProcess) {
    this.name = name;
    this.#child = child;
    child.on('message', (answer: ActorResponse) => this.#settle(answer));
    this.exited = new Promise((done) => {
      child.once('exit', (code, signal) => {
        const error = new DevnetError('actor-failed', [`the process for ${name} ended (${signal ?? code})`]);
        for (const waiting of this.#waiting.values()) waiting.reject(error);
        this.#waiting.clear();
        done();
      });
    });
  }

  static start(dataDir: string, name: string, logFile: string): ActorProcess {
    const log = openSync(logFile, 'a', 0o600);
    try {
      const child = fork(ACTOR_ENTRY, [], {
        stdio: ['ignore', log, log, 'ipc'],
        serialization: 'advanced',
        execArgv: ['--disable-warning=ExperimentalWarning', ...prepareRecorder(dataDir, name)],
        env: childEnvironment(dataDir),
      });
      return new ActorProcess(name, child);
    } finally {
      closeSync(log);
    }
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get running(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** See `Actor.call`. */
  async send(
    { actor, command, args }: Omit<ActorRequest, 'id'>,
    { onProgress }: CallOptions,
  ): Promise<unknown> {
    if (!this.running) throw new DevnetError('actor-failed', [`the process for ${this.name} is not running`]);
    const id = this.#next;
    this.#next += 1;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    this.#waiting.set(id, { actor, command, resolve, reject, onProgress });
    const timer = setTimeout(() => {
      reject(
        new DevnetError('actor-failed', [
          `${actor} did not answer ${command} within ${COMMAND_TIMEOUT_MS / 1000} s`,
        ]),
      );
    }, COMMAND_TIMEOUT_MS);
    this.#child.send({ id, actor, command, args });
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(id);
    }
  }

  /** Kills the process. */
  async kill(): Promise<void> {
    if (this.running) this.#child.kill('SIGKILL');
    await this.exited;
  }

  #settle(answer: ActorResponse): void {
    const waiting = this.#waiting.get(answer.id);
    if (waiting === undefined) return;
    switch (answer.kind) {
      case 'progress':
        waiting.onProgress?.(answer.progress);
        return;
      case 'result':
        waiting.resolve(answer.result);
        return;
      case 'refused':
        waiting.reject(new ActorCommandError(waiting.actor, waiting.command, answer.refusal));
    }
  }
}
