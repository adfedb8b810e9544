/**
 * A recall list as CSV: the doctor's patients with diabetes whose HbA1c is above 64 mmol/mol, older than six months, or missing.
 * Run: `node recall.ts <node> <genesis file> <keystore> <passphrase file> [members] > recall.csv`.
 */
import { readFileSync } from 'node:fs';
import { connect, derivePersonKeys, nobleBackend, unwrapRoot } from 'phr-mesh';

const [node = '', genesisFile = '', keystore = '', passphraseFile = '', members] = process.argv.slice(2);
const [passphrase = ''] = new TextDecoder().decode(readFileSync(passphraseFile)).split(/\r?\n/);
const doctor = await connect({
  node,
  genesis: readFileSync(genesisFile), // from a source that you trust
  keys: derivePersonKeys(nobleBackend, await unwrapRoot({ wrapped: readFileSync(keystore), passphrase })),
  members, // needed once institutions have joined or left: see docs/SDK.md
});

const { csv, unchecked } = await doctor.recall(
  { condition: 'diabetes', test: 'HbA1c', above: 64, unit: 'mmol/mol', olderThanMonths: 6 },
  { onProgress: ({ done, total }) => console.error(`Checked ${done} of ${total} patients.`) },
);
process.stdout.write(csv);
if (unchecked.length > 0) {
  console.error(`Charts that could not be checked: ${unchecked.length}. The last rows name them.`);
  process.exitCode = 1;
}
