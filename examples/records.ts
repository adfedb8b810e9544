/**
 * An app that writes a measurement into its user's record and reads her measurements back.
 * Run: `node records.ts <node> <genesis file> <account> <passphrase file> [members]`; below Node 24, name it `records.mjs`.
 */
import { readFileSync } from 'node:fs';
import { connect, utf8 } from 'phr-mesh';
import { createNativeBackend } from 'phr-mesh/native';

const [node = '', genesisFile = '', name = '', passphraseFile = '', members] = process.argv.slice(2);
const [passphrase = ''] = readFileSync(passphraseFile, 'utf8').split('\n');
const client = await connect({
  node,
  genesis: new Uint8Array(readFileSync(genesisFile)), // from a source that you trust
  unlock: { kind: 'passphrase', name, passphrase },
  members, // needed once institutions have joined or left: see docs/SDK.md
  backend: await createNativeBackend(), // five times faster than the one for browsers
});
const patient = client.keys.id;

const now = new Date().toISOString();
const weight = {
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '29463-7', display: 'Body weight' }] },
  effectiveDateTime: now,
  valueQuantity: { value: 71.4, unit: 'kg', system: 'http://unitsofmeasure.org', code: 'kg' },
};
const record = {
  resource: utf8(JSON.stringify(weight)),
  category: 'vital-signs',
  month: now.slice(0, 7),
  keywords: ['loinc:29463-7', 'weight'],
};
await client.records.upload({ patient, records: [record] });

const { hits } = await client.records.search({
  patient,
  categories: ['vital-signs'],
  months: [record.month],
  keywords: 'weight',
});
for (const { resource } of await client.records.openAll(hits))
  console.log(new TextDecoder().decode(resource));
