import { relative } from 'node:path';
import type { Plugin } from 'vite';

/** One script of the built app: what it was made of and what it brings along. Names as under `dist/`. */
export interface Chunk {
  /** Sources in it, relative to the repository, packages as `node_modules/...`. */
  modules: string[];
  /** The source file whose entry point this chunk is, if any. */
  entry: string | null;
  /** Scripts that a browser fetches before the first line of this one runs. */
  imports: string[];
  /** Scripts that it may fetch later. */
  dynamicImports: string[];
  styles: string[];
}

/** By name of the script. The page, the worker and the service worker are bundled separately; all three are listed. */
export type Chunks = Record<string, Chunk>;

const PACKAGES = '/node_modules/';

function nameOf(root: string, id: string): string {
  const at = id.indexOf(PACKAGES);
  return at < 0 ? relative(root, id) : id.slice(at + 1);
}

/** Records the modules of every script, for the offline shell, the load budget and the licence notices. */
export function recordChunks(root: string, chunks: Chunks): Plugin {
  return {
    name: 'phr-note-chunks',
    // After the bundler has taken out the scripts that held nothing but a style.
    enforce: 'post',
    generateBundle(_, bundle) {
      for (const [name, output] of Object.entries(bundle)) {
        if (output.type !== 'chunk') continue;
        const ids = Object.keys(output.modules);
        // A style sheet that several scripts share is in none of them, so it is listed with each importer.
        const imported = ids.flatMap((id) => this.getModuleInfo(id)?.importedIds ?? []);
        const sheets = imported.filter((id) => id.endsWith('.css'));
        const modules = [...new Set([...ids, ...sheets])].map((id) => nameOf(root, id));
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
