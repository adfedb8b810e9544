import { z } from 'zod';

const Lock = z.object({
  lockfileVersion: z.literal(3),
  packages: z.record(
    z.string(),
    z.object({
      version: z.string().optional(),
      integrity: z.string().optional(),
      license: z.string().optional(),
      resolved: z.string().optional(),
      link: z.boolean().optional(),
      hasInstallScript: z.boolean().optional(),
      /** Bundled in its parent package's tarball, whose integrity hash covers it. */
      inBundle: z.boolean().optional(),
      dependencies: z.record(z.string(), z.string()).optional(),
      optionalDependencies: z.record(z.string(), z.string()).optional(),
    }),
  ),
});
const Manifest = z.object({
  dependencies: z.record(z.string(), z.string()),
  devDependencies: z.record(z.string(), z.string()).default({}),
  optionalDependencies: z.record(z.string(), z.string()).default({}),
});

const EXACT = /^(npm:(@[\w.-]+\/)?[\w.-]+@)?\d+\.\d+\.\d+(-[\w.]+)?$/;
/** MPL-2.0 is file-level copyleft and does not affect other files. GPL, AGPL and LGPL are not allowed. */
const LICENSES = new Set([
  '0BSD',
  'Apache-2.0',
  'BlueOak-1.0.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'CC0-1.0',
  'ISC',
  'MIT',
  'MIT-0',
  'MPL 2.0',
  'MPL-2.0',
  'Unlicense',
  'WTFPL',
]);

/** Whether an SPDX expression can be satisfied by allowed licences alone: OR is a choice, AND is not. */
export function licenseAllowed(expression: string): boolean {
  const flat = expression.replaceAll(/[()]/g, ' ');
  return flat
    .split(/\sOR\s/)
    .some((side) => side.split(/\sAND\s/).every((name) => LICENSES.has(name.trim())));
}

/** Folder of the stub that replaces overridden packages. */
const EMPTY_PACKAGE = 'scripts/package/empty';
const OWN_FOLDERS = new Set(['', EMPTY_PACKAGE]);

/** The problems with a package-lock.json; empty if there are none. */
export function lockfileProblems(lock: unknown): string[] {
  const problems: string[] = [];
  const { packages } = Lock.parse(lock);
  const locked = new Set(Object.keys(packages).map((path) => path.replace(/^.*node_modules\//, '')));
  for (const [path, entry] of Object.entries(packages)) {
    // npm ci rejects a lock file that lacks a package named by any entry, even one for another platform.
    for (const name of Object.keys({ ...entry.dependencies, ...entry.optionalDependencies })) {
      if (!locked.has(name)) problems.push(`${path}: names ${name}, which is not locked`);
    }
    if (OWN_FOLDERS.has(entry.resolved ?? path)) continue;
    if (entry.link === true || entry.version === undefined) problems.push(`${path}: not a published version`);
    if (entry.inBundle !== true && entry.integrity?.startsWith('sha512-') !== true)
      problems.push(`${path}: no sha512 integrity`);
    if (entry.hasInstallScript === true) problems.push(`${path}: runs a script at installation`);
    if (entry.resolved !== undefined) problems.push(`${path}: names a host`);
    if (!licenseAllowed(entry.license ?? '')) problems.push(`${path}: licence ${entry.license ?? 'unknown'}`);
  }
  return problems;
}

/** Dependencies of a package.json that are not pinned to one version. */
export function unpinnedDependencies(manifest: unknown): string[] {
  const groups = Object.values(Manifest.parse(manifest));
  return groups.flatMap((group) =>
    Object.entries(group).flatMap(([name, range]) =>
      EXACT.test(range) || range === `file:${EMPTY_PACKAGE}` ? [] : [`${name}@${range}`],
    ),
  );
}
