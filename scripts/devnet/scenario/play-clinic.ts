import { writeFileSync } from 'node:fs';
import { DAY_MS } from '#base';
import { deviceAnswer, deviceMonths } from '#client/sdk';
import type { CliIo } from '#cli';
import type { DevnetPlan } from '../plan.ts';
import { sampleCardFile } from '../prepare.ts';
import { openAccounts } from './accounts.ts';
import { ScenarioCast } from './cast.ts';
import { generateChart } from './clinic-chart.ts';
import { clinicProfile, type ClinicPerson } from './clinic-people.ts';
import {
  WEARABLE_DAYS,
  type ClinicPlan,
  type PlannedDevice,
  type PlannedGuardianship,
} from './clinic-plan.ts';
import { generateDocuments } from './clinic-documents.ts';
import { dischargeSummary } from './clinic-letter.ts';
import { CHART_PROFILES } from './clinic-profiles.ts';
import { playAlerts } from './play-alerts.ts';
import { playEmergencies } from './play-emergencies.ts';
import { playMessages } from './play-messages.ts';
import { playGrants, playRequests } from './play-sharing.ts';
import { playStudies } from './play-studies.ts';
import { deviceRecords } from './clinic-wearables.ts';
import { playTeams } from './play-teams.ts';
import { approvalsNeeded } from '#consensus/ledger';

const GUARDIANSHIP_MS = 365 * DAY_MS;
/** Long enough that no patient is asked to extend a device while somebody tries the clinic. */
const DEVICE_MONTHS_AHEAD = 6;
/** The patient who keeps her chart herself, and the one who has a hospital's letter. */
const [SELF_RECORDING, DISCHARGED] = ['amal-haddad', 'mei-tanaka'];

export interface ScenarioContext {
  readonly cast: ScenarioCast;
  readonly plan: ClinicPlan;
  readonly signal: AbortSignal;
}

/** Options that reduce the most expensive parts of the scenario. */
export interface ClinicSizeOptions {
  /** The accounts that get a passphrase; all by default. */
  signingIn?: readonly string[];
  /** Limits the wearable readings to this many of the last days. */
  wearableDays?: number;
}

/** Plays the whole clinic on a running network. Its progress takes two lines, so that `up` fits on one screen. */
export async function playClinic(
  dataDir: string,
  devnet: DevnetPlan,
  plan: ClinicPlan,
  io: Pick<CliIo, 'out' | 'signal'>,
  { signingIn, wearableDays = WEARABLE_DAYS }: ClinicSizeOptions,
): Promise<void> {
  const begun = performance.now();
  const context: ScenarioContext = { cast: new ScenarioCast(dataDir, devnet), plan, signal: io.signal };
  const report = (sentence: string): void =>
    io.out(`  ${((performance.now() - begun) / 1000).toFixed(0).padStart(3)} s  ${sentence}\n`);
  await playPeople(context);
  report(`${plan.people.length} people have registered; writing their charts and readings`);
  // Deriving passphrase keys takes a few seconds of one core, so other steps run meanwhile.
  const people = [...plan.people, ...plan.administrators].filter(
    ({ account }) => signingIn?.includes(account) ?? true,
  );
  const playCare = async (): Promise<void> => {
    const { records, card } = await playRecords(context, wearableDays);
    writeFileSync(sampleCardFile(dataDir), card, { mode: 0o600 });
    report(`${records} records are sealed; adding shares, studies and alerts`);
    await playCollaboration(context);
  };
  await Promise.all([openAccounts(context.cast, people, io.signal), playCare()]);
  await playLastDecisions(context);
}

/** @returns the number of entries and readings that were written, and the card of the patient who has no account */
async function playRecords(
  context: ScenarioContext,
  days: number,
): Promise<{ records: number; card: string }> {
  await playGuardians(context);
  await playAssignments(context);
  const entries = await playCharts(context);
  const [readings, card] = await Promise.all([
    playWearables(context, days),
    playTeams(context),
    playDocuments(context),
  ]);
  return { records: entries + readings, card };
}

async function playCollaboration(context: ScenarioContext): Promise<void> {
  await playMessages(context);
  await playGrants(context);
  await playStudies(context);
  await playAlerts(context);
  await playRequests(context);
  await playEmergencies(context);
  await playMoves(context);
}

const hasOutcome =
  (...outcomes: ClinicPerson['outcome'][]) =>
  ({ outcome }: ClinicPerson): boolean =>
    outcomes.includes(outcome);

async function playPeople({ cast, plan, signal }: ScenarioContext): Promise<void> {
  const everybody = [...plan.administrators, ...plan.people];
  await Promise.all(everybody.map(({ account, home }) => cast.begin(account, home)));
  await Promise.all(
    plan.people.map(async (person) => {
      const { account, role, home } = person;
      await cast
        .client(account)
        .people.register({ role, home: cast.nodeId(home), profile: clinicProfile(person) }, { signal });
    }),
  );
  await Promise.all(
    plan.administrators.map(({ account, given, family }) =>
      cast.client(account).people.correct(cast.id(account), { given, family }, { signal }),
    ),
  );
  // Create the keys with which institutions detect duplicate patients, before any check needs them.
  const firsts = new Map(plan.administrators.toReversed().map(({ home, account }) => [home, account]));
  await Promise.all(
    [...firsts.values()].map((account) => cast.client(account).identities.publishKey({ signal })),
  );
  await Promise.all(
    plan.people.filter(hasOutcome('active', 'suspended', 'half')).map(async (person) => {
      const [first, second] = plan.administrators.filter(({ home }) => home === person.home);
      if (first === undefined || second === undefined) return;
      const id = cast.id(person.account);
      await cast.client(first.account).people.approve(id, { signal });
      if (approvalsNeeded(person.role) === 2 && person.outcome !== 'half')
        await cast.client(second.account).people.approve(id, { signal });
    }),
  );
}

/**
 * Refusals and suspensions come last, so that these people can first open a session and store a passphrase.
 */
async function playLastDecisions({ cast, plan, signal }: ScenarioContext): Promise<void> {
  await Promise.all(
    plan.people.filter(hasOutcome('refused')).map(async ({ account, home }) => {
      const administrator = `${home}-admin-1`;
      await cast
        .client(administrator)
        .people.refuse(cast.id(account), 'Not employed by this institution.', { signal });
    }),
  );
  for (const person of plan.people.filter(hasOutcome('suspended'))) {
    const reason = 'Left the institution at the end of October.';
    await cast.client(`${person.home}-admin-1`).people.suspend(cast.id(person.account), reason, { signal });
  }
}

/** Each patient's assignments run in sequence, and different patients run concurrently. */
async function playAssignments({ cast, plan, signal }: ScenarioContext): Promise<void> {
  const byPatient = Map.groupBy(plan.assignments, ({ patient }) => patient);
  await Promise.all(
    [...byPatient].map(async ([patient, assignments]) => {
      const home = plan.people.find(({ account }) => account === patient)?.home ?? '';
      for (const { doctor, state } of assignments) {
        const [patientId, doctorId] = [cast.id(patient), cast.id(doctor)];
        await cast.client(`${home}-admin-1`).care.assign(patientId, doctorId, { signal });
        if (state === 'proposed') continue;
        await cast.client(patient).care.acceptAssignment(doctorId, { signal });
        if (state === 'ended') await cast.client(patient).care.endAssignment(patientId, doctorId, { signal });
      }
    }),
  );
}

const doctorOf = ({ assignments }: ClinicPlan, account: string): string =>
  assignments.find(({ patient, state }) => patient === account && state === 'active')?.doctor ?? account;

/** @returns the number of records */
async function playCharts({ cast, plan, signal }: ScenarioContext): Promise<number> {
  const counts = await Promise.all(
    plan.people.filter(hasOutcome('active')).map(async (person) => {
      if (person.role !== 'patient') return 0;
      const records = generateChart(person, plan);
      const { account } = person;
      const [patient, own] = [cast.id(account), cast.client(account)];
      const writer = account === SELF_RECORDING ? account : doctorOf(plan, account);
      const { hers = [], entries = [] } = Object.groupBy(records, ({ category }) =>
        category === 'demographics' || (category === 'vital-signs' && account in CHART_PROFILES)
          ? 'hers'
          : 'entries',
      );
      const [written] = await own.records.upload({ patient, records: hers }, { signal });
      await cast.waitForHeight(writer, written?.height ?? 0, signal);
      await cast.client(writer).records.upload({ patient, records: entries }, { signal });
      if (account === DISCHARGED)
        await cast.client(writer).chart({ patient }).import(dischargeSummary(person, plan.endMs), { signal });
      // These entries stand for years of history, so her home page must not announce them as today's news.
      await cast.waitForHeight(account, (await cast.client(writer).head({ signal })).height, signal);
      await own.news.markSeen(await own.news.list({}, { signal }));
      return records.length;
    }),
  );
  return counts.reduce((sum, count) => sum + count, 0);
}

/**
 * Each patient's devices are enrolled in sequence, because each enrolment rewrites her keys.
 * @returns the number of records
 */
async function playWearables(context: ScenarioContext, days: number): Promise<number> {
  const { cast, plan, signal } = context;
  let objects = 0;
  await Promise.all(
    [...Map.groupBy(plan.wearables, ({ patient }) => patient)].map(async ([account, devices]) => {
      for (const device of devices) {
        const count = await playDevice(context, device, days);
        objects += count;
      }
      if (devices.some(({ silentDays }) => silentDays !== undefined)) return;
      // These devices send only when the clinic starts, which would soon put each of them on a worklist.
      await cast
        .client(doctorOf(plan, account))
        .alerts.setLimits(cast.id(account), { limits: {}, silenceHours: 0 }, { signal });
    }),
  );
  return objects;
}

/** @returns the number of records that the device wrote */
async function playDevice(
  { cast, plan, signal }: ScenarioContext,
  planned: PlannedDevice,
  days: number,
): Promise<number> {
  const { patient: account, device: name } = planned;
  const home = plan.people.find((person) => person.account === account)?.home ?? '';
  const device = await cast.begin(name, home);
  const patient = cast.id(account);
  const client = cast.client(account);
  const answer = deviceAnswer(client.backend, { chainId: client.chainId, patient }, device.keys);
  const months = [...new Set([...plan.months, ...deviceMonths(plan.endMs, DEVICE_MONTHS_AHEAD)])];
  await client.care.enrolDevice({ ...answer, categories: ['vital-signs'], months }, { signal });
  const records = deviceRecords(planned, { ...plan, patient, writer: device.keys.id }, days);
  await device.client().records.upload({ patient, records }, { signal });
  return records.length;
}

async function playDocuments({ cast, plan, signal }: ScenarioContext): Promise<void> {
  const byDoctor = Map.groupBy(plan.documents, ({ doctor }) => doctor);
  await Promise.all(
    [...byDoctor].map(async ([doctor, documents]) => {
      for (const document of documents) {
        const person = plan.people.find(({ account }) => account === document.patient);
        if (person === undefined) continue;
        const records = generateDocuments({ ...document, person, plan });
        await cast.client(doctor).records.upload({ patient: cast.id(document.patient), records }, { signal });
      }
    }),
  );
}

async function playMoves({ cast, plan, signal }: ScenarioContext): Promise<void> {
  for (const { patient, to } of plan.moves) {
    const person = plan.people.find(({ account }) => account === patient);
    if (person === undefined) continue;
    const profile = { ...clinicProfile(person), number: '', message: 'I now live closer to your hospital.' };
    await cast.client(patient).people.move({ home: cast.nodeId(to), profile }, { signal });
  }
}

/**
 * One administrator of the patient's institution proposes the guardian, the other confirms, and the patient
 * accepts.
 */
async function playGuardians(context: ScenarioContext): Promise<void> {
  await Promise.all(context.plan.guardianships.map((planned) => playGuardian(context, planned)));
}

async function playGuardian(
  { cast, plan, signal }: ScenarioContext,
  planned: PlannedGuardianship,
): Promise<void> {
  const home = plan.people.find(({ account }) => account === planned.patient)?.home;
  const [first, second] = plan.administrators.filter((one) => one.home === home);
  if (first === undefined || second === undefined) return;
  const [patient, guardian] = [cast.id(planned.patient), cast.id(planned.guardian)];
  const proposed = await cast
    .client(first.account)
    .guardians.propose({ patient, guardian, untilMs: Date.now() + GUARDIANSHIP_MS }, { signal });
  if (!planned.isConfirmed) return;
  await cast.waitForHeight(second.account, proposed.height, signal);
  const { height } = await cast.client(second.account).guardians.confirm(patient, guardian, { signal });
  await cast.waitForHeight(planned.patient, height, signal);
  await cast.client(planned.patient).guardians.accept(guardian, { signal });
}
