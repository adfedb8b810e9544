/**
 * An app that writes a measurement into its user's record and reads her measurements back.
 * Run: `node records.ts <node> <genesis file> <account> <passphrase file> [members]`.
 */
import { readFileSync } from 'node:fs';
import { connect } from 'phr-mesh';

const [node = '', genesisFile = '', name = '', passphraseFile = '', members] = process.argv.slice(2);
const [passphrase = ''] = new TextDecoder().decode(readFileSync(passphraseFile)).split(/\r?\n/);
const client = await connect({
  node,
  genesis: readFileSync(genesisFile), // from a source that you trust
  unlock: { kind: 'passphrase', name, passphrase },
  members, // needed once institutions have joined or left: see docs/SDK.md
});

const chart = client.chart();
await chart.create({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '29463-7', display: 'Body weight' }] },
  effectiveDateTime: new Date().toISOString(),
  valueQuantity: { value: 71.4, unit: 'kg', system: 'http://unitsofmeasure.org', code: 'kg' },
});

const { entries, complete } = await chart.search({ type: 'Observation', text: 'weight' });
for (const { resource } of entries) console.log(JSON.stringify(resource));
if (!complete) console.error('Some measurements may be missing.');
