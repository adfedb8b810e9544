import { readFileSync } from 'node:fs';
import { brotliCompressSync } from 'node:zlib';
import type { Chunks } from '../../../../dashboard/build-chunks.ts';
import { DIST, loadAssets } from '../../../../dashboard/assets.ts';

/**
 * The load budget: Brotli bytes that a new browser loads until a signed-in patient sees her home page, worker
 * included, on a slow line. It leaves out `HOME_LATER_SOURCES` and `BACKGROUND_SOURCES`, and catches a heavy feature
 * that is imported statically by mistake. docs/BENCHMARKS.md has the current figure.
 */
export const HOME_BYTES_MAX = 471_000;

/** The scripts and styles that a new browser fetches after a doctor's sign-in, including those of a chart. */
export const DOCTOR_FILES_MAX = 20;
/** The requests that a sign-in with a passphrase waits for, one after another. */
export const SIGN_IN_ROUND_TRIPS_MAX = 6;

export const WORKER_SOURCE = 'dashboard/app/worker/worker.ts';
/** Entry points that the start page needs. */
export const START_SOURCES = ['dashboard/app/main.tsx', 'dashboard/app/pages/public/start.tsx'];
/** Entry points that a passphrase sign-in and the patient's home page need, the start page included. */
export const HOME_SOURCES = [
  ...START_SOURCES,
  WORKER_SOURCE,
  'node_modules/@noble/hashes/argon2.js',
  'dashboard/app/pages/patient/home.tsx',
];

/** Entry points that the home page loads after its first paint. */
export const HOME_LATER_SOURCES = [
  'dashboard/app/pages/patient/home-cards.tsx',
  'dashboard/app/worker/alerts/email-choice.ts',
  'dashboard/app/worker/patient/closure.ts',
  'dashboard/app/worker/patient/emergency.ts',
  'dashboard/app/worker/record/read-handlers.ts',
  'dashboard/app/worker/record/measurements/latest.ts',
  'dashboard/app/i18n/catalogue-en-deferred.ts',
  'client/sdk/teamwork/news/list.ts',
  'client/sdk/reading/measurements/read-older.ts',
  'client/sdk/lifecycle/live/watcher.ts',
];

/**
 * The WebAssembly that every user gets, but that no page waits for. On a slow line it is fetched after the home page
 * is complete; on a fast one, while the person types.
 */
export const BACKGROUND_SOURCES = ['crypto/backend/wasm-argon2.ts', 'crypto/backend/libsodium-group.ts'];
export const BACKGROUND_BYTES_MAX = 175_000;

/** What a chart fetches once it is on the screen, so that notes and vital signs can be typed without the node. */
export const OFFLINE_SOURCES = [
  'dashboard/app/pages/entry/note-form.tsx',
  'dashboard/app/pages/entry/observations-form.tsx',
  'client/sdk/writing/alerts/early-warning.ts',
  'client/sdk/writing/treating/upload.ts',
];

/** The scripts and styles of the built app, and which of them a browser fetches. */
export class BundleGraph {
  readonly #chunks: Chunks;
  readonly #assets = loadAssets().files;

  constructor() {
    this.#chunks = JSON.parse(readFileSync(new URL('chunks.json', DIST), 'utf8')) as Chunks;
  }

  /** The names, as `assets/...`, of all files that are fetched for these sources. */
  filesFor(sources: readonly string[]): Set<string> {
    const found = new Set<string>();
    const waiting = sources.flatMap((source) => this.#chunksWith(source));
    for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
      if (found.has(name)) continue;
      found.add(name);
      const chunk = this.#chunks[name];
      if (chunk === undefined) throw new Error(`${name} is not of this build`);
      for (const style of chunk.styles) found.add(style);
      waiting.push(...chunk.imports);
    }
    return found;
  }

  /** The source with this end of its path. @throws Error if a file was renamed, or several match */
  sourceEnding(end: string): string {
    const found = [...this.sourcesIn(Object.keys(this.#chunks))].filter((id) => id.endsWith(`/${end}`));
    if (found.length !== 1) throw new Error(`${found.length} sources of the build end with ${end}`);
    return found[0];
  }

  /** Scripts that import the script of this source. */
  importersOf(source: string): string[] {
    const own = this.#chunksWith(source);
    return Object.entries(this.#chunks).flatMap(([name, { imports, dynamicImports }]) =>
      [...imports, ...dynamicImports].some((imported) => own.includes(imported)) ? [name] : [],
    );
  }

  /** The source files bundled in these scripts. */
  sourcesIn(files: Iterable<string>): Set<string> {
    return new Set([...files].flatMap((name) => this.#chunks[name]?.modules ?? []));
  }

  bytesOf(files: Iterable<string>): number {
    return [...files].reduce((sum, name) => sum + this.#packedBytes(name), 0);
  }

  /** The compressed size of the HTML page itself. */
  get pageBytes(): number {
    return brotliCompressSync(readFileSync(new URL('index.html', DIST))).length;
  }

  #chunksWith(source: string): string[] {
    const names = Object.entries(this.#chunks).flatMap(([name, { modules, entry }]) =>
      modules.includes(source) || entry === source ? [name] : [],
    );
    if (names.length === 0) throw new Error(`${source} is in no script of the build`);
    return names;
  }

  #packedBytes(name: string): number {
    const asset = this.#assets.get(`/${name}`);
    if (asset === undefined) throw new Error(`${name} is not served`);
    return (asset.packed?.get('br') ?? asset.bytes).length;
  }
}
