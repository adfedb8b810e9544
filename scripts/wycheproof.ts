/**
 * The Wycheproof test vectors (Apache-2.0), pinned by commit and checksum. `npm run vectors` downloads them into
 * node_modules. It needs no root and installs nothing.
 */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MINUTE_MS } from '#base';

const COMMIT = 'ee7b4f7';
const UPSTREAM = `https://raw.githubusercontent.com/C2SP/wycheproof/${COMMIT}/testvectors_v1`;
/** Debian keeps only the newest version of its package, which is usable as long as the checksums match. */
const DEBIAN = {
  name: 'golang-github-c2sp-wycheproof-dev',
  suite: 'forky',
  folder: 'usr/share/gocode/src/github.com/c2sp/wycheproof/testvectors_v1',
};
const SHA256 = {
  'ed25519_test.json': '70471c053c711731f2195ef4875b60ea7f5d6793939d99058ac12da810cb8e00',
  'x25519_test.json': '35c3f5231cf25cc640b524d403461deee9e49441d5d915a3a25b2c8ff5adbe7d',
  'chacha20_poly1305_test.json': 'fe61d25f90e1bde4461d00eafe61049e5f29bd999f36b766df9cda90906ad53d',
  'xchacha20_poly1305_test.json': 'a79de072571b90eb40c3a63ce0c7f75dcb4b62323c8870228e1f61dcc61d63a9',
  'aes_gcm_test.json': '985e5ecc172e181eaf49e89508b9470dcf478002eb7e8559c707eb42dc97dfe7',
  'hkdf_sha256_test.json': 'bb2b462a38b251cb52a2aede706d6d4b62b26864f4e80c95497507ddb07c5f1e',
  'mlkem_768_encaps_test.json': '9d4381f94c40853bba430245b94968b7390d9175aacd9f1ae4e250a71c78b713',
  'mlkem_768_keygen_seed_test.json': 'fde5abe284396f4cb3c4610b90d680f0b57782e94c3365c97aee59e24881ebe4',
  'mlkem_768_semi_expanded_decaps_test.json':
    'e4438ab7d4dd7b6ace7165e45aeed4403082f981f86300c8369f69d3d071060a',
  'mlkem_768_test.json': 'c2bc0264a150c3a4399da72701d154672e9f708420cff8f01340ef0b1f17f4f7',
};
const FOLDER = join(import.meta.dirname, '../node_modules/.cache/wycheproof');
const TIMEOUT_MS = 5 * MINUTE_MS;

/** The folder with the vectors. Throws unless every file has its pinned checksum. */
export function findWycheproof(): string {
  const [name] = missingFiles();
  if (name !== undefined)
    throw new Error(
      `The Wycheproof file ${name} is missing or has the wrong checksum. Run "npm run vectors".`,
    );
  return FOLDER;
}

function missingFiles(): string[] {
  return Object.entries(SHA256).flatMap(([name, checksum]) => {
    const path = join(FOLDER, name);
    return existsSync(path) && hash('sha256', readFileSync(path)) === checksum ? [] : [name];
  });
}

/** Unpacks the package from the machine's own Debian mirror. Package lists go to a temporary folder. */
function downloadFromDebian(): void {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-wycheproof-'));
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe', timeout: TIMEOUT_MS });
  try {
    const mirrors = run('apt-get', 'indextargets', '--no-release-info', '--format', '$(REPO_URI)');
    const mirror = /^\w+:\/\/[^/]+\/debian\/$/m.exec(mirrors)?.[0];
    if (mirror === undefined) throw new Error('apt has no Debian mirror');
    const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
    writeFileSync(join(cwd, 'sources.list'), `deb [signed-by=${keyring}] ${mirror} ${DEBIAN.suite} main\n`);
    mkdirSync(join(cwd, 'lists/partial'), { recursive: true });
    const options = [
      `Dir::Etc::sourcelist=${cwd}/sources.list`,
      'Dir::Etc::sourceparts=-',
      `Dir::State::lists=${cwd}/lists`,
      `Dir::Cache=${cwd}`,
      'Acquire::Languages=none',
    ].flatMap((option) => ['-o', option]);
    run('apt-get', ...options, 'update');
    run('apt-get', ...options, 'download', DEBIAN.name);
    run('dpkg-deb', '--extract', ...globSync('*.deb', { cwd }), '.');
    for (const name of missingFiles()) copyFileSync(join(cwd, DEBIAN.folder, name), join(FOLDER, name));
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

async function downloadFromUpstream(): Promise<void> {
  for (const name of missingFiles()) {
    const response = await fetch(`${UPSTREAM}/${name}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (!response.ok) throw new Error(`${response.url} answered ${response.status}`);
    writeFileSync(join(FOLDER, name), await response.bytes());
  }
}

if (import.meta.main) {
  mkdirSync(FOLDER, { recursive: true });
  // Try Debian first, since build machines can often reach only package mirrors. GitHub is the fallback,
  // because Debian drops old versions while the upstream commit stays available.
  const sources = { Debian: downloadFromDebian, GitHub: downloadFromUpstream };
  for (const [source, download] of Object.entries(sources)) {
    if (missingFiles().length === 0) break;
    console.log(`Downloading Wycheproof ${COMMIT} from ${source}.`);
    try {
      await download();
    } catch (error) {
      console.error(String(error));
    }
  }
  const missing = missingFiles();
  if (missing.length === 0) console.log(`Wycheproof ${COMMIT} is in ${FOLDER}.`);
  else {
    console.error(`No source had these files with their pinned checksums: ${missing.join(', ')}.`);
    process.exitCode = 1;
  }
}
