import { relative } from 'node:path';
import type { Plugin } from 'vite';

/** One script of the built app: what it was made of and what it brings along. Names as under `dist/`. */
export interface Chunk {
  /** Sources in it, relative to the repository, packages as `node_modules/...`. */
  modules: string[];
  /** The source that it is loaded for, when it is the door to one. */
  entry: string | null;
  /** Scripts that a browser fetches before the first line of this one runs. */
  imports: string[];
  /** Scripts that it may fetch later. */
  dynamicImports: string[];
  styles: string[];
}

/** By name of the script. The page and the worker are bundled apart; both are in here. */
export type Chunks = Record<string, Chunk>;

const PACKAGES = '/node_modules/';

function nameOf(root: string, id: string): string {
  const at = id.indexOf(PACKAGES);
  return at < 0 ? relative(root, id) : id.slice(at + 1);
}

/** Notes for every script what is in it: the budget of what a browser loads is counted by this. */
export function noteChunks(root: string, chunks: Chunks): Plugin {
  return {
    name: 'phr-note-chunks',
    // After the bundler has taken out the scripts that held nothing but a style.
    enforce: 'post',
    generateBundle(_, bundle) {
      for (const [name, output] of Object.entries(bundle)) {
        if (output.type !== 'chunk') continue;
        const modules = Object.keys(output.modules).map((id) => nameOf(root, id));
        chunks[name] = {
          modules: modules.filter((id) => !id.startsWith('\0') && !id.includes('\0')).toSorted(),
          entry: output.facadeModuleId === null ? null : nameOf(root, output.facadeModuleId),
          imports: output.imports.toSorted(),
          dynamicImports: output.dynamicImports.toSorted(),
          styles: [...(output.viteMetadata?.importedCss ?? [])].toSorted(),
        };
      }
    },
  };
}

/** Sources that go into one script. */
export interface Lot {
  readonly name: string;
  readonly modules: ReadonlySet<string>;
}

/** What stands first, what a sign-in brings, and what reads a record: fetched by everybody who gets that far. */
const PAGE_LOTS = {
  shell: ['dashboard/app/main.tsx', 'dashboard/app/pages/public/start.tsx'],
  home: ['dashboard/app/pages/patient/home.tsx', 'dashboard/app/words/clinical/en-home.ts'],
  /** What every page of a record shows, and the patient's home when it stands. */
  record: [
    'dashboard/app/pages/patient/home-record.tsx',
    'dashboard/app/words/reading/en.ts',
    'dashboard/app/state/follow-waiting.ts',
  ],
  doctor: ['dashboard/app/pages/doctor/home.tsx', 'dashboard/app/pages/doctor/words/en.ts'],
};
const WORKER_LOTS = {
  /** What the worker needs before it is asked for more than a word of the node. */
  door: ['dashboard/app/worker/worker.ts', 'dashboard/app/worker/account/calls.ts'],
  keys: ['dashboard/app/worker/account/entry.ts', 'node/client/institutions/roster.ts'],
  record: [
    'dashboard/app/worker/account/recovery-now.ts',
    'dashboard/app/worker/lazy.ts',
    'dashboard/app/worker/patient/home.ts',
    'node/client/audit/audit.ts',
    'node/client/sharing/care.ts',
    'node/client/keyring/keyring.ts',
    'node/client/records/opening.ts',
    'node/client/records/records.ts',
    'node/client/sharing/sharing.ts',
  ],
  /** What finds it on the device. */
  search: ['node/client/search/search-device.ts'],
  /** What turns it into what a person reads, and counts what nobody has read. */
  reading: [
    'dashboard/app/worker/record/calls.ts',
    'dashboard/app/worker/record/holds.ts',
    'dashboard/app/worker/contact/calls.ts',
    'dashboard/app/worker/contact/appointments.ts',
    'dashboard/app/worker/contact/unread.ts',
    'dashboard/app/worker/contact/advice.ts',
    'node/client/sharing/advice.ts',
  ],
  /** Who waits for a doctor, and what is new. */
  doctor: [
    'dashboard/app/worker/doctor/calls.ts',
    'dashboard/app/worker/doctor/home.ts',
    'node/client/emergency/emergency.ts',
    'node/client/account/recovery.ts',
  ],
};
/** The questions of an application, which a patient who moves answers too: one script for both, and no part for each. */
const FORM: Lot = {
  name: 'register',
  modules: new Set([
    'dashboard/app/pages/public/register.tsx',
    'dashboard/app/pages/public/register-steps.tsx',
    'dashboard/app/pages/public/passphrase-fields.tsx',
    'dashboard/app/pages/public/passphrase-quality.ts',
    'dashboard/app/pages/public/common-passphrase.ts',
  ]),
};
/** @param chunks of a bundle without lots: there, a script holds only what all who ask for it need */
export function lotsOf(chunks: Chunks): { page: Lot[]; worker: Lot[] } {
  const taken = new Set<string>();
  const lotOf = ([name, sources]: [string, string[]]): Lot => {
    const needed = sources.flatMap((source) => [...neededBy(chunks, source)]);
    const modules = new Set(needed.filter((module) => !taken.has(module)));
    for (const module of modules) taken.add(module);
    return { name, modules };
  };
  const worker = Object.entries(WORKER_LOTS).map(lotOf);
  taken.clear();
  return { page: [...Object.entries(PAGE_LOTS).map(lotOf), FORM], worker };
}

/** Every source that is loaded with this one. */
function neededBy(chunks: Chunks, source: string): Set<string> {
  const found = new Set<string>();
  const waiting = Object.keys(chunks).filter((name) => chunks[name]?.modules.includes(source));
  for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
    if (found.has(name)) continue;
    found.add(name);
    waiting.push(...(chunks[name]?.imports ?? []));
  }
  return new Set([...found].flatMap((name) => chunks[name]?.modules ?? []));
}

/** How the bundler puts each lot into one script: the lots alone, without what their sources only name. */
export function splittingOf(root: string, lots: readonly Lot[]) {
  if (lots.length === 0) return true;
  const groups = lots.map(({ name, modules }) => ({
    name,
    test: (id: string) => modules.has(nameOf(root, id)),
  }));
  return { groups, includeDependenciesRecursively: false };
}

/** @throws Error when scripts wait for each other: one of them would run before what it uses, and only a browser would tell */
export function assertNoCycle(chunks: Chunks): void {
  const cleared = new Set<string>();
  const visit = (name: string, path: readonly string[]): void => {
    if (path.includes(name)) {
      const sources = path.slice(path.indexOf(name)).map((one) => chunks[one]?.modules[0] ?? one);
      throw new Error(`the scripts of these sources import each other: ${sources.join(', ')}`);
    }
    if (cleared.has(name)) return;
    for (const next of chunks[name]?.imports ?? []) visit(next, [...path, name]);
    cleared.add(name);
  };
  for (const name of Object.keys(chunks)) visit(name, []);
}
