/** The programs and files that the devnet uses, in the sources and in the package. */
import { findPackageJSON } from 'node:module';
import { dirname, extname, join } from 'node:path';

const IS_SOURCE = extname(import.meta.url) === '.ts';

/** The checkout, or the package's `lib/`, which has a manifest of its own. */
export const ROOT = dirname(findPackageJSON(import.meta.url) ?? '');
/** The folder of the bundled programs, if they are used. Tests name `lib/`, because bundles start faster. */
const BUNDLES = IS_SOURCE ? process.env['PHR_DEVNET_BUNDLES'] : ROOT;

const program = (source: string, bundled: string = source): string =>
  BUNDLES === undefined ? join(ROOT, `${source}.ts`) : join(BUNDLES, `${bundled}.js`);

/** The entry point of a node process. */
export const NODE_ENTRY = process.env['PHR_DEVNET_ENTRY'] ?? program('cli/main', 'node/main');
/** The entry point of a person's process. */
export const ACTOR_ENTRY = program('scripts/devnet/actor/main');
export const STAND_INS_ENTRY = program('scripts/devnet/hospital/main');
export const AUDIT_ENTRY = program('scripts/devnet/demo/verify-audit');
export const RECORDER_ENTRY = program('scripts/devnet/canary/traffic-recorder');
/** Synthetic patients as FHIR Bundles. */
export const FHIR_FIXTURES = join(ROOT, 'tests/fixtures/fhir/');
const IS_CHECKOUT = IS_SOURCE || process.env['PHR_DEVNET_IN_CHECKOUT'] !== undefined;
/** The command with which a user runs the devnet. */
export const DEVNET_COMMAND = IS_CHECKOUT ? 'npm run devnet --' : 'phr devnet';
export const CLINIC_COMMAND = IS_CHECKOUT ? 'npm run clinic' : 'phr devnet up --scenario clinic';
