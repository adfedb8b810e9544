/** A scene with every reader's page left open. It compares the readers with the reference. */
import { DAY_MS, MINUTE_MS } from '#base';
import { checkpointKeys, isCheckpointBehind } from '#client/sdk';
import { reasonOf, type World } from '../../../sim/lifetimes/world.ts';
import { useLiveTimers } from '../support/live.ts';
import { compare, type Excuse, type Reference } from './compare.ts';
import type { Actor, Event } from './events.ts';
import { READERS, type Reader, type Reading } from './readers.ts';
import { readWholeChart, type StoredEntry } from './reference.ts';
import { FIRST_ENTRIES, holdsKeys, openScene, type Scene } from './scenes.ts';
import { Tab } from './tab.ts';

/** The time within which an open page must follow a change. */
const FOLLOW_MS = 10_000;
/** A started client looks for upkeep this often, and must catch up within a few rounds. */
const UPKEEP_MS = 5 * MINUTE_MS;
const UPKEEP_ROUNDS_MAX = 3;
/** Every version slows the readers down, and the news lists only a writer's last 16. */
const VERSIONS_MAX = 14;

export interface Fault {
  /** The name of a reader, or of a step of the upkeep. */
  readonly reader: string;
  readonly when: 'on a new device' | 'left open' | 'after upkeep';
  readonly problem: string;
}

type Readers = readonly (readonly [string, Reader])[];
const ALL: Readers = Object.entries(READERS);

export class Clinic implements AsyncDisposable {
  readonly scene: Scene;
  readonly world: World;
  /** Every version that an act was given, by its word. */
  readonly written = new Map(FIRST_ENTRIES.map((entry) => [entry.word, entry]));
  /** The reference's last reading. */
  entries: readonly StoredEntry[] = [];
  #readers = ALL;
  readonly #openedMs = Date.now();
  readonly #timers = useLiveTimers();
  readonly #tabs = new Map<string, Tab>();
  /** What each open page shows. A watcher's event removes it, and only then is it read again. */
  readonly #screens = new Map<Reader, Reading | Error>();

  private constructor(scene: Scene, world: World) {
    this.scene = scene;
    this.world = world;
  }

  static async open(scene: Scene): Promise<Clinic> {
    const clinic = new Clinic(scene, await openScene(scene));
    for (const who of new Set(ALL.map(([, reader]) => reader.who))) await clinic.#leaveOpen(who);
    await clinic.readReference();
    return clinic;
  }

  /** Whether it can serve another row. A gap that a reader has to state already would excuse that row's faults. */
  get isReusable(): boolean {
    const isGap = ({ kind, isWithheld, isDamaged }: StoredEntry): boolean =>
      isWithheld || isDamaged === true || ALL.some(([, { mentions }]) => mentions?.includes(kind));
    return (
      !this.entries.some(isGap) &&
      this.written.size < VERSIONS_MAX &&
      this.world.now - this.#openedMs < DAY_MS
    );
  }

  async openTab({ who, isProgram }: Actor, reloads?: Tab): Promise<Tab> {
    const tab = new Tab(this.world, who, reloads);
    if (!isProgram) await tab.client.start();
    return tab;
  }

  /** Lets the watchers and the work in the background run. */
  async pass(): Promise<void> {
    await this.#timers.pass(FOLLOW_MS, () => (this.world.network.timeMs += 250));
  }

  /** Makes the readers that follow no watcher ask again. */
  askAgain(): void {
    for (const reader of this.#screens.keys()) if (reader.isAskedAgain) this.#screens.delete(reader);
  }

  async readReference(): Promise<readonly StoredEntry[]> {
    return (this.entries = await readWholeChart(this.world, this.written));
  }

  /**
   * Shows the chart on the open pages that the event concerns. The key holders' tabs then sleep until `check`, so that
   * they repair nothing for the others.
   */
  async expect({ kind, concernsAll }: Event): Promise<void> {
    this.#readers = ALL.filter(
      ([, { shows, mentions = [] }]) => concernsAll ?? [...shows, ...mentions].includes(kind),
    );
    await this.pass();
    for (const [, reader] of this.#readers) await this.#readOpen(reader);
    await this.pass();
    for (const tab of this.#tabs.values()) if (holdsKeys(tab.name)) tab.sleep();
  }

  /** Asks every reader on a new device, and the open pages of those who cannot repair the chart. */
  async checkBeforeUpkeep(excused: Excuse): Promise<Fault[]> {
    this.askAgain();
    return [...(await this.#checkNew(excused)), ...(await this.#checkOpen(false, 'left open', excused))];
  }

  /**
   * Wakes the key holders' started clients, which must catch up without being read. Their own pages are asked last.
   */
  async checkUpkeep(): Promise<Fault[]> {
    for (const tab of this.#tabs.values()) tab.wake();
    let faults: Fault[] = [];
    for (let round = 0; round < UPKEEP_ROUNDS_MAX; round += 1) {
      const writes = this.#writes;
      if (round > 0) this.#skip(UPKEEP_MS);
      await this.pass();
      if (this.#writes > writes) {
        await this.readReference();
        this.askAgain();
      }
      faults = [...(await this.#checkDerivedData()), ...(await this.#checkOpen(false, 'after upkeep'))];
      if (faults.length === 0) break;
    }
    faults.push(...(await this.#checkOpen(true, 'after upkeep')));
    // Getting a patient's keys can add an audit line, so only somebody who has her chart open renews them.
    await this.pass();
    const findings = await (await this.world.as('pat')).care.keyFindings(this.world.patient);
    return [...faults, ...findings.map(({ kind }) => upkeepFault('keys', `are ${kind}`))];
  }

  /** Asks no reader about this event. */
  skipReaders(): void {
    this.#readers = [];
    this.askAgain();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const tab of this.#tabs.values()) await tab[Symbol.asyncDispose]();
    await this.#timers[Symbol.asyncDispose]();
    this.world[Symbol.dispose]();
  }

  get #chart(): Reference {
    return { entries: this.entries, written: this.written };
  }

  get #writes(): number {
    return [...this.#tabs.values()].reduce((sum, { writes }) => sum + writes, 0);
  }

  #skip(ms: number): void {
    this.#timers.skip(ms);
    this.world.network.timeMs += ms;
  }

  async #leaveOpen(who: string): Promise<void> {
    const tab = new Tab(this.world, who);
    this.#tabs.set(who, tab);
    await tab.client.start((event) => {
      if (event.kind !== 'patients') return;
      if (event.patients?.some((id) => id.join() === this.world.patient.join()) === false) return;
      for (const [, reader] of ALL) if (reader.who === who) this.#screens.delete(reader);
    });
  }

  async #readOpen(reader: Reader): Promise<Reading | Error> {
    const reading = this.#screens.get(reader) ?? (await tryReading(reader, this.#tabs.get(reader.who)!));
    this.#screens.set(reader, reading);
    return reading;
  }

  async #checkOpen(hasKeys: boolean, when: Fault['when'], excused: Excuse = 'nothing'): Promise<Fault[]> {
    const faults = [];
    for (const [name, reader] of this.#readers.filter(([, { who }]) => holdsKeys(who) === hasKeys))
      for (const problem of compare(reader, await this.#readOpen(reader), this.#chart, excused))
        faults.push({ reader: name, when, problem });
    return faults;
  }

  async #checkNew(excused: Excuse): Promise<Fault[]> {
    const faults: Fault[] = [];
    for (const [who, readers] of Map.groupBy(this.#readers, ([, reader]) => reader.who)) {
      await using tab = new Tab(this.world, who);
      tab.isReadOnly = true;
      for (const [name, reader] of readers)
        for (const problem of compare(reader, await tryReading(reader, tab), this.#chart, excused))
          faults.push({ reader: name, when: 'on a new device', problem });
    }
    return faults;
  }

  /** Checks the derived data whose readers fall back on the chart, and so do not show that it is behind. */
  async #checkDerivedData(): Promise<Fault[]> {
    const [client, { patient }] = [await this.world.as('pat'), this.world];
    const isBehind = {
      'emergency summary': (await client.emergencies.summaryStatus(patient)) !== 'current',
      checkpoint: isCheckpointBehind((await client.read(checkpointKeys(patient))).get, patient),
    };
    return Object.entries(isBehind).flatMap(([step, isFault]) =>
      isFault ? upkeepFault(step, 'is behind') : [],
    );
  }
}

const upkeepFault = (step: string, problem: string): Fault => ({
  reader: step,
  when: 'after upkeep',
  problem,
});

const tryReading = (reader: Reader, tab: Tab): Promise<Reading | Error> =>
  reader.read(tab).catch((error: unknown) => new Error(reasonOf(error)));
