/**
 * Registers a patient and two doctors, writes a laboratory result and shares it. Run it on a development network only.
 * Run: `node share-result.ts <node> <genesis file> <administrator> <passphrase file> <administrator> <passphrase file>`.
 */
import { readFileSync } from 'node:fs';
import { connect, createAccount } from 'phr-mesh';
import { createNativeBackend } from 'phr-mesh/native';

const [node = '', genesisFile = '', first = '', firstFile = '', second = '', secondFile = ''] =
  process.argv.slice(2);
const network = { node, genesis: readFileSync(genesisFile), backend: await createNativeBackend() };

async function signIn(name: string, passphraseFile: string) {
  const [passphrase = ''] = new TextDecoder().decode(readFileSync(passphraseFile)).split(/\r?\n/);
  return await connect({ ...network, unlock: { kind: 'passphrase', name, passphrase } });
}
const admin = await signIn(first, firstFile);
const secondAdmin = await signIn(second, secondFile);

// 1. Register. A real app has each person store the `recoveryCode` that the call returns.
const { client: maria } = await createAccount({
  ...network,
  profile: { given: 'Maria', family: 'Rossi', birthDate: '1961-04-12' },
});
const { client: alice } = await createAccount({
  ...network,
  role: 'doctor',
  profile: { given: 'Alice', family: 'Meier' },
});
const { client: bob } = await createAccount({
  ...network,
  role: 'doctor',
  profile: { given: 'Bob', family: 'Adeyemi' },
});
const patient = maria.keys.id;

// 2. Approve. A patient needs one administrator, and a doctor needs two.
for (const { keys } of [maria, alice, bob]) await admin.people.approve(keys.id);
for (const { keys } of [alice, bob]) await secondAdmin.people.approve(keys.id);

// 3. Assign and accept. Alice gets the keys of the record only when Maria accepts her.
await admin.care.assign(patient, alice.keys.id);
await maria.care.acceptAssignment(alice.keys.id);

// 4. Write.
const result = {
  resourceType: 'Observation',
  status: 'final',
  category: [
    {
      coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' }],
    },
  ],
  code: { coding: [{ system: 'http://loinc.org', code: '4548-4', display: 'Hemoglobin A1c' }] },
  effectiveDateTime: new Date().toISOString(),
  valueQuantity: { value: 6.1, unit: '%', system: 'http://unitsofmeasure.org', code: '%' },
};
await alice.createResource(result, { patient });

// 5. Share the laboratory results with Bob for 30 days.
const { grant } = await alice.chart({ patient }).share({
  delegate: bob.keys.id,
  categories: ['laboratory'],
  expiresAtMs: Date.now() + 30 * 86_400_000,
  letter: { message: 'Please review her HbA1c.' },
});

// 6. Open. Maria's audit log now shows that Bob read the result.
const { resources } = await bob.searchResources({ grant, text: 'hemoglobin' });
const { lines } = await maria.audit.whoHasSeen(patient);
console.log(JSON.stringify({ resources, audit: lines.map(({ kind }) => kind) }));
