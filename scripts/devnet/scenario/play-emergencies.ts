import { randomUUID } from 'node:crypto';
import { HOUR_MS } from '#base';
import type { UploadRecord } from '#client/sdk';
import { encodeSummary, parseResource } from '#client/clinical';
import { DevnetError } from '../devnet-error.ts';
import { generateChart } from './clinic-chart.ts';
import type { ClinicPlan, PlannedEmergency } from './clinic-plan.ts';
import type { ScenarioContext } from './play-clinic.ts';
import { listedPatient } from './clinic-people.ts';

/** The auditor, who has countersigned no emergency. */
const REVIEWER = 'ada-nilsen';
const LIFETIME_MS = 4 * HOUR_MS;

/** Two patients opt in. Emergencies are left awaiting a countersignature, awaiting review, and reviewed. */
export async function playEmergencies(context: ScenarioContext): Promise<void> {
  const { plan } = context;
  const heights = await Promise.all(plan.optedIn.map((patient) => optIn(context, patient)));
  const doctors = [...new Set(plan.emergencies.map(({ doctor }) => doctor))];
  await Promise.all(
    doctors.map((doctor) => context.cast.waitForHeight(doctor, Math.max(...heights), context.signal)),
  );
  await Promise.all(plan.emergencies.map((planned) => playEmergency(context, planned)));
}

async function optIn({ cast, plan, signal }: ScenarioContext, account: string): Promise<number> {
  const [client, patient] = [cast.client(account), cast.id(account)];
  await client.records.upload({ patient, records: [summaryOf(account, plan)] }, { signal });
  return (await client.emergencies.optIn({ patient }, { signal })).height;
}

/** The emergency summary, filed where the pages store and update it. */
function summaryOf(account: string, plan: ClinicPlan): UploadRecord {
  const urn = (): string => `urn:uuid:${randomUUID()}`;
  const [patient, ...entries] = plan.people
    .filter((person) => person.account === account)
    .flatMap((person) => generateChart(person, plan))
    .map(({ resource }) => ({ fullUrl: urn(), resource: parseResource(resource) }))
    // Include only the key information, because a doctor's page does not refresh a summary that has more
    // content than the page would write itself.
    .filter(
      ({ resource }) => resource.resourceType !== 'Observation' || resource['id'] === 'visit-0-blood-group',
    );
  if (patient === undefined) throw new DevnetError('scenario-failed', [`${account} has no chart`]);
  const init = { documentId: urn(), compositionId: urn(), author: patient.fullUrl, timeMs: Date.now() };
  const resource = encodeSummary({ ...init, patient, entries });
  return { resource, category: 'emergency', month: 'all', keywords: ['type:bundle', 'summary:emergency'] };
}

async function playEmergency({ cast, signal }: ScenarioContext, planned: PlannedEmergency): Promise<void> {
  const { reason, state } = planned;
  // As on the page, the reason starts with the patient's name, and the auditor can read it too.
  const { name, born } = listedPatient(planned.patient);
  const text = `${name} (${born}): ${planned.text}`;
  const readers = [cast.id(REVIEWER)];
  const doctor = cast.client(planned.doctor);
  const asked = { patient: cast.id(planned.patient), reason, text, readers, lifetimeMs: LIFETIME_MS };
  const { emergency, height } = await doctor.emergencies.request(asked, { signal });
  if (state === 'requested') return;
  await cast.waitForHeight(planned.countersignedBy, height, signal);
  const vouched = await cast.client(planned.countersignedBy).emergencies.countersign(emergency, { signal });
  await cast.waitForHeight(planned.doctor, vouched.height, signal);
  const ended = await doctor.emergencies.end(emergency, { signal });
  if (state !== 'reviewed') return;
  await cast.waitForHeight(REVIEWER, ended.height, signal);
  await cast.client(REVIEWER).emergencies.review(emergency, 'justified', { signal });
}
