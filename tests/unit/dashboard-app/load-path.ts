import { readFileSync } from 'node:fs';
import { brotliCompressSync } from 'node:zlib';
import type { Chunks } from '../../../dashboard/build-chunks.ts';
import { DIST, loadAssets } from '../../../dashboard/assets.ts';

const KIB = 1024;
/** Until the patient's home stands, a sign-in with it. */
export const HOME_BYTES_MAX = 122 * KIB;
/** And with what reads a record of any type, which comes when the home page stands. */
export const RECORD_BYTES_MAX = 162 * KIB;

/** What each step asks for, by source: the bundler's own list says in which script it ended up. */
export const STEPS = {
  first: ['dashboard/app/main.tsx', 'dashboard/app/worker/worker.ts'],
  start: ['dashboard/app/pages/public/start.tsx', 'dashboard/app/pages/public/words/en-start.ts'],
  /** The form of an application, which asks the worker at whom one applies. */
  apply: [
    'dashboard/app/pages/public/register-patient.tsx',
    'dashboard/app/pages/public/words/en.ts',
    'dashboard/app/worker/account/calls.ts',
  ],
  signIn: [
    'dashboard/app/worker/account/calls.ts',
    'dashboard/app/worker/account/entry.ts',
    // What a reload goes on with.
    'dashboard/app/worker/account/kept-account.ts',
    'node_modules/@noble/hashes/argon2.js',
    // Who belongs to the network is read at every sign-in.
    'node/client/institutions/roster.ts',
    // Another institution takes part in every passphrase.
    'node/client/account/hardening.ts',
    'crypto/hardening.ts',
  ],
  patientHome: [
    'dashboard/app/pages/patient/home.tsx',
    'dashboard/app/pages/patient/words/en-home.ts',
    'dashboard/app/words/clinical/en-home.ts',
    // Whether somebody recovers the account is asked at every sign-in.
    'dashboard/app/worker/account/recovery-now.ts',
    'dashboard/app/worker/patient/calls.ts',
    'dashboard/app/worker/patient/home.ts',
    'node/client/audit/audit.ts',
    'node/client/sharing/care.ts',
    'node/client/sharing/sharing.ts',
  ],
  /** What the record says, which comes when the home page stands. */
  homeRecord: [
    'dashboard/app/pages/patient/home-record.tsx',
    'dashboard/app/words/reading/en.ts',
    'dashboard/app/worker/record/calls.ts',
    'dashboard/app/worker/record/holds.ts',
    'dashboard/app/worker/contact/calls.ts',
    'dashboard/app/worker/contact/appointments.ts',
    'dashboard/app/worker/self.ts',
    'node/client/records/opening.ts',
    'node/client/records/records.ts',
    'node/client/keyring/keyring.ts',
    // What counts in the menu.
    'dashboard/app/state/follow-waiting.ts',
    'dashboard/app/worker/contact/unread.ts',
    'dashboard/app/worker/contact/advice.ts',
    'node/client/sharing/advice.ts',
  ],
  /** And what looks for records. */
  search: ['node/client/search/search-device.ts'],
  /** With the first that is there: the platform's own curves, where it has them. */
  anchors: ['crypto/backend/platform-capsule.ts'],
} as const;

/** The scripts and styles of the built app, and what a browser fetches of them. */
export class LoadPath {
  readonly #chunks: Chunks;
  readonly #assets = loadAssets().files;

  constructor() {
    this.#chunks = JSON.parse(readFileSync(new URL('chunks.json', DIST), 'utf8')) as Chunks;
  }

  /** Names of everything that is fetched when these sources are asked for, as `assets/...`. */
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

  /** Sources in all of these scripts. */
  sourcesIn(files: Iterable<string>): Set<string> {
    return new Set([...files].flatMap((name) => this.#chunks[name]?.modules ?? []));
  }

  bytesOf(files: Iterable<string>): number {
    return [...files].reduce((sum, name) => sum + this.#packedBytes(name), 0);
  }

  /** Bytes of the page itself. */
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
