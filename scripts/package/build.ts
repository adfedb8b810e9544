/**
 * Builds the package in `lib/`: the program and the client SDK as bundled JavaScript, their declarations, and the pages.
 * Its folders have the names of the source folders, so relative paths work in both. npm runs this as `prepare`, before
 * packing and when it installs from a git address.
 */
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBuilt, withBuildLock } from '#dashboard/build';
import { FHIR_FIXTURES } from '../devnet/entry-points.ts';
import { bundle, bundlePrograms, ROOT } from './bundle.ts';
import { updateManual } from './manual.ts';
import { writeSdk } from './sdk.ts';
import { hashInputs, isPackageCurrent, LIB, writeStamp } from './stamp.ts';
import { listComponents, writeThirdPartyFiles } from './third-party.ts';

/** The build writes here and renames the folder when it is complete, so `lib/` is never half built. */
const STAGED = `${LIB}.new`;
const REPLACED = `${LIB}.old`;
/** Files that only the build and its tests read. */
const NOT_SERVED = /(?:chunks\.json|inputs\.sha256)$/;

const manifestOf = (file: string): unknown => JSON.parse(readFileSync(file, 'utf8'));

/** The modules in the pages' scripts and styles, relative to the checkout. */
function pageModules(): string[] {
  const chunks = manifestOf(join(ROOT, 'dashboard/dist/chunks.json')) as Record<
    string,
    { modules: string[] }
  >;
  return Object.values(chunks).flatMap(({ modules }) => modules);
}

/** The text of `phr --help`, in colour, which `phr.cjs` prints without loading the program. */
async function writeHelp(): Promise<void> {
  const { runCli } = await import('#cli');
  const out = (text: string): void => writeFileSync(join(STAGED, 'node/help.txt'), text, { flag: 'a' });
  const fail = (): never => {
    throw new Error('the help could not be written');
  };
  await runCli(['--help'], { out, err: fail, hasColors: true, cwd: ROOT, signal: AbortSignal.abort() }, fail);
}

async function writePackage(): Promise<void> {
  const modules = await Promise.all([
    bundlePrograms(STAGED),
    writeSdk(STAGED),
    bundle(STAGED, 'scripts/devnet/canary/traffic-recorder.ts', 'node'),
    bundle(STAGED, 'scripts/devnet/hospital/main.ts', 'node'),
    bundle(STAGED, 'scripts/devnet/demo/verify-audit.ts', 'node'),
  ]);
  writeThirdPartyFiles(ROOT, STAGED, listComponents(ROOT, [...modules.flat(), ...pageModules()]));
  updateManual(ROOT, STAGED);
  await writeHelp();
  const pages = join(ROOT, 'dashboard/dist');
  cpSync(pages, join(STAGED, 'dashboard/dist'), {
    recursive: true,
    filter: (file) => !NOT_SERVED.test(file),
  });
  for (const name of readdirSync(FHIR_FIXTURES).filter((file) => file !== 'hl7'))
    cpSync(join(FHIR_FIXTURES, name), join(STAGED, 'tests/fixtures/fhir', name));
  cpSync(join(import.meta.dirname, 'phr.cjs'), join(STAGED, 'node/phr.cjs'));
}

async function replacePackage(): Promise<void> {
  const cleanUp = (): void => {
    for (const folder of [STAGED, REPLACED]) rmSync(folder, { recursive: true, force: true });
  };
  // Hash first, so that a file that is edited during the build leaves it out of date.
  const inputsHash = hashInputs(ROOT);
  cleanUp();
  try {
    await writePackage();
    writeStamp(STAGED, inputsHash);
    if (existsSync(LIB)) renameSync(LIB, REPLACED);
    renameSync(STAGED, LIB);
  } finally {
    cleanUp();
  }
}

await ensureBuilt(() => console.error('building the pages'));
await withBuildLock(async () => {
  // Programs may be running from an up-to-date `lib/`, so it is not replaced.
  if (isPackageCurrent()) return updateManual(ROOT, LIB);
  console.error('building the package');
  await replacePackage();
});
