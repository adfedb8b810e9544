import { createHash, randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { brotliCompress, brotliDecompressSync, gzipSync } from 'node:zlib';
import { DIST, loadAssets, servedFiles, SERVICE_WORKER_PATH } from './assets.ts';
import { createBuildManifest } from './build-manifest.ts';
import { assertNoCycle, LOADED_TOGETHER, recordChunks, type Chunks } from './build-chunks.ts';
import { GUIDE_FILES, RENDER_GUIDES } from './build-guides.ts';
import { withBuildLock } from './build-lock.ts';

export { RENDER_GUIDES, withBuildLock };

const DASHBOARD = fileURLToPath(new URL('./', import.meta.url));
const ROOT = fileURLToPath(new URL('../', import.meta.url));
/** The inputs of the app: its own files, the packages of ours that run in a browser, and the dependencies. */
const INPUTS = [
  'dashboard/app',
  'dashboard/build.ts',
  'dashboard/build-chunks.ts',
  'dashboard/build-guides.ts',
  ...GUIDE_FILES,
  'dashboard/assets.ts',
  'dashboard/build-manifest.ts',
  'base',
  'crypto',
  'consensus',
  'node/api',
  'client/sdk',
  'client/clinical',
  'package.json',
  'package-lock.json',
];
const INPUT_FILE = /\.(ts|tsx|css|html|svg|json)$/;
const STAMP = 'inputs.sha256';
/** The hashes of all served files, against which `phr dashboard verify` checks a node. */
const MANIFEST = 'manifest.json';
/** The modules in each script. Used by tests, and never served. */
const CHUNKS = 'chunks.json';
const WORKER_SOURCE = 'dashboard/app/worker/worker.ts';
/** Scripts that the page does not name, but that the offline shell needs: the worker, the start page and the way to the stand-in. */
const SHELL_SOURCES = [
  WORKER_SOURCE,
  'dashboard/app/pages/public/start.tsx',
  'dashboard/app/pages/stand-in/notices.tsx',
  'dashboard/app/i18n/catalogue-en-deferred.ts',
];
/** Smaller files gain nothing from compression. */
const COMPRESS_BYTES_MIN = 512;
/**
 * Strips the SDK's English error messages from the bundle. The pages use their own catalogues, so these
 * messages would only slow the first load.
 */
const OMIT_ERROR_SENTENCES = {
  name: 'omit-error-sentences',
  load: (id: string) =>
    id.endsWith('error-sentences.ts')
      ? 'export const messageOf = (code) => code, RECORDS_ERROR_TEXTS = {};'
      : null,
};

/** Hex SHA-256 over the names and contents of all inputs, used to skip unnecessary builds. */
export function inputsHash(root: string = ROOT): string {
  const hash = createHash('sha256');
  for (const path of INPUTS.flatMap((input) => filesUnder(join(root, input))).toSorted()) {
    hash.update(relative(root, path)).update('\0').update(readFileSync(path)).update('\0');
  }
  return hash.digest('hex');
}

function filesUnder(path: string): string[] {
  if (statSync(path).isFile()) return [path];
  return readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && INPUT_FILE.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name));
}

/** Whether `dist` was built from the inputs as they are now. */
export function isBuildFresh(dist: string = fileURLToPath(DIST)): boolean {
  const stamp = join(dist, STAMP);
  return existsSync(stamp) && readFileSync(stamp, 'utf8') === inputsHash();
}

/**
 * Builds the app unless it is up to date, and returns whether it built. Concurrent callers share one build.
 */
export async function ensureBuilt(onStart?: () => void): Promise<boolean> {
  if (isBuildFresh()) return false;
  onStart?.();
  return await withBuildLock(async () => {
    if (isBuildFresh()) return false;
    await buildApp(fileURLToPath(DIST));
    return true;
  });
}

/**
 * Builds the app into `dashboard/dist`: hashed scripts and styles with their compressed forms, and the list
 * of page paths. The build goes to a temporary folder that is then renamed, so a partial build is never
 * served.
 */
async function buildApp(earlier?: string): Promise<void> {
  const dist = fileURLToPath(DIST);
  const suffix = randomBytes(4).toString('hex');
  const made = join(DASHBOARD, `dist.new-${suffix}`);
  try {
    await makeApp(made, earlier);
    const old = join(DASHBOARD, `dist.old-${suffix}`);
    if (existsSync(dist)) renameSync(dist, old);
    renameSync(made, dist);
    rmSync(old, { recursive: true, force: true });
  } finally {
    rmSync(made, { recursive: true, force: true });
  }
}

/**
 * Builds reproducibly: the same sources and packages always give the same bytes.
 *
 * @param earlier an earlier build, whose Brotli files are reused for unchanged assets
 */
export async function makeApp(outDir: string, earlier?: string): Promise<void> {
  const inputs = inputsHash();
  await inProduction(() => bundle(outDir));
  await writeRoutes(outDir);
  await compress(outDir, earlier);
  const release = createBuildManifest(servedFiles(loadAssets(pathToFileURL(`${outDir}/`))));
  writeFileSync(join(outDir, MANIFEST), JSON.stringify(release, null, 1));
  writeFileSync(join(outDir, STAMP), inputs);
}

/** Forces production mode, because other modes put source file names into the scripts. */
async function inProduction(run: () => Promise<void>): Promise<void> {
  const before = process.env['NODE_ENV'];
  process.env['NODE_ENV'] = 'production';
  try {
    await run();
  } finally {
    if (before === undefined) delete process.env['NODE_ENV'];
    else process.env['NODE_ENV'] = before;
  }
}

async function bundle(outDir: string): Promise<void> {
  const chunks = await bundleApp(outDir);
  assertNoCycle(chunks);
  await bundleServiceWorker(outDir, chunks);
  writeFileSync(join(outDir, CHUNKS), JSON.stringify(sortedByName(chunks), null, 1));
}

async function bundleApp(outDir: string): Promise<Chunks> {
  // Imported lazily, because a node that only serves the built app does not have the bundler.
  const { build } = await import('vite');
  const chunks: Chunks = {};
  const output = {
    // The server and the service worker recognise immutable files by this form of name.
    entryFileNames: 'assets/[name].[hash:7].js',
    chunkFileNames: 'assets/[name].[hash:7].js',
    assetFileNames: 'assets/[name].[hash:7][extname]',
    // Bundle everything that an entry imports statically into one script, instead of twenty small ones.
    // Exclude the worker's entry file: WebKit runs it a second time if another script imports it, and that
    // instance has no keys.
    codeSplitting: {
      groups: [
        { name: 'core', tags: ['$initial' as const], test: (id: string) => !id.endsWith(WORKER_SOURCE) },
        ...Object.entries(LOADED_TOGETHER).map(([name, sources]) => ({
          name,
          test: (id: string) => sources.some((source) => id.endsWith(`/${source}`)),
        })),
      ],
    },
  };
  // Timings are only noise here, and a group is meant to hold modules that import each other on demand.
  const checks = { pluginTimings: false, ineffectiveDynamicImport: false };
  await build({
    configFile: false,
    root: join(DASHBOARD, 'app'),
    base: '/',
    logLevel: 'warn',
    publicDir: false,
    plugins: [OMIT_ERROR_SENTENCES, RENDER_GUIDES, recordChunks(ROOT, chunks)],
    worker: {
      format: 'es',
      plugins: () => [OMIT_ERROR_SENTENCES, recordChunks(ROOT, chunks)],
      // By default, a worker's scripts keep the annotations that only bundlers read.
      rollupOptions: { output: { ...output, comments: { annotation: false } }, checks },
    },
    build: {
      outDir,
      emptyOutDir: true,
      target: 'es2022',
      // Disable inlining: an inlined image or style would be a `data:` URL or a style element, which the
      // content security policy forbids.
      assetsInlineLimit: 0,
      cssCodeSplit: true,
      modulePreload: { polyfill: false },
      reportCompressedSize: false,
      // The large scripts load on demand, and a test guards the first load. The warning would only alarm a new user.
      chunkSizeWarningLimit: Infinity,
      rollupOptions: { output, checks },
    },
  });
  return chunks;
}

/** The files that the page needs to load offline: itself, the files that it refers to, and their imports. */
function shellOf(outDir: string, chunks: Chunks): string[] {
  const html = readFileSync(join(outDir, 'index.html'), 'utf8');
  const named = [...html.matchAll(/(?:src|href)="\/(assets\/[^"]+)"/g)].map(([, name = '']) => name);
  const found = new Set<string>();
  const start = SHELL_SOURCES.flatMap((source) => {
    const scripts = Object.keys(chunks).filter((name) => chunks[name]?.modules.includes(source));
    if (scripts.length === 0) throw new Error(`the offline shell lacks the script of ${source}`);
    return scripts;
  });
  const waiting = [...named, ...start];
  for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
    if (found.has(name)) continue;
    found.add(name);
    waiting.push(...(chunks[name]?.imports ?? []), ...(chunks[name]?.styles ?? []));
  }
  return ['/', ...[...found].toSorted().map((name) => `/${name}`)];
}

/**
 * Bundles the service worker as one file, with its list of cached files. The cache name changes with the page
 * or the list.
 */
async function bundleServiceWorker(outDir: string, chunks: Chunks): Promise<void> {
  const { build } = await import('vite');
  const shell = shellOf(outDir, chunks);
  const html = readFileSync(join(outDir, 'index.html'));
  const name = createHash('sha256').update(html).update(JSON.stringify(shell)).digest('hex').slice(0, 16);
  await build({
    configFile: false,
    root: join(DASHBOARD, 'app'),
    logLevel: 'warn',
    publicDir: false,
    plugins: [OMIT_ERROR_SENTENCES, recordChunks(ROOT, chunks)],
    define: { SHELL: JSON.stringify(shell), SHELL_NAME: JSON.stringify(`phr-shell-${name}`) },
    build: {
      outDir,
      emptyOutDir: false,
      target: 'es2022',
      modulePreload: false,
      reportCompressedSize: false,
      rollupOptions: {
        input: join(DASHBOARD, 'app/service-worker.ts'),
        output: { entryFileNames: SERVICE_WORKER_PATH.slice(1), codeSplitting: false },
        checks: { pluginTimings: false },
      },
    },
  });
}

function sortedByName<T>(map: Readonly<Record<string, T>>): Record<string, T> {
  return Object.fromEntries(Object.entries(map).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** Routes import their pages lazily, so Node can load the routes without the pages. */
async function writeRoutes(outDir: string): Promise<void> {
  const { ALL_ROUTES } = await import('./app/router/all-routes.ts');
  const { REDIRECTS } = await import('./app/router/redirects.ts');
  const paths = [...ALL_ROUTES, ...REDIRECTS].map(({ path }) => path);
  writeFileSync(join(outDir, 'routes.json'), JSON.stringify(paths));
}

/** Brotli takes most of a build's time, so it runs on the thread pool, and only for assets that have changed. */
async function compress(outDir: string, earlier: string | undefined): Promise<void> {
  const compressing = readdirSync(join(outDir, 'assets')).map(async (name) => {
    const path = join(outDir, 'assets', name);
    const bytes = readFileSync(path);
    if (bytes.length < COMPRESS_BYTES_MIN) return;
    const kept =
      earlier === undefined ? undefined : readBrotliOf(bytes, join(earlier, 'assets', `${name}.br`));
    writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
    writeFileSync(`${path}.br`, kept ?? (await promisify(brotliCompress)(bytes)));
  });
  await Promise.all(compressing);
}

/** Returns the file's content if it unpacks to exactly these bytes. */
function readBrotliOf(bytes: Buffer, file: string): Buffer | undefined {
  try {
    const packed = readFileSync(file);
    return brotliDecompressSync(packed).equals(bytes) ? packed : undefined;
  } catch {
    // The asset is new, or the earlier file is damaged.
    return undefined;
  }
}

if (import.meta.main) {
  const isForced = process.argv.includes('--force');
  const wasStale = isForced ? (await withBuildLock(buildApp), true) : await ensureBuilt();
  process.stdout.write(wasStale ? 'dashboard built\n' : 'dashboard is up to date\n');
}
