import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  CryptoError,
  derivePersonKeys,
  equalBytes,
  fromBase64Url,
  fromHex,
  ROOT_BYTES,
  toBase64Url,
  toHex,
  type Backend,
  type PersonKeys,
} from '#crypto';
import {
  API_PREFIX,
  ClientError,
  createClient,
  type ConnectionInit,
  emptyVault,
  encodeDeviceAnswer,
  tryParseAnswer,
  genesisSchema,
  isSecureOrigin,
  openVault,
  readEnrolmentCode,
  sealVault,
  type EnrolmentCode,
  type PhrClient,
  type ReportStore,
  type Vault,
} from '#client/sdk';
import { z } from 'zod';
import {
  ENROLMENT_FILE,
  enrolmentDirectory,
  enrolmentFileStamp,
  enrolmentNames,
  ENROLMENTS_MAX,
  removeLeftovers,
} from './folders.ts';
import { syncDirectoryNow } from '../durable-files.ts';
import { GatewayError } from '../gateway-error.ts';
import { DEFAULT_ENROLMENT } from '../intake/source-secrets.ts';

const ENROLMENT_FILE_BYTES_MAX = 4 * 1024 * 1024;
const GENESIS_TEXT_MAX = 4 * 1024 * 1024;
const GENESIS_TIMEOUT_MS = 15_000;

const hex32 = z.string().regex(/^[0-9a-f]{64}$/);

/** Keys and vault are sealed under the passphrase; the rest is public. */
const enrolmentFileSchema = z.strictObject({
  version: z.literal(1),
  patient: hex32,
  nodeId: hex32,
  nodeUrl: z.url(),
  genesis: z.string().regex(/^[A-Za-z0-9_-]*$/),
  /** Validated by `openVault`, or for an app by `openAppEnrolment`. */
  vault: z.unknown(),
});

/** One opened enrolment of a gateway. */
export interface GatewayEnrolment {
  /** The enrolment's name at this gateway. */
  readonly name: string;
  /** The directory of the enrolment's own files. */
  readonly directory: string;
  /** The gateway's directory, which holds the queue of all enrolments. */
  readonly gatewayDirectory: string;
  readonly patient: Uint8Array;
  readonly nodeId: string;
  readonly nodeUrl: string;
  readonly genesis: Uint8Array;
  readonly keys: PersonKeys;
  readonly vault: Vault;
  /** The only source of an enrolment that was made for one app. */
  readonly app?: string;
  /** The operator's confirmation of the members: see `ConnectionInit.members`. */
  readonly members?: string | undefined;
}

interface EnrolmentOptions {
  readonly backend: Backend;
  /** The gateway's directory. */
  readonly directory: string;
  readonly passphrase: string;
  /** The enrolment's name. The first enrolment needs none. */
  readonly name?: string;
}

/**
 * Creates a gateway's keys for a patient's enrolment code, and writes the enrolment file. The root key never
 * leaves the gateway.
 * @returns the response to give to the patient's client
 * @throws GatewayError `already-enrolled`, `transport-insecure`, `other-network`, ClientError `input-invalid`
 * for a bad or expired code
 */
export async function enrolGateway(
  init: EnrolmentOptions & { readonly code: string; readonly nowMs: number; readonly fetch?: typeof fetch },
): Promise<string> {
  const { backend, passphrase, name = DEFAULT_ENROLMENT } = init;
  const code = readEnrolmentCode(init.code);
  const directory = enrolmentDirectory(init.directory, name);
  const others = enrolmentNames(init.directory);
  if (others.includes(name)) throw new GatewayError('already-enrolled', { enrolment: name });
  if (others.length >= ENROLMENTS_MAX)
    throw new GatewayError('sources-full', { enrolmentsMax: ENROLMENTS_MAX });
  requireSecureTransport(code.nodeUrl);
  if (init.nowMs >= code.expiresAtMs)
    throw new ClientError('input-invalid', { what: 'enrolment code expired' });
  const genesis = await fetchVerifiedGenesis(code, backend, init.fetch ?? fetch);
  const first =
    others[0] === undefined ? undefined : readEnrolmentFile(enrolmentDirectory(init.directory, others[0]));
  if (first !== undefined && first.genesis !== toBase64Url(genesis)) throw new GatewayError('other-network');
  const keys = derivePersonKeys(backend, backend.random(ROOT_BYTES));
  const contents: z.infer<typeof enrolmentFileSchema> = {
    version: 1,
    patient: toHex(code.patient),
    nodeId: toHex(code.nodeId),
    nodeUrl: code.nodeUrl,
    genesis: toBase64Url(genesis),
    vault: await sealVault(backend, { keys, vault: emptyVault(), passphrase }),
  };
  removeLeftovers(directory);
  writeEnrolmentFile(directory, contents);
  return encodeDeviceAnswer(backend, code, keys);
}

/** @throws GatewayError `not-enrolled`, `disk-damaged`, `transport-insecure`, CryptoError `open-failed` for a wrong passphrase */
export async function openGatewayEnrolment(
  init: EnrolmentOptions & Pick<GatewayEnrolment, 'members'>,
): Promise<GatewayEnrolment> {
  const { backend, passphrase, name = DEFAULT_ENROLMENT } = init;
  const directory = enrolmentDirectory(init.directory, name);
  if (enrolmentFileStamp(directory) === null) throw new GatewayError('not-enrolled', { enrolment: name });
  const file = readEnrolmentFile(directory);
  if (file === undefined) throw new GatewayError('disk-damaged', { enrolment: name, file: ENROLMENT_FILE });
  const { patient, nodeId, nodeUrl, genesis, vault: sealed } = file;
  requireSecureTransport(nodeUrl);
  const { keys, vault } = await openVault(backend, { sealed, passphrase }).catch((cause: unknown) => {
    if (!(cause instanceof CryptoError) || cause.code !== 'open-failed') throw cause;
    throw new CryptoError('open-failed', `enrolment ${name} does not open with this passphrase`, { cause });
  });
  return {
    name,
    directory,
    gatewayDirectory: init.directory,
    patient: fromHex(patient),
    nodeId,
    nodeUrl,
    genesis: fromBase64Url(genesis),
    keys,
    vault,
    members: init.members,
  };
}

export function writeEnrolmentFile(directory: string, contents: z.infer<typeof enrolmentFileSchema>): void {
  const file = join(directory, ENROLMENT_FILE);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  // Write a temporary file and hard-link it into place. This is atomic, so a running gateway never sees a
  // partial file, and it never overwrites an existing one.
  const draft = `${file}.${crypto.randomUUID()}`;
  try {
    writeFileSync(draft, `${JSON.stringify(contents)}\n`, { mode: 0o600, flag: 'wx', flush: true });
    linkSync(draft, file);
  } finally {
    rmSync(draft, { force: true });
  }
  // Readings are useless without these keys, so the new names must survive a power cut too.
  for (const folder of [directory, dirname(directory)]) syncDirectoryNow(folder);
}

/** Reads an enrolment's file. Undefined if it is out of reach or malformed. */
export function readEnrolmentFile(directory: string): z.infer<typeof enrolmentFileSchema> | undefined {
  const file = join(directory, ENROLMENT_FILE);
  if (!existsSync(file) || statSync(file).size > ENROLMENT_FILE_BYTES_MAX) return undefined;
  return enrolmentFileSchema.safeParse(jsonOf(readFileSync(file, 'utf8'))).data;
}

/**
 * A no-op journal. The gateway's queue already tracks what it sent, and a journal per patient would only use
 * memory.
 */
const NO_JOURNAL: ReportStore = { list: async () => new Map(), put: async () => {}, delete: async () => {} };

/** Creates the gateway's client, which signs in as a device. */
export function createGatewayClient(
  enrolment: GatewayEnrolment & Pick<ConnectionInit, 'localCodes' | 'onUnmappedCode'>,
  backend: Backend,
  fetchFunction?: typeof fetch,
  journalStore = NO_JOURNAL,
): PhrClient {
  return createClient({
    baseUrl: enrolment.nodeUrl,
    genesis: enrolment.genesis,
    nodeId: enrolment.nodeId,
    backend,
    keys: enrolment.keys,
    vault: enrolment.vault,
    members: enrolment.members,
    localCodes: enrolment.localCodes,
    onUnmappedCode: enrolment.onUnmappedCode,
    journalStore,
    fetch: fetchFunction,
  });
}

/**
 * Fetches the genesis from the node, and checks it against the code's chain id.
 * @throws GatewayError `other-network`
 */
async function fetchVerifiedGenesis(
  code: EnrolmentCode,
  backend: Backend,
  fetchFunction: typeof fetch,
): Promise<Uint8Array> {
  const response = await fetchFunction(`${code.nodeUrl}${API_PREFIX}/genesis`, {
    redirect: 'error',
    signal: AbortSignal.timeout(GENESIS_TIMEOUT_MS),
  }).catch(unreachable);
  const text = await response.text().catch(unreachable);
  if (!response.ok) throw new ClientError('unreachable', { status: response.status });
  const parsed = text.length > GENESIS_TEXT_MAX ? undefined : tryParseAnswer(genesisSchema, jsonOf(text));
  if (parsed === undefined) throw new GatewayError('other-network');
  const genesis = fromBase64Url(parsed.genesis);
  const { chainId } = createClient({ baseUrl: code.nodeUrl, genesis, nodeId: toHex(code.nodeId), backend });
  if (!equalBytes(chainId, code.chainId)) throw new GatewayError('other-network');
  return genesis;
}

/**
 * Requires a secure connection. Readings are encrypted but the session token is not, and anybody who captures
 * it can make requests to the node as the gateway.
 */
function requireSecureTransport(nodeUrl: string): void {
  const url = URL.parse(nodeUrl);
  if (url === null || !isSecureOrigin(url)) throw new GatewayError('transport-insecure');
}

function unreachable(cause: unknown): never {
  throw new ClientError('unreachable', {}, { cause });
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
