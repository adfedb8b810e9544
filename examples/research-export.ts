/**
 * A researcher's export: what each patient shares with her for research, as a file of de-identified lines.
 * Run: `node research-export.ts <folder> <node> <genesis file> <account> <passphrase file> [members]`.
 * With a second factor, give a keystore, whose name ends in `.keystore`, in place of the account.
 * It needs `phr` on the path, as in an npm script.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { connect, derivePersonKeys, parseCoveringLetter, toHex, unwrapRoot } from 'phr-mesh';
import { createNativeBackend } from 'phr-mesh/native';

const [folder = '', node = '', genesisFile = '', account = '', passphraseFile = '', members] =
  process.argv.slice(2);
const [passphrase = ''] = new TextDecoder().decode(readFileSync(passphraseFile)).split(/\r?\n/);
const backend = await createNativeBackend();
const root =
  account.endsWith('.keystore') && (await unwrapRoot({ wrapped: readFileSync(account), passphrase }));
const client = await connect({
  node,
  genesis: new Uint8Array(readFileSync(genesisFile)),
  ...(root
    ? { keys: derivePersonKeys(backend, root) }
    : { unlock: { kind: 'passphrase', name: account, passphrase } }),
  members, // needed once institutions have joined or left: see docs/SDK.md
  backend,
});

const person = ['--node', node, '--genesis', genesisFile, root ? '--keystore' : '--account', account];
if (members !== undefined) person.push('--members', members);
for (const { id, patient, expiresAtMs, revokedHeight } of await client.sharing.received()) {
  if (revokedHeight !== null || expiresAtMs < Date.now()) continue;
  // An erased patient's share has ended, although its grant stays on the ledger.
  if ((await client.people.find(patient))?.status === 'revoked') continue;
  await exportShare(id).catch((error: unknown) => {
    console.error(`Share ${toHex(id)} was not exported: ${String(error)}`);
    process.exitCode = 1;
  });
}

async function exportShare(id: Uint8Array): Promise<void> {
  const { terms } = await client.sharing.open(id);
  // A large share has several grants, and the export of the first covers them all.
  if (parseCoveringLetter(terms.keywords).partOf !== '') return;
  const grant = toHex(id);
  const file = join(folder, `${grant}.ndjson`);
  if (!terms.purpose.startsWith('HRESCH') || existsSync(file)) return;
  const what = ['--grant', grant, '--format', 'research', '--out', file];
  try {
    execFileSync('phr', ['export', ...person, '--passphrase-file', passphraseFile, ...what], {
      stdio: 'inherit',
    });
  } catch (error) {
    // If some records are unavailable, the command writes the rest and fails. The next run must not skip the share.
    rmSync(file, { force: true });
    throw error;
  }
}
