/**
 * Builds the package in `lib/`: the program and the client SDK as bundled JavaScript, their declarations, and the pages.
 * Its folders have the names of the source folders, so relative paths work in both. npm runs this as `prepare`, before
 * packing and when it installs from a git address.
 */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FHIR_FIXTURES } from '../devnet/entry-points.ts';
import { writeSdkManifest } from './sdk-manifest.ts';
import { hashInputs, hasStamp, MANUAL_FILES, writeStamp } from './stamp.ts';
import { listComponents, writeThirdPartyFiles } from './third-party.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const LIB = join(ROOT, 'lib');
/** The build writes here and renames the folder when it is complete, so `lib/` is never half built. */
const STAGED = `${LIB}.new-${process.pid}`;
/**
 * This package contains native binaries for each platform, so npm installs it as a dependency instead of it
 * being bundled.
 */
const NATIVE = 'sodium-native';
/** Files that only the build and its tests read. */
const NOT_SERVED = /(?:chunks\.json|inputs\.sha256)$/;

const builtins = new Set(builtinModules);
/** Leaves the dashboard's build code out of the bundle, since the package ships its pages already built. */
const SKIP_DASHBOARD_BUILD = {
  name: 'pages-are-built',
  resolveId: (id: string) => (id === '#dashboard/build' ? id : null),
  load: (id: string) =>
    id === '#dashboard/build' ? 'export const ensureBuilt = () => Promise.resolve(false);' : null,
};
const NATIVE_ENTRY = 'crypto/native.ts';
/**
 * Makes the native backend throw the SDK's own `CryptoError`, because `instanceof` would not recognise a
 * bundled copy.
 */
const SHARE_ERROR_CLASS = {
  name: 'share-error-class',
  resolveId: (id: string) =>
    id.endsWith('/crypto-error.ts') ? { id: '../client/index.js', external: true } : null,
};
const PDF_ENTRY = 'client/clinical/import/documents/pdf-library.ts';
/** Every bundle with the SDK can read PDFs. They share one copy of PDF.js, which is loaded with the first PDF. */
const sharePdfLibrary = (outputFolder: string) => ({
  name: 'share-pdf-library',
  resolveId: (id: string) =>
    id === './pdf-library.ts'
      ? { id: `./${relative(outputFolder, 'client/pdf-library.js').replaceAll(sep, '/')}`, external: true }
      : null,
});
/** The polyfills for the SDK. The program ships with its own Node, but the SDK runs on the user's version. */
const POLYFILLS_FILE = fileURLToPath(new URL('polyfills.ts', import.meta.url));
const POLYFILLS: Record<string, [string, string]> = {
  'Map.groupBy': [POLYFILLS_FILE, 'groupBy'],
  'Object.groupBy': [POLYFILLS_FILE, 'groupIntoObject'],
  'Promise.withResolvers': [POLYFILLS_FILE, 'withResolvers'],
};
const isExternal = (id: string): boolean => id.startsWith('node:') || builtins.has(id) || id === NATIVE;

const manifestOf = (file: string): unknown => JSON.parse(readFileSync(file, 'utf8'));

/** Code that every command needs goes into one file; the rest is loaded on demand. */
const CODE_SPLITTING = { groups: [{ name: 'program', tags: ['$initial' as const] }] };

/**
 * Bundles an entry into one file, or into chunks. An entry with a top-level `await` cannot be split, because
 * it would deadlock with its chunks. Returns the bundled modules, relative to the checkout.
 */
async function bundle(
  entry: string,
  platform: 'node' | 'browser',
  codeSplitting: false | typeof CODE_SPLITTING = false,
  outputFolder = dirname(entry),
): Promise<string[]> {
  const { rolldown } = await import('rolldown');
  const build = await rolldown({
    input: join(ROOT, entry),
    platform,
    // For browsers, a library's `browser` field replaces Node's modules, as dicom-parser's does for `zlib`.
    external: platform === 'node' ? isExternal : [],
    plugins: [
      SKIP_DASHBOARD_BUILD,
      sharePdfLibrary(outputFolder),
      entry === NATIVE_ENTRY && SHARE_ERROR_CLASS,
    ],
    ...(platform === 'browser' && { transform: { inject: POLYFILLS } }),
    logLevel: 'silent',
  });
  const { output } = await build.generate({ format: 'esm', codeSplitting });
  await build.close();
  const folder = join(STAGED, outputFolder);
  mkdirSync(folder, { recursive: true });
  const all = output.filter((one) => one.type === 'chunk');
  // Even without splitting, the bundler emits chunks for dynamic imports that the entry never reaches.
  const files = codeSplitting === false ? all.slice(0, 1) : all;
  for (const { fileName, code } of files) writeFileSync(join(folder, fileName), code);
  const left = new Set(all.slice(files.length).map(({ fileName }) => fileName));
  if (
    files.some(({ imports, dynamicImports }) =>
      [...imports, ...dynamicImports].some((name) => left.has(name)),
    )
  )
    throw new Error(`${entry} is more than one file`);
  return files.flatMap(({ modules }) =>
    Object.keys(modules)
      .filter((id) => !id.startsWith('\0'))
      .map((id) => relative(ROOT, id).replaceAll(sep, '/')),
  );
}

/** The modules in the pages' scripts and styles, relative to the checkout. */
function pageModules(): string[] {
  const chunks = manifestOf(join(ROOT, 'dashboard/dist/chunks.json')) as Record<
    string,
    { modules: string[] }
  >;
  return Object.values(chunks).flatMap(({ modules }) => modules);
}

function writeDeclarations(): void {
  const compiler = join(ROOT, 'node_modules/.bin/tsc');
  const args = ['-p', join(ROOT, 'scripts/package'), '--outDir', join(STAGED, 'types')];
  const { status } = spawnSync(compiler, args, { stdio: 'inherit', cwd: ROOT });
  if (status !== 0) throw new Error('the declarations of the SDK could not be made');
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
    // Installed service units start the program in `lib/node/`.
    bundle('cli/main.ts', 'node', CODE_SPLITTING, 'node'),
    bundle('client/index.ts', 'browser'),
    bundle(PDF_ENTRY, 'browser', false, 'client'),
    bundle(NATIVE_ENTRY, 'node'),
    bundle('scripts/devnet/main.ts', 'node'),
    bundle('scripts/devnet/actor/main.ts', 'node'),
    bundle('scripts/devnet/canary/traffic-recorder.ts', 'node'),
    bundle('scripts/devnet/hospital/main.ts', 'node'),
    bundle('scripts/devnet/demo/verify-audit.ts', 'node'),
  ]);
  writeThirdPartyFiles(ROOT, STAGED, listComponents(ROOT, [...modules.flat(), ...pageModules()]));
  writeDeclarations();
  writeSdkManifest(ROOT, STAGED);
  await writeHelp();
  const pages = join(ROOT, 'dashboard/dist');
  cpSync(pages, join(STAGED, 'dashboard/dist'), {
    recursive: true,
    filter: (file) => !NOT_SERVED.test(file),
  });
  for (const name of readdirSync(FHIR_FIXTURES).filter((file) => file !== 'hl7'))
    cpSync(join(FHIR_FIXTURES, name), join(STAGED, 'tests/fixtures/fhir', name));
  for (const file of globSync(MANUAL_FILES, { cwd: ROOT })) cpSync(join(ROOT, file), join(STAGED, file));
  for (const name of ['phr.cjs', 'supported-runtime.cjs'])
    cpSync(join(import.meta.dirname, name), join(STAGED, 'node', name));
}

/** Builds `lib/` unless it is up to date. Programs may be running from an up-to-date `lib/`, so it is left untouched. */
async function ensurePackageBuilt(): Promise<void> {
  const { ensureBuilt } = await import('#dashboard/build');
  await ensureBuilt();
  const inputsHash = hashInputs(ROOT);
  if (hasStamp(LIB, inputsHash)) return;
  const replaced = `${LIB}.old-${process.pid}`;
  const cleanUp = (): void => {
    for (const folder of [STAGED, replaced]) rmSync(folder, { recursive: true, force: true });
  };
  cleanUp();
  try {
    await writePackage();
    writeStamp(STAGED, inputsHash);
    // A concurrent build of the same inputs may have finished first.
    if (hasStamp(LIB, inputsHash)) return;
    if (existsSync(LIB)) renameSync(LIB, replaced);
    renameSync(STAGED, LIB);
  } finally {
    cleanUp();
  }
}

await ensurePackageBuilt();
