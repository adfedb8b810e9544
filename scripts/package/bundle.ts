/** Bundles the entries of the package. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { OutputChunk, RolldownBuild } from 'rolldown';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
/**
 * This package contains native binaries for each platform, so npm installs it as a dependency instead of it
 * being bundled.
 */
const NATIVE = 'sodium-native';
const builtins = new Set(builtinModules);
/** Leaves the dashboard's build code out of the bundle, since the package ships its pages already built. */
const SKIP_DASHBOARD_BUILD = {
  name: 'pages-are-built',
  resolveId: (id: string) => (id === '#dashboard/build' ? id : null),
  load: (id: string) =>
    id === '#dashboard/build' ? 'export const ensureBuilt = () => Promise.resolve(false);' : null,
};
/** The SDK's exports, with checks of their arguments. */
export const SDK_ENTRY = 'client/checked/index.ts';
export const NODE_ENTRY = 'client/node.ts';
export const TESTING_ENTRY = 'testing/index.ts';
export const NATIVE_ENTRY = 'crypto/native.ts';
/**
 * Makes the native backend throw the SDK's own `CryptoError`, because `instanceof` would not recognise a
 * bundled copy.
 */
const SHARE_ERROR_CLASS = {
  name: 'share-error-class',
  resolveId: (id: string) =>
    id.endsWith('/crypto-error.ts') ? { id: '../client/index.js', external: true } : null,
};
/** Takes an import from the application's own SDK, so that another entry has the same clients and errors. */
const shareSdk = (alias: string) => ({
  name: 'share-sdk',
  resolveId: (id: string) => (id === alias ? { id: '../client/index.js', external: true } : null),
});
export const PDF_ENTRY = 'client/clinical/import/documents/pdf-library.ts';
/** Every bundle with the SDK can read PDFs. They share one copy of PDF.js, which is loaded with the first PDF. */
const sharePdfLibrary = (outputFolder: string) => ({
  name: 'share-pdf-library',
  resolveId: (id: string) =>
    id === './pdf-library.ts'
      ? { id: `./${relative(outputFolder, 'client/pdf-library.js').replaceAll(sep, '/')}`, external: true }
      : null,
});
const POLYFILLS_FILE = fileURLToPath(new URL('polyfills.ts', import.meta.url));
export const POLYFILLS: Record<string, [string, string]> = {
  'Map.groupBy': [POLYFILLS_FILE, 'groupBy'],
  'Object.groupBy': [POLYFILLS_FILE, 'groupIntoObject'],
  'Promise.withResolvers': [POLYFILLS_FILE, 'withResolvers'],
};
const isExternal = (id: string): boolean => id.startsWith('node:') || builtins.has(id) || id === NATIVE;

/** The programs that share code. Installed service units start `node/main.js`. */
const PROGRAMS = [
  { name: 'phr', source: 'cli/main.ts', output: 'node/main' },
  { name: 'devnet', source: 'scripts/devnet/main.ts', output: 'scripts/devnet/main' },
  { name: 'actor', source: 'scripts/devnet/actor/main.ts', output: 'scripts/devnet/actor/main' },
];
/** Chunks lie one folder deep, like the source files that find the pages, the manual and package.json. */
const CHUNKS_FOLDER = 'node';

/**
 * Bundles the programs together. Modules that the same programs need at start-up form one chunk, so each program starts
 * from a few files. The rest is loaded on demand. Returns the bundled modules, relative to the checkout.
 */
export async function bundlePrograms(lib: string): Promise<string[]> {
  const { rolldown } = await import('rolldown');
  const input = Object.fromEntries(PROGRAMS.map(({ source, output }) => [output, join(ROOT, source)]));
  await using build = await rolldown({
    input,
    platform: 'node',
    external: isExternal,
    plugins: [SKIP_DASHBOARD_BUILD, sharePdfLibrary(CHUNKS_FOLDER)],
    logLevel: 'silent',
  });
  const files = await moduleFiles(build);
  const programs = PROGRAMS.map(({ name, output }) => ({
    name,
    atStart: staticModules(files, `${output}.js`),
    ever: reachedModules(files, `${output}.js`, (file) => [...file.imports, ...file.dynamicImports]),
  }));
  const chunkName = (id: string): string | null => {
    // An entry starts its program when it is loaded, and a real node has no use for the devnet's modules.
    if (Object.values(input).includes(id) || id.startsWith(join(ROOT, 'scripts'))) return null;
    const names = programs.filter(({ atStart }) => atStart.has(id)).map(({ name }) => name);
    if (names.length === 0) return null;
    // A program that loads this module on demand must not get the rest of another program with it.
    const isShared = programs.some(({ atStart, ever }) => ever.has(id) && !atStart.has(id));
    return [...names, ...(isShared ? ['shared'] : [])].join('-');
  };
  const { output } = await build.write({
    dir: lib,
    chunkFileNames: `${CHUNKS_FOLDER}/[name]-[hash].js`,
    comments: { jsdoc: false },
    codeSplitting: { includeDependenciesRecursively: false, groups: [{ name: chunkName }] },
  });
  const chunks = output.filter((one) => one.type === 'chunk');
  const imported = new Set(chunks.flatMap(({ imports, dynamicImports }) => [...imports, ...dynamicImports]));
  const started = chunks.find(({ isEntry, fileName }) => isEntry && imported.has(fileName));
  if (started !== undefined)
    throw new Error(`a chunk imports ${started.fileName}, and would start that program`);
  return modulesOf(chunks);
}

/** A build as one file for each module, which shows what each imports once unused code is removed. */
export async function moduleFiles(build: RolldownBuild): Promise<Map<string, OutputChunk>> {
  const { output } = await build.generate({ preserveModules: true, preserveModulesRoot: ROOT });
  return new Map(output.filter((one) => one.type === 'chunk').map((one) => [one.fileName, one]));
}

/** The source modules that load together with a file. */
export function staticModules(files: ReadonlyMap<string, OutputChunk>, first: string): Set<string> {
  return reachedModules(files, first, (file) => file.imports);
}

function reachedModules(
  files: ReadonlyMap<string, OutputChunk>,
  first: string,
  importsOf: (file: OutputChunk) => string[],
): Set<string> {
  const names = new Set([first]);
  for (const name of names) {
    const file = files.get(name);
    if (file !== undefined) for (const imported of importsOf(file)) names.add(imported);
  }
  return new Set([...names].flatMap((name) => files.get(name)?.moduleIds ?? []));
}

/** Bundles an entry into one file. Returns the bundled modules, relative to the checkout. */
export async function bundle(
  lib: string,
  entry: string,
  platform: 'node' | 'browser',
  outputFolder: string = dirname(entry),
): Promise<string[]> {
  const { rolldown } = await import('rolldown');
  const isPartOfSdk = entry === NODE_ENTRY || entry === TESTING_ENTRY;
  const build = await rolldown({
    input: join(ROOT, entry),
    platform,
    // For browsers, a library's `browser` field replaces Node's modules, as dicom-parser's does for `zlib`.
    external: platform === 'node' ? isExternal : [],
    plugins: [
      sharePdfLibrary(outputFolder),
      entry === NATIVE_ENTRY && SHARE_ERROR_CLASS,
      entry === TESTING_ENTRY && [SHARE_ERROR_CLASS, shareSdk('#client')],
      entry === NODE_ENTRY && shareSdk('#node/api'),
    ],
    ...(platform === 'browser' && { transform: { inject: POLYFILLS } }),
    // These entries use small parts of the server, and need none of its other imports.
    ...(isPartOfSdk && { treeshake: { moduleSideEffects: false } }),
    logLevel: 'silent',
  });
  const { output } = await build.generate({ format: 'esm', codeSplitting: false });
  await build.close();
  // Even without splitting, the bundler emits chunks for dynamic imports that the entry never reaches.
  const [file, ...others] = output;
  const imported = [...file.imports, ...file.dynamicImports];
  if (others.some(({ fileName }) => imported.includes(fileName)))
    throw new Error(`${entry} is more than one file`);
  const folder = join(lib, outputFolder);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, file.fileName), file.code);
  return modulesOf([file]);
}

function modulesOf(chunks: readonly OutputChunk[]): string[] {
  return chunks
    .flatMap(({ modules }) => Object.keys(modules))
    .filter((id) => !id.startsWith('\0'))
    .map((id) => relative(ROOT, id).replaceAll(sep, '/'));
}
