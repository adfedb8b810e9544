import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import { ClientError, resourceRecord, type UploadRecord } from '#client/sdk';
import { seededAccounts } from '../../../scripts/devnet/scenario/accounts.ts';
import { ScenarioCast } from '../../../scripts/devnet/scenario/cast.ts';
import { generateChart } from '../../../scripts/devnet/scenario/clinic-chart.ts';
import {
  CLINIC_PEOPLE,
  clinicProfile,
  type ClinicPerson,
} from '../../../scripts/devnet/scenario/clinic-people.ts';
import { requireDevnetState } from '../../../scripts/devnet/state-file.ts';
import { launchChromium } from '../../e2e/dashboard/support/chromium.ts';

/**
 * The first pages of a doctor with many patients and of a patient with a long record, in Chromium, after they have signed in:
 *
 *   npm run devnet -- up --scenario clinic --detach
 *   node tests/bench/dashboard/home-page-browser.ts [patients, default 200] [records, default 5000] [data directory of the devnet]
 *
 * It admits the patients and writes the records first, some minutes, unless it has done so on this network. Each person comes on
 * two devices, twice on each; on the first nothing was ever shown before.
 */
const PATIENTS = Number(process.argv[2] ?? 200);
const RECORDS = Number(process.argv[3] ?? 5000);
const DATA = process.argv[4] ?? '.devnet';
const AT_ONCE = 12;
const DAY_MS = 24 * 3_600_000;
const WAIT_MS = 60_000;
const DOCTOR = 'alice-berg';
const PATIENT = 'luna-mccullough';

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const { plan } = requireDevnetState(DATA);
const cast = new ScenarioCast(DATA, plan);

/** A node takes only so many applications from one address at a time. */
async function inTurn(ask: () => Promise<unknown>): Promise<void> {
  try {
    await ask();
  } catch (error) {
    if (!(error instanceof ClientError) || error.api?.code !== 'rate-limited') throw error;
    await delay(Number(error.api.facts?.['retryAfterMs'] ?? 1_000));
    await inTurn(ask);
  }
}

async function admit(number: number): Promise<void> {
  const account = `first-page-${number}`;
  const named = {
    given: `Given${number}`,
    family: `Family${number}`,
    birthDate: '1970-02-03',
    gender: 'female',
  };
  const person = { account, role: 'patient', home: 'north', outcome: 'active', ...named } as ClinicPerson;
  await cast.begin(account, 'north');
  const [client, office] = [cast.client(account), cast.client('north-admin-1')];
  const [patient, doctor] = [client.keys.id, cast.id(DOCTOR)];
  const application = {
    role: 'patient',
    home: cast.nodeId('north'),
    profile: clinicProfile(person),
  } as const;
  await inTurn(() => client.people.register(application));
  await office.people.approve(patient);
  await office.care.assign(patient, doctor);
  await client.care.acceptAssignment(doctor);
  await client.records.upload({
    patient,
    records: generateChart(person, { seed: plan.seed, endMs: Date.now() }),
  });
}

/** Her chart again and again, each time some days earlier. */
function longRecord(person: ClinicPerson, count: number): UploadRecord[] {
  const results = generateChart(person, { seed: plan.seed, endMs: Date.now() })
    .map(({ resource }) => JSON.parse(new TextDecoder().decode(resource)) as Record<string, unknown>)
    .filter((one) => one['resourceType'] === 'Observation' && typeof one['effectiveDateTime'] === 'string');
  return Array.from({ length: count }, (_, i) => {
    const result = results[i % results.length] ?? {};
    const round = 1 + Math.floor(i / results.length);
    const timeMs = Date.parse(String(result['effectiveDateTime'])) - round * 11 * DAY_MS;
    const resource = { ...result, id: `again-${i}`, effectiveDateTime: new Date(timeMs).toISOString() };
    return resourceRecord(resource);
  });
}

async function fill(): Promise<void> {
  for (const account of ['north-admin-1', DOCTOR, PATIENT]) await cast.begin(account, 'north');
  const mine = await cast.client(DOCTOR).care.patients(cast.id(DOCTOR));
  if (mine.length > PATIENTS / 2) return;
  const left = Array.from({ length: PATIENTS }, (_, i) => i).values();
  const admitting = Array.from({ length: AT_ONCE }, async () => {
    for (const number of left) await admit(number);
  });
  const person = CLINIC_PEOPLE.find(({ account }) => account === PATIENT);
  const records = person === undefined ? [] : longRecord(person, RECORDS);
  const patient = cast.id(PATIENT);
  for (let i = 0; i < records.length; i += 512)
    await cast.client(PATIENT).records.upload({ patient, records: records.slice(i, i + 512) });
  await Promise.all(admitting);
  print(`${PATIENTS} patients and ${RECORDS} records written`);
}

interface Visitor {
  readonly account: string;
  readonly title: string;
  /** What the page is for. */
  readonly shows: RegExp;
  /** Stands there until all has been looked through. */
  readonly until: string;
}

async function visit(
  browser: Browser,
  { account, title, shows, until }: Visitor,
  device: number,
): Promise<void> {
  const one = seededAccounts(plan, 'clinic').find(({ name }) => name === account);
  if (one === undefined) throw new Error(`no ${account} on this network`);
  const context = await browser.newContext({ baseURL: one.url, locale: 'en-GB' });
  for (const time of ['first', 'second']) {
    const page = await context.newPage();
    await page.goto('/');
    await page.getByLabel('Account name').fill(account);
    await page.getByLabel('Passphrase').fill(one.passphrase);
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    await page.waitForURL(`**/${one.role}`, { waitUntil: 'commit' });
    const sinceMs = performance.now();
    // A locator looks again only each half second.
    const after = async (text: string, isThere = true): Promise<string> => {
      await page.waitForFunction(
        ([source, wanted]) =>
          new RegExp(source, 'i').test(document.querySelector('main:has(h1)')?.textContent ?? '') === wanted,
        [text, isThere] as const,
        { timeout: WAIT_MS, polling: 50 },
      );
      return ((performance.now() - sinceMs) / 1000).toFixed(1);
    };
    const [heading, names, whole] = [
      await after(title),
      await after(shows.source),
      await after(until, false),
    ];
    print(
      `${account}, device ${device}, ${time} visit: heading ${heading}, names ${names}, whole ${whole} s`,
    );
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByLabel('Passphrase').waitFor();
    await page.close();
  }
  await context.close();
}

await fill();
print(`load ${loadavg()[0]?.toFixed(1)}`);
const browser = await launchChromium();
for (const visitor of [
  { account: DOCTOR, title: 'Worklist', shows: /family\d+/i, until: 'Checking for new records' },
  { account: PATIENT, title: 'Your health at a glance', shows: /mccullough/i, until: 'still being read' },
])
  for (const device of [1, 2]) await visit(browser, visitor, device);
await browser.close();
process.exit(0);
