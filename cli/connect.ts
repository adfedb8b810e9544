import { resolve } from 'node:path';
import { CryptoError, derivePersonKeys, unwrapRoot, type Backend, type PersonKeys } from '#crypto';
import {
  ClientError,
  connect,
  isSecureOrigin,
  openVault,
  type PhrClient,
  type ReportStore,
  type Unlock,
  type Vault,
} from '#client/sdk';
import { numberOption, requiredOption, textOption, UsageError, type CommandArgs } from './command.ts';
import { readGenesisFile } from './membership/genesis-file.ts';
import { readPassphrase } from './files/passphrase-file.ts';
import { fetchNodeStatus } from './fetch-status.ts';
import { readSmallFile, readSmallTextFile } from './files/small-file.ts';

const KEY_FILE_BYTES_MAX = 32 * 1024 * 1024;
const STATUS_TIMEOUT_MS = 10_000;

/** Each alone says who a command acts for. */
const CREDENTIAL_OPTIONS = ['account', 'recovery-code-file', 'keystore', 'vault'] as const;

/** Options of every command that acts as a person. */
export const PERSON_OPTIONS = {
  node: { type: 'string' },
  genesis: { type: 'string' },
  account: { type: 'string' },
  'recovery-code-file': { type: 'string' },
  keystore: { type: 'string' },
  vault: { type: 'string' },
  'passphrase-file': { type: 'string' },
  members: { type: 'string' },
} as const;
/** How long the commands that have much to do wait for a node that is away or busy. */
export const RETRY_OPTIONS = { patience: { type: 'string' } } as const;
const RETRY_MINUTES = 30;
export const RETRY_HELP = `
  --patience <minutes>       how long to wait for a node that is away or busy; default ${RETRY_MINUTES}, 0 not at all`;
export const retryTimeoutOption = (values: CommandArgs['values']): number =>
  (numberOption(values, 'patience', { min: 0, max: 10_000 }) ?? RETRY_MINUTES) * 60_000;
export const PERSON_USAGE =
  '--node <url> --genesis <file> (--account <name> | --keystore <file> | --vault <file>) --passphrase-file <file>';
export const PERSON_HELP = `
  --node <url>               origin of your institution's node, e.g. http://127.0.0.1:7401; https:// on
                             any other machine
  --genesis <file>           the network's genesis, from a source that you trust: answers are proven against it
  --account <name>           your account name, as you sign in with it in the browser
  --keystore <file>          in place of it, your key as "phr keys" made it
  --vault <file>             or your vault: it also remembers the grants that you gave
  --passphrase-file <file>   first line is the passphrase of the account, the keystore or the vault
  --recovery-code-file <file>  in place of all four: first line is your recovery code
  --members <fingerprint>    fingerprint of the current members, from somebody you trust; needed once an
                             institution has joined or left a network that is more than 30 days old.
                             "--members trust-node" accepts the certified changes that the node shows`;

/**
 * The person's client at her own node. Keys stay in this process; the node must be one of the genesis, or proven to
 * belong now.
 * @throws UsageError, CryptoError `open-failed` for a wrong passphrase, ClientError `unreachable`
 */
export async function connectPerson(
  { values, io }: Pick<CommandArgs, 'values' | 'io'>,
  reportStore?: ReportStore,
): Promise<PhrClient> {
  const node = parseNodeOrigin(requiredOption(values, 'node'));
  // What is wrong with it is said before a key is read and a node asked.
  retryTimeoutOption(values);
  const genesis = readGenesisFile(resolve(io.cwd, requiredOption(values, 'genesis')));
  const wayIn = readCredential({ values, io });
  const { createNativeBackend } = await import('#crypto/native');
  const backend = await createNativeBackend();
  const opened = await wayIn(backend);
  await fetchNodeIdAt(node, io.signal);
  const members = textOption(values, 'members');
  try {
    const open = (way: UnlockedCredential): Promise<PhrClient> =>
      connect({ node, genesis, backend, members, reportStore, ...way }, { signal: io.signal });
    const client = await open(opened);
    // A keystore holds only the root. After a change of keys that no longer gives the id, which the node knows.
    const isRenamed = textOption(values, 'keystore') !== undefined && (await isUnknown(client, io.signal));
    if (!isRenamed) return client;
    return await open({ unlock: { kind: 'recovery-code', code: client.account.recoveryCode() } });
  } catch (error) {
    if (error instanceof ClientError && error.code === 'not-found')
      throw new UsageError('--node is no institution of this network');
    if ('unlock' in opened && error instanceof CryptoError && error.code === 'open-failed')
      throw new CryptoError(
        'open-failed',
        'no account at this node opens with this name and passphrase, or code',
        {
          cause: error,
        },
      );
    throw error;
  }
}

/** Signs in. Any other failure is left to the command, which may wait for the node. */
const isUnknown = (client: PhrClient, signal: AbortSignal): Promise<boolean> =>
  client.signIn({ signal }).then(
    () => false,
    (error: unknown) => error instanceof ClientError && error.api?.code === 'unauthorized',
  );

type UnlockedCredential = { unlock: Unlock } | { keys: PersonKeys; vault?: Vault };

/** Reads what the options name before anything is asked of the network. @throws UsageError */
function readCredential({
  values,
  io,
}: Pick<CommandArgs, 'values' | 'io'>): (backend: Backend) => Promise<UnlockedCredential> {
  const ways = CREDENTIAL_OPTIONS.filter((name) => textOption(values, name) !== undefined);
  const [way] = ways;
  if (way === undefined || ways.length > 1)
    throw new UsageError(`one of ${CREDENTIAL_OPTIONS.map((name) => `--${name}`).join(', ')} is needed`);
  const file = (name: string): string => resolve(io.cwd, requiredOption(values, name));
  if (way === 'recovery-code-file') {
    const code = readSmallTextFile(file(way)).split(/\r?\n/)[0] ?? '';
    return () => Promise.resolve({ unlock: { kind: 'recovery-code', code } });
  }
  const passphrase = readPassphrase(file('passphrase-file'));
  if (way === 'account') {
    const name = requiredOption(values, way);
    return () => Promise.resolve({ unlock: { kind: 'passphrase', name, passphrase } });
  }
  const bytes = readSmallFile(file(way), KEY_FILE_BYTES_MAX, '--keystore or --vault');
  return async (backend) =>
    await withPassphraseErrorHint(`--${way}`, async () =>
      way === 'vault'
        ? await openVault(backend, { sealed: parseVault(bytes), passphrase })
        : { keys: derivePersonKeys(backend, await unwrapRoot({ wrapped: bytes, passphrase })) },
    );
}

/**
 * Says which file did not open.
 * @throws CryptoError `open-failed`
 */
export async function withPassphraseErrorHint<T>(option: string, open: () => Promise<T>): Promise<T> {
  try {
    return await open();
  } catch (cause) {
    if (!(cause instanceof CryptoError) || cause.code !== 'open-failed') throw cause;
    const message = `${option} does not open with the passphrase in --passphrase-file`;
    throw new CryptoError('open-failed', message, { cause });
  }
}

/**
 * Who answers there, by its own word.
 * @throws ClientError `unreachable`, UsageError for what is no node, the reason of the signal
 */
export async function fetchNodeIdAt(baseUrl: string, signal: AbortSignal): Promise<string> {
  const answer = await fetchNodeStatus(baseUrl, STATUS_TIMEOUT_MS, signal);
  if (answer.ok) return answer.status.node;
  signal.throwIfAborted();
  if (answer.reason === 'not-a-node') throw new UsageError(`what answers at ${baseUrl} is no node`);
  throw new ClientError('unreachable', { node: baseUrl, reason: answer.reason });
}

/** @throws UsageError for what is no URL, and for plain HTTP to another machine: whoever listens would have the session */
export function parseNodeOrigin(text: string): string {
  const url = URL.parse(text);
  if (url === null) throw new UsageError('--node takes a URL such as http://127.0.0.1:7401');
  if (!isSecureOrigin(url)) throw new UsageError('--node takes https://, or http:// on this machine');
  return url.origin;
}

function parseVault(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    throw new UsageError('--vault is no vault');
  }
}
