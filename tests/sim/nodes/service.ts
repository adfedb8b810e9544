import type { Machine, RunningCommand } from './machine.ts';
import { loop } from './platform/event-loop.ts';

const RESTART_MS = 10_000;

/** A systemd unit. It starts with its machine, and again ten seconds after its process has ended. */
export class Service {
  readonly #machine: Machine;
  readonly #launch: () => RunningCommand;
  #running: RunningCommand | undefined;
  #stops = 0;
  #isEnabled = false;
  #restartMs = RESTART_MS;

  constructor(machine: Machine, launch: () => RunningCommand) {
    this.#machine = machine;
    this.#launch = launch;
  }

  get running(): RunningCommand | undefined {
    return this.#running?.process.isAlive ? this.#running : undefined;
  }

  enable(): void {
    this.#isEnabled = true;
    this.start();
  }

  start(): void {
    if (!this.#isEnabled || this.#stops > 0 || !this.#machine.isOn || this.running) return;
    this.#restartMs = RESTART_MS;
    this.#running = this.#launch();
    void this.#running.exit.then(() => loop.at(loop.nowMs + this.#restartMs, () => this.start()));
  }

  /** Makes the process start again as soon as it has ended, as a node does to repair itself. */
  restartAtExit(): void {
    this.#restartMs = 0;
  }

  /** Stops the service, and keeps it stopped until the returned function is called. */
  async stop(): Promise<() => void> {
    this.#stops += 1;
    const { running } = this;
    running?.terminate();
    // systemd follows SIGTERM with SIGCONT; see systemd.kill(5).
    running?.process.endPauses();
    await running?.exit;
    return () => {
      this.#stops -= 1;
      this.start();
    };
  }
}
