import type { Page } from 'playwright-core';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { signInWithForm, type DashboardFixture } from './dashboard-fixture.ts';

export const PATIENT_PASSPHRASE = 'twelve cranes above the reeds';

/** A patient with an account, two doctors with names, and a browser that is signed in as the patient. */
export interface PatientFixture {
  fixture: DashboardFixture;
  page: Page;
  maria: PhrClient;
  alice: PhrClient;
  bob: PhrClient;
  downloadsOf: (act: () => Promise<void>) => Promise<{ name: string; bytes: Uint8Array }>;
}

async function join(
  fixture: DashboardFixture,
  name: string,
  role: 'patient' | 'doctor',
  names: { given: string; family: string },
): Promise<PhrClient> {
  const client = await fixture.client(name);
  const profile = { ...emptyProfile, ...names, speciality: role === 'doctor' ? 'Cardiology' : '' };
  const { person } = await client.people.register({ role, home: client.nodeId, profile });
  await fixture.approve(Buffer.from(person.id).toString('hex'));
  await client.signIn();
  return client;
}

export async function openPatientFixture(fixture: DashboardFixture): Promise<PatientFixture> {
  const maria = await join(fixture, 'maria', 'patient', { given: 'Maria', family: 'Keller' });
  const alice = await join(fixture, 'alice', 'doctor', { given: 'Alice', family: 'Berg' });
  const bob = await join(fixture, 'bob', 'doctor', { given: 'Bob', family: 'Whitfield' });
  // A node accepts each combination of name and passphrase only once.
  const name = fixture.group === undefined ? 'maria' : `maria-${fixture.group.replaceAll(' ', '-')}`;
  await maria.account.addPassphrase({ name, passphrase: PATIENT_PASSPHRASE });
  const admin = await fixture.client(fixture.node('north').administrators[0]!);
  await admin.signIn();
  await admin.care.assign(maria.keys.id, alice.keys.id);
  const { page } = await fixture.window({ acceptDownloads: true, timezoneId: 'Europe/Berlin' });
  await signInWithForm(page, name, PATIENT_PASSPHRASE);
  await page.waitForURL((url) => url.pathname === '/patient');
  const downloadsOf = async (act: () => Promise<void>) => {
    const [download] = await Promise.all([page.waitForEvent('download'), act()]);
    const chunks: Buffer[] = [];
    for await (const chunk of await download.createReadStream()) chunks.push(chunk as Buffer);
    return { name: download.suggestedFilename(), bytes: new Uint8Array(Buffer.concat(chunks)) };
  };
  return { fixture, page, maria, alice, bob, downloadsOf };
}
