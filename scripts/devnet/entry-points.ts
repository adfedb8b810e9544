import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * The programs and files that the devnet uses. Paths are relative to this folder, so they work in both the
 * sources and the package.
 */
const place = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const ENDING = extname(import.meta.url);

export const ROOT = place('../..');
/** The entry point of a node process. Tests override it with the bundled program, which starts faster. */
export const NODE_ENTRY =
  process.env['PHR_DEVNET_ENTRY'] ?? place(ENDING === '.ts' ? '../../cli/main.ts' : '../../node/main.js');
/** The entry point of a person's process, which tests override likewise. */
export const ACTOR_ENTRY = process.env['PHR_DEVNET_ACTOR'] ?? place(`actor/main${ENDING}`);
export const STAND_INS_ENTRY = place(`hospital/main${ENDING}`);
export const AUDIT_ENTRY = place(`demo/verify-audit${ENDING}`);
export const RECORDER_ENTRY = place(`canary/traffic-recorder${ENDING}`);
/** Synthetic patients as FHIR Bundles. */
export const FHIR_FIXTURES = place('../../tests/fixtures/fhir/');
/** The command with which a user runs the devnet. */
export const DEVNET_COMMAND = ENDING === '.ts' ? 'npm run devnet --' : 'phr devnet';
