import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { NOTICES_MAX, STATE } from '#consensus/ledger';
import { HEART_RATE, measure } from '#client/clinical';
import { alertCalls } from '../../../../dashboard/app/worker/alerts/calls.ts';
import { alertCalls as accountAlertCalls } from '../../../../dashboard/app/worker/account/alert-calls.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import {
  administratorsAt,
  createTeam,
  DAY_MS,
  keyHolders,
  openRegion,
  wait,
} from '../../sdk/support/region.ts';
import { until } from '../../../until.ts';
import { fakeWorkerContext } from './helpers.ts';

const { 'alerts.getWorklist': worklist, 'alerts.acknowledge': acknowledge } = alertCalls;
const { network, join, gp, partner, practice } = await openRegion();

beforeEach(() => void vi.setSystemTime(network.timeMs));
afterEach(() => vi.useRealTimers());

/** Stands in for the node's store of saved views, which the in-memory network lacks. */
const savedViews = new Map();

function newDevice(person) {
  const client = network.client(person.keys);
  const prefix = toHex(person.keys.id);
  client.account.keepView = async (name, view) => void savedViews.set(prefix + name, view);
  client.account.lastView = async (name) => savedViews.get(prefix + name);
  return fakeWorkerContext(client, 'doctor');
}

async function putInCharge(owner, doctor) {
  await administratorsAt(network, 0)[0].care.assign(owner.keys.id, doctor.keys.id);
  await owner.care.acceptAssignment(doctor.keys.id);
}

/** Puts a patient into care, and returns two clinicians who are responsible for her urgent values. */
async function atHomeTeam(owner, patient) {
  await owner.carePeriods.setHomeTeam({ patient, team: practice });
  return [gp, partner];
}

let patientCount = 0;

async function newPatient(route) {
  const owner = await join(`patient ${++patientCount}`, 'patient', 0);
  const { id } = owner.keys;
  const patient = toHex(id);
  const writePulse = async (value) => {
    const about = { subject: 'Patient/1', effective: new Date().toISOString() };
    return toHex((await owner.createResource(measure(HEART_RATE, { value }, about))).recordId);
  };
  await writePulse(70);
  const [clinician, colleague] = await route(owner, id);
  const openPage = newDevice(clinician);
  return {
    id,
    writePulse,
    setConsent: (isOn) => owner.alerts.setNotices(id, isOn),
    acknowledge: (...records) => acknowledge(openPage, { patient, records }),
    /**
     * Checks that the records are listed on an open page, on a new device of the same clinician, and on a
     * colleague's device.
     */
    async expectListed(...records) {
      for (const device of [openPage, newDevice(clinician), newDevice(colleague)]) {
        const chart = (await worklist(device)).charts.find((one) => one.patient === patient);
        expect(new Set(chart?.alerts.flatMap((alert) => alert.records))).toEqual(new Set(records));
      }
    },
  };
}

it('marks a patient as not checked if the doctor lacks her keys, and does not unlock a summary-only record', async () => {
  const covered = await newPatient(async (owner, patient) => {
    await putInCharge(owner, partner);
    const untilMs = network.timeMs + DAY_MS;
    await partner.submit('cover.create', { patient, doctors: [gp.keys.id], untilMs });
    return [gp, partner];
  });
  const summarised = await newPatient(async (owner, patient) => {
    await owner.carePeriods.open({ patient, team: practice, scope: 'summary' });
    return [gp, partner];
  });
  const { withoutKeys } = await worklist(newDevice(gp));
  expect(withoutKeys).toMatchObject([{ patient: toHex(covered.id) }]);
  expect(keyHolders(network, summarised.id)).toEqual([]);
});

it('keeps an urgent value on the worklist after its notice is evicted from the ledger’s list', async () => {
  const patient = await newPatient(atHomeTeam);
  await patient.setConsent(true);
  const fast = [];
  while (fast.length < NOTICES_MAX - 1) fast.push(await patient.writePulse(192));
  const slow = await patient.writePulse(25);
  await patient.acknowledge(...fast, await patient.writePulse(192));
  await patient.expectListed(slow);
});

it('does not request the keys of a team’s patient with no pending items until a new record arrives', async () => {
  const patient = await newPatient(atHomeTeam);
  await patient.setConsent(true);
  await patient.expectListed();
  const holders = keyHolders(network, patient.id);
  wait(network, 2 * DAY_MS);
  vi.setSystemTime(network.timeMs);
  await patient.expectListed();
  expect(keyHolders(network, patient.id)).toHaveLength(holders.length);
  await patient.expectListed(await patient.writePulse(192));
});

function pass(days) {
  wait(network, days * DAY_MS);
  vi.setSystemTime(network.timeMs);
}

it('finds a weeks-old urgent value without a cached list, and shows it until the team acknowledges it', async () => {
  const doctors = [await join('rural doctor', 'doctor', 0), await join('her partner', 'doctor', 0)];
  const team = await createTeam(network, 'Rural practice', 0, doctors);
  const teamCheckMs = () => STATE.teamCheck.read((key) => network.state.get(key), team)?.throughMs;
  const patient = await newPatient(async (owner, id) => {
    await owner.carePeriods.setHomeTeam({ patient: id, team });
    return doctors;
  });
  pass(8);
  await patient.expectListed();
  await until(() => expect(teamCheckMs()).toBeDefined());
  const value = await patient.writePulse(192);
  const writtenMs = network.timeMs;
  for (const days of [40, 20]) {
    pass(days);
    savedViews.clear();
    await patient.expectListed(value);
    expect(teamCheckMs()).toBeLessThan(writtenMs);
  }
  await patient.acknowledge(value);
  await patient.expectListed();
  const unlocked = keyHolders(network, patient.id).length;
  await until(() => expect(teamCheckMs()).toBeGreaterThan(writtenMs));
  savedViews.clear();
  await patient.expectListed();
  expect(keyHolders(network, patient.id)).toHaveLength(unlocked);
});

it('a doctor’s page makes only one small state request after a block that concerns another person', async () => {
  await newPatient(atHomeTeam);
  const page = newDevice(gp);
  const calls = [
    worklist,
    doctorCalls['doctor.countProfessionalTasks'],
    accountAlertCalls['account.pendingAlertKinds'],
  ];
  const refresh = () => Promise.all(calls.map((call) => call(page)));
  const before = await refresh();
  await join('a stranger', 'patient', 2);
  network.requests.length = 0;
  expect(await refresh()).toEqual(before);
  const reads = network.requests.filter(({ path }) => path !== '/advice');
  expect(reads.map(({ path }) => path)).toEqual(['/state']);
});
