/**
 * Paths that are valid both in the sources and in the package, as long as this file and the bundle are one
 * folder deep.
 */
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The path of the devnet program. */
export const devnetProgram: string = fileURLToPath(
  new URL(`../scripts/devnet/main${extname(import.meta.url)}`, import.meta.url),
);

/** The path of the manifest of the web app that was built with this version. */
export const pagesManifest: string = fileURLToPath(
  new URL('../dashboard/dist/manifest.json', import.meta.url),
);

/**
 * The directory of the manual. It contains the runbook and, in `monitoring/`, the alert rules and the Grafana
 * dashboard.
 */
export const manualDirectory: string = fileURLToPath(new URL('../docs', import.meta.url));
