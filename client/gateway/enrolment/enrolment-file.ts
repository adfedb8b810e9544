import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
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
import type { LocalCodes } from '#client/clinical';
import {
  API_PREFIX,
  ClientError,
  createClient,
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
import { ENROLMENT_FILE, enrolmentDirectory, enrolmentNames, ENROLMENTS_MAX } from './folders.ts';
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
  /** Checked by who opens it. */
  vault: z.unknown(),
});

/** What an enrolled gateway is. */
export interface GatewayEnrolment {
  /** The enrolment's name at this gateway. */
  readonly name: string;
  /** Where its own files are. */
  readonly directory: string;
  /** Of the gateway: where the queue of all enrolments is. */
  readonly gatewayDirectory: string;
  readonly patient: Uint8Array;
  readonly nodeId: string;
  readonly nodeUrl: string;
  readonly genesis: Uint8Array;
  readonly keys: PersonKeys;
  readonly vault: Vault;
  /** The operator's confirmation of the members: see `ConnectionInit.members`. */
  readonly members?: string | undefined;
}

interface EnrolmentOptions {
  readonly backend: Backend;
  /** Of the gateway. */
  readonly directory: string;
  readonly passphrase: string;
  /** Of the enrolment; the first needs none. */
  readonly name?: string;
}

/**
 * Makes a gateway's keys for a patient's code and writes its enrolment file. The root key never leaves the gateway.
 * @returns the answer that goes back to the patient's client
 * @throws GatewayError `already-enrolled`, `transport-insecure`, `other-network`, ClientError `input-invalid` for a bad or expired code
 */
export async function enrolGateway(
  init: EnrolmentOptions & { readonly code: string; readonly nowMs: number; readonly fetch?: typeof fetch },
): Promise<string> {
  const { backend, passphrase, name = DEFAULT_ENROLMENT } = init;
  const code = readEnrolmentCode(init.code);
  const directory = enrolmentDirectory(init.directory, name);
  const file = join(directory, ENROLMENT_FILE);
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
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  // A gateway that runs looks for new files: it finds a whole one or none, and none is written over.
  const draft = `${file}.${toHex(backend.random(8))}`;
  try {
    writeFileSync(draft, `${JSON.stringify(contents)}\n`, { mode: 0o600, flag: 'wx', flush: true });
    linkSync(draft, file);
  } finally {
    rmSync(draft, { force: true });
  }
  return encodeDeviceAnswer(backend, code, keys);
}

/** @throws GatewayError `not-enrolled`, `disk-damaged`, `transport-insecure`, CryptoError `open-failed` for a wrong passphrase */
export async function openGatewayEnrolment(
  init: EnrolmentOptions & Pick<GatewayEnrolment, 'members'>,
): Promise<GatewayEnrolment> {
  const { backend, passphrase, name = DEFAULT_ENROLMENT } = init;
  const directory = enrolmentDirectory(init.directory, name);
  if (!existsSync(join(directory, ENROLMENT_FILE)))
    throw new GatewayError('not-enrolled', { enrolment: name });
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

/** The file of an enrolment; undefined when it has not the shape of one. */
export function readEnrolmentFile(directory: string): z.infer<typeof enrolmentFileSchema> | undefined {
  const file = join(directory, ENROLMENT_FILE);
  if (statSync(file).size > ENROLMENT_FILE_BYTES_MAX) return undefined;
  return enrolmentFileSchema.safeParse(jsonOf(readFileSync(file, 'utf8'))).data;
}

/** A gateway's queue already has what it sent, and a journal for each of its patients would only take memory. */
const NO_JOURNAL: ReportStore = { list: async () => new Map(), put: async () => {}, delete: async () => {} };

/** The gateway's own client: a device's. */
export function createGatewayClient(
  enrolment: GatewayEnrolment & { readonly localCodes?: LocalCodes | undefined },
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
    journalStore,
    fetch: fetchFunction,
  });
}

/** The genesis as the node tells it, and only if it is the one of the code. @throws GatewayError `other-network` */
async function fetchVerifiedGenesis(
  code: EnrolmentCode,
  backend: Backend,
  fetchFunction: typeof fetch,
): Promise<Uint8Array> {
  const response = await fetchFunction(`${code.nodeUrl}${API_PREFIX}/genesis`, {
    redirect: 'error',
    signal: AbortSignal.timeout(GENESIS_TIMEOUT_MS),
  });
  const text = await response.text();
  const parsed = text.length > GENESIS_TEXT_MAX ? undefined : tryParseAnswer(genesisSchema, jsonOf(text));
  if (!response.ok || parsed === undefined) throw new GatewayError('other-network');
  const genesis = fromBase64Url(parsed.genesis);
  const { chainId } = createClient({ baseUrl: code.nodeUrl, genesis, nodeId: toHex(code.nodeId), backend });
  if (!equalBytes(chainId, code.chainId)) throw new GatewayError('other-network');
  return genesis;
}

/** Readings are sealed; the session of the gateway is not, and who has it can read what the node tells the gateway. */
function requireSecureTransport(nodeUrl: string): void {
  const url = URL.parse(nodeUrl);
  if (url === null || !isSecureOrigin(url)) throw new GatewayError('transport-insecure');
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
