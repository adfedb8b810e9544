/** One patient, her practice and a colleague with a share, on the lifetimes simulator's network. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toHex } from '#crypto';
import { CATEGORIES, parseLocalCodes } from '#client/clinical';
import { emptyProfile, writeOwnerOnce, type Chart, type PhrClient } from '#client/sdk';
import {
  COMMON_HANDLERS,
  loadStaffHandlers,
  type CallName,
  type InputOf,
  type OutputOf,
} from '../../../dashboard/app/worker/calls.ts';
import { releasedClientOf, releasedSdk, type InstalledRelease } from '../../support/released-programs.ts';
import { nameArchive } from '../../unit/sdk/support/archive.ts';
import { CAST } from '../lifetimes/cast.ts';
import { World } from '../lifetimes/world.ts';
import { PATIENTS, type Person } from './people.ts';
import { isMeasured, TOPICS } from './topics.ts';
import { DAY_MS, LOCAL_SYSTEM, localCode, type Wording } from './wording.ts';
import { addWithoutJobs } from '../../support/jobless-staff.ts';

export type Reader = Wording['author'];
/** Their names in the lifetimes' cast. The servers sign as a doctor, as MOVING.md asks. */
const ACTORS = { patient: 'pat', doctor: 'gp', nurse: 'desk', colleague: 'bob', server: 'locum' } as const;

/** Just after midnight at the site, on the first of a month, so that "hours ago" crosses a day and a month. */
const START_MS = Date.parse('2027-03-01T00:10:00+01:00');

const HANDLERS = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);

const confirmedCodes = TOPICS.filter(isMeasured).flatMap((topic) =>
  (topic.id === 'pressure' ? [] : (topic.units ?? [])).flatMap((scale, i) =>
    i === 0 || scale.loinc
      ? { code: localCode({ topic, scale, coding: 'confirmed' }), loinc: scale.loinc ?? topic.code }
      : [],
  ),
);
const LOCAL_CODES_FILE = Buffer.from(
  JSON.stringify({
    version: 1,
    sources: [
      { facility: 'EAST', codes: confirmedCodes },
      { system: LOCAL_SYSTEM, codes: confirmedCodes },
    ],
  }),
);
export const LOCAL_CODES = parseLocalCodes(LOCAL_CODES_FILE);

/** One person's signed-in pages. */
export interface Session {
  readonly reader: Reader;
  readonly client: PhrClient;
  /** How this person's calls name the chart. */
  readonly ref: { patient: string; grant?: string };
  readonly chart: Chart;
  call<Name extends CallName>(name: Name, input: InputOf<Name>): Promise<OutputOf<Name>>;
}

export const allowEmergencies = async ({ world }: Scene) =>
  (await world.as('pat')).emergencies.optIn({ patient: world.patient });

export class Scene {
  readonly world: World;
  readonly person: Person;
  readonly folder = mkdtempSync(join(tmpdir(), 'phr-facts-'));
  readonly #sessions = new Map<Reader, Session>();
  readonly #installed = new Map<Reader, PhrClient>();
  readonly #opened = new Map<unknown, unknown>();
  readonly #closers: (() => unknown)[] = [];
  #grant: Uint8Array = new Uint8Array();

  private constructor(world: World, person: Person) {
    this.world = world;
    this.person = person;
    // The network's clock has replaced `Date.now`. This makes `new Date()` follow it too.
    const RealDate = Date;
    globalThis.Date = new Proxy(RealDate, {
      construct: (Real, given) => (given.length > 0 ? Reflect.construct(Real, given) : new Real(Real.now())),
    });
    this.onClose(() => (globalThis.Date = RealDate));
  }

  /** @param release the installed SDK that everybody's `client` and `chart` use. The pages and servers stay today's. */
  static async open(person: Person, release?: InstalledRelease): Promise<Scene> {
    const scene = new Scene(await World.open(), person);
    await scene.#register();
    if (release === undefined) return scene;
    const { network } = scene.world;
    const localCodes = (await releasedSdk(release)).sdk.parseLocalCodes(LOCAL_CODES_FILE);
    for (const reader of ['patient', 'doctor', 'nurse', 'colleague'] as const) {
      const { keys, home: node } = scene.world.person(ACTORS[reader]);
      scene.#installed.set(
        reader,
        await releasedClientOf(release, network, keys!, { node, localCodes, members: 'trust-node' }),
      );
    }
    return scene;
  }

  async #register(): Promise<void> {
    const { world, person } = this;
    world.wait((START_MS - world.now) / DAY_MS);
    const [team, doctor] = [await world.team('practice'), await world.as('gp')];
    await doctor.teams.addMembers(team, [await world.id(ACTORS.nurse)], { job: 'clinician' });
    await addWithoutJobs(doctor, team, [await world.id(ACTORS.server)]);
    await nameArchive(world.network, team, team, doctor);

    const keys = world.network.person('pat');
    const client = this.#connect(keys, 0);
    world.people.set('pat', { id: keys.id, home: 0, keys, client });
    const { given, family, birthDate } = person;
    await client.people.register({
      role: 'patient',
      home: world.network.nodes[0]!.id,
      profile: { ...emptyProfile, given, family, birthDate },
    });
    await world.administrator(0).people.approve(keys.id);
    await writeOwnerOnce(client, keys.id);
    await client.carePeriods.setHomeTeam({ patient: keys.id, team });
    // Each write then rewrites her emergency summary, which is slow. The others allow it once their facts are there.
    if (person === PATIENTS.helen) await this.once(allowEmergencies);
    // All that the share form offers
    const terms = {
      categories: CATEGORIES.filter((one) => one !== 'emergency' && one !== 'other'),
      mayTreat: true,
      expiresAtMs: world.now + 30 * DAY_MS,
    };
    ({ grant: this.#grant } = await client
      .chart()
      .share({ ...terms, delegate: await world.id(ACTORS.colleague) }));
  }

  #connect(keys: PhrClient['keys'], home: number): PhrClient {
    const { network, wire } = this.world;
    return network.clientOver(keys, wire.fetchOf(home), home, {
      members: 'trust-node',
      localCodes: LOCAL_CODES,
    });
  }

  /** The patient's id in hex. */
  get patient(): string {
    return toHex(this.world.patient);
  }

  /** A client on a device of its own, which knows the site's local codes. */
  client(actor: keyof typeof ACTORS): PhrClient {
    const { keys, home } = this.world.person(ACTORS[actor]);
    return this.#connect(keys!, home);
  }

  /** The person's pages, which stay open throughout the story. */
  session(reader: Reader): Session {
    const known = this.#sessions.get(reader);
    if (known) return known;
    const client = this.client(reader);
    const person = { id: toHex(client.keys.id), role: CAST[ACTORS[reader]]!.role, name: '', state: 'active' };
    const context = {
      signedIn: () => ({ client, person }),
      signal: new AbortController().signal,
      progress() {},
      part() {},
    };
    const isShared = reader === 'colleague';
    const sdk = this.#installed.get(reader) ?? client;
    const session: Session = {
      reader,
      client: sdk,
      ref: {
        patient: reader === 'patient' ? '' : this.patient,
        ...(isShared && { grant: toHex(this.#grant) }),
      },
      chart: sdk.chart(isShared ? { grant: this.#grant } : { patient: this.world.patient }),
      call: async (name, input) => (await HANDLERS.get(name)!(context as never, input as never)) as never,
    };
    this.#sessions.set(reader, session);
    return session;
  }

  /** Does what the patient's pages offer after an import: adds the months of older entries to the running share. */
  async shareLateEntries(): Promise<void> {
    const { chart } = this.session('patient');
    for (const late of (await chart.lateEntries()).shares) await chart.shareLateEntries(late);
  }

  /** Starts a server or the like when it is first needed. */
  once<T>(open: (scene: Scene) => T): T {
    if (!this.#opened.has(open)) this.#opened.set(open, open(this));
    return this.#opened.get(open) as T;
  }

  onClose(close: () => unknown): void {
    this.#closers.unshift(close);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const close of this.#closers) await close();
    this.world[Symbol.dispose]();
    rmSync(this.folder, { recursive: true });
  }
}
