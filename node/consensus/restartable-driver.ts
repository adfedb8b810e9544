import type { ConsensusDriver } from './ports.ts';

type Listener<Name extends 'onLock' | 'onCommit' | 'onEvidence' | 'onFork'> = Parameters<
  ConsensusDriver[Name]
>[0];

/**
 * A consensus driver that can pause while a snapshot is installed. It stops, and a new driver starts from the journal and the
 * new head. The protocol sees an ordinary restart, so it needs no rule for a head that skips heights.
 */
export class RestartableDriver implements ConsensusDriver {
  readonly failure: Promise<unknown>;
  readonly #make: () => ConsensusDriver;
  readonly #listening: ((driver: ConsensusDriver) => void)[] = [];
  #driver: ConsensusDriver;
  #fail: (cause: unknown) => void = () => undefined;
  #hasFailed = false;

  constructor(make: () => ConsensusDriver) {
    this.#make = make;
    this.failure = new Promise((resolve) => (this.#fail = resolve));
    this.#driver = this.#next();
  }

  /**
   * Nothing is signed or committed while `work` runs, or afterwards if it throws. Await this before `stop`.
   */
  async pauseWhile(work: () => Promise<void>): Promise<void> {
    await this.#driver.stop();
    // A driver that stopped for safety is not replaced.
    if (this.#hasFailed) return;
    await work();
    this.#driver = this.#next();
    await this.#driver.start();
  }

  start(): Promise<void> {
    return this.#driver.start();
  }

  stop(): Promise<void> {
    return this.#driver.stop();
  }

  notifyWork(from?: Uint8Array): void {
    this.#driver.notifyWork(from);
  }

  receiveGossip(from: Uint8Array, message: Uint8Array): ReturnType<ConsensusDriver['receiveGossip']> {
    return this.#driver.receiveGossip(from, message);
  }

  status(): ReturnType<ConsensusDriver['status']> {
    return this.#driver.status();
  }

  freshness(): ReturnType<ConsensusDriver['freshness']> {
    return this.#driver.freshness();
  }

  openBlock(): ReturnType<ConsensusDriver['openBlock']> {
    return this.#driver.openBlock();
  }

  onLock(listener: Listener<'onLock'>): void {
    this.#listen((driver) => driver.onLock(listener));
  }

  onCommit(listener: Listener<'onCommit'>): void {
    this.#listen((driver) => driver.onCommit(listener));
  }

  onEvidence(listener: Listener<'onEvidence'>): void {
    this.#listen((driver) => driver.onEvidence(listener));
  }

  onFork(listener: Listener<'onFork'>): void {
    this.#listen((driver) => driver.onFork(listener));
  }

  #listen(add: (driver: ConsensusDriver) => void): void {
    this.#listening.push(add);
    add(this.#driver);
  }

  #next(): ConsensusDriver {
    const driver = this.#make();
    for (const add of this.#listening) add(driver);
    void driver.failure.then((cause) => {
      this.#hasFailed = true;
      this.#fail(cause);
    });
    return driver;
  }
}
