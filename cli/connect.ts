import { MINUTE_MS, parseJsonFile } from '#base';
import { directoryStore } from '#client/node';
import { CryptoError, derivePersonKeys, unwrapRoot, type Backend, type PersonKeys } from '#crypto';
import {
  ClientError,
  connect,
  isSecureOrigin,
  openVault,
  type ConnectionInit,
  type NodeStatus,
  type PhrClient,
  type Unlock,
  type Vault,
} from '#client/sdk';
import {
  UsageError,
  type CliIo,
  type CommandArgs,
  type CommandContext,
  type ExitCode,
  type OptionSpec,
} from './command.ts';
import { readGenesisFile } from './membership/genesis-file.ts';
import { obtainPassphrase } from './passphrase.ts';
import { fetchNodeStatus } from './fetch-status.ts';
import { readFirstLine, readSmallFile } from './files/small-file.ts';
import { localCodesOption, unmappedCodesOption } from './local-codes.ts';
import { loadNativeBackend } from './native-backend.ts';
import { Options, type OptionValues } from './options.ts';
import { journalStoreOf, warnOfRestart } from './write-journal.ts';

const KEY_FILE_BYTES_MAX = 32 * 1024 * 1024;
const STATUS_TIMEOUT_MS = 10_000;

/** Each of these options is enough to identify the user. */
export const CREDENTIAL_OPTIONS = ['account', 'recovery-code-file', 'keystore', 'vault'] as const;

export const SIGN_IN_GROUP = 'Sign-in options:';
export const NODE_OPTION = {
  description: "your institution's node, such as http://127.0.0.1:7401; other machines need https://",
  env: 'PHR_NODE_URL',
};
export const GENESIS_OPTION = {
  description: "the network's genesis file, from a source that you trust",
  env: 'PHR_GENESIS',
};
export const PASSPHRASE_FILE_OPTION = {
  description: 'file whose first line is the passphrase; without it, a terminal prompts for it',
  env: 'PHR_PASSPHRASE_FILE',
};
export const MEMBERS_OPTION = {
  description:
    'fingerprint of the current members, from someone you trust; needed after a change of members in a network older than 30 days. "trust-node" accepts the certified changes that the node shows',
};

const credentialOption = (description: string, env: string): OptionSpec => ({
  description,
  env,
  group: SIGN_IN_GROUP,
  replacedBy: CREDENTIAL_OPTIONS,
});

/** Options of every command that acts as a person. */
export const PERSON_OPTIONS = {
  '--node <url>': { ...NODE_OPTION, group: SIGN_IN_GROUP },
  '--genesis <file>': { ...GENESIS_OPTION, group: SIGN_IN_GROUP },
  '--account <name>': credentialOption('sign in with your account name, as in the browser', 'PHR_ACCOUNT'),
  '--keystore <file>': credentialOption('sign in with a keystore from "phr keys"', 'PHR_KEYSTORE'),
  '--vault <file>': credentialOption(
    'sign in with a vault, which also remembers the grants that you gave',
    'PHR_VAULT',
  ),
  '--recovery-code-file <file>': {
    description: 'sign in with the recovery code in the first line of this file; needs no passphrase',
    replacedBy: CREDENTIAL_OPTIONS,
    group: SIGN_IN_GROUP,
  },
  '--passphrase-file <file>': { ...PASSPHRASE_FILE_OPTION, group: SIGN_IN_GROUP },
  '--offline-dir <directory>': {
    description:
      'stores the data that this machine needs to sign in, read and write while your institution is disconnected from the network',
    env: 'PHR_OFFLINE_DIR',
    group: SIGN_IN_GROUP,
  },
  '--members <fingerprint>': { ...MEMBERS_OPTION, group: SIGN_IN_GROUP },
};

const RETRY_MINUTES = 30;
export const RETRY_OPTION = {
  '--patience <minutes>': `how long to wait for a node that is down or busy; 0 does not wait (default: ${RETRY_MINUTES})`,
};
export const retryTimeoutOption = (options: Options): number =>
  (options.integer('patience', { min: 0, max: 10_000 }) ?? RETRY_MINUTES) * MINUTE_MS;

/** Stores that replace the one in `--offline-dir`. */
export type OfflineStores = Pick<ConnectionInit, 'offlineStore' | 'reportStore'>;

/** Runs a step that needs the node, and may repeat it. */
export type Retry = <T>(step: () => Promise<T>) => Promise<T>;

/**
 * Connects the user's client to the user's home node. Keys stay in this process. The node must be in the
 * genesis, or be a proven current member.
 * @throws UsageError, CryptoError `open-failed` for a wrong passphrase, ClientError `unreachable`
 */
export async function connectPerson(
  context: CommandContext,
  stores?: OfflineStores,
  retry: Retry = (step) => step(),
): Promise<PhrClient> {
  const signIn = await prepareSignIn(context, stores);
  return await retry(async () => {
    const client = await signIn();
    await warnOfRestart(client, context.io);
    if (context.options.text('offline-dir') !== undefined) await sendOfflineWork(client, context);
    return client;
  });
}

/**
 * Sends the work that earlier commands queued in `--offline-dir`, or reports how stale the node's state is.
 */
async function sendOfflineWork(client: PhrClient, { io }: CommandContext): Promise<void> {
  const options = { signal: io.signal };
  if ((await warnIfBehind(client, io)) !== 'stopped') {
    await client.outbox.flush(options);
    // Entries that fail stay queued and are counted below.
    await client.records.flushReports(options).catch(() => undefined);
  }
  const left = (await client.outbox.list(options)).length + (await client.records.pendingReports());
  if (left > 0)
    io.err('Warning: this machine has unsent record entries or audit entries. Run "phr outbox send".\n');
}

const BEHIND = { stopped: 'the network is not confirming changes', syncing: 'the node is catching up' };

/** Says how old the node's state is if it may lack recent records, and returns the node's condition. */
export async function warnIfBehind(client: PhrClient, io: CliIo): Promise<NodeStatus['condition']> {
  const { condition, timeMs } = await client.status({ signal: io.signal });
  if (condition !== 'working')
    io.err(`Warning: ${BEHIND[condition]}. Records are as of ${new Date(timeMs).toISOString()}.\n`);
  return condition;
}

/** Like `connectPerson`, but does not send queued offline work. */
export async function openPersonClient(context: CommandContext, stores?: OfflineStores): Promise<PhrClient> {
  const signIn = await prepareSignIn(context, stores);
  return await signIn();
}

const signedIn = new WeakMap<Options, PhrClient>();

/** Makes a command with these options use this client, so that the user signs in only once. */
export function reuseSignIn(options: Options, client: PhrClient): Options {
  signedIn.set(options, client);
  return options;
}

/** Reads the options and the credential once. The returned function contacts the node, and can be repeated. */
export async function prepareSignIn(
  { options, io }: CommandContext,
  stores?: OfflineStores,
): Promise<() => Promise<PhrClient>> {
  const known = stores === undefined && signedIn.get(options);
  if (known) return () => Promise.resolve(known);
  const node = parseNodeOrigin(options.requiredText('node'));
  // Validate the option before reading a key or contacting a node.
  retryTimeoutOption(options);
  const genesis = readGenesisFile(options.requiredPath('genesis'));
  const codes = {
    localCodes: localCodesOption({ options, io }),
    onUnmappedCode: unmappedCodesOption({ options, io }),
  };
  const unlock = await readCredential({ options, io });
  const backend = await loadNativeBackend();
  const opened = await unlock(backend);
  const members = options.text('members');
  const directory = options.path('offline-dir');
  const offlineStore = directory === undefined ? undefined : directoryStore(directory);
  const open = (credential: UnlockedCredential): Promise<PhrClient> =>
    connect(
      {
        node,
        genesis,
        backend,
        members,
        journalStore: journalStoreOf(io),
        offlineStore,
        ...stores,
        ...codes,
        ...credential,
      },
      { signal: io.signal },
    );
  return async () => {
    await fetchNodeIdAt(node, io.signal);
    try {
      const client = await open(opened);
      // A keystore holds only the root. After a key change the id cannot be derived from it, so look the id up
      // at the node.
      const isRenamed = options.text('keystore') !== undefined && (await isUnknown(client, io.signal));
      if (!isRenamed) return client;
      return await open({ unlock: { kind: 'recovery-code', code: client.account.recoveryCode() } });
    } catch (error) {
      if (error instanceof ClientError && error.code === 'not-found')
        throw new UsageError('--node is not a member of this network');
      if ('unlock' in opened && error instanceof CryptoError && error.code === 'open-failed')
        throw new CryptoError(
          'open-failed',
          'reason' in error
            ? 'either the account name and passphrase are incorrect for this node, or an institution that helps to check them did not answer. If they are right, try again later, or use --recovery-code-file'
            : 'the account name and passphrase, or the recovery code, are incorrect for this node. A passphrase works only at your own institution; at another member, use --recovery-code-file',
          {
            cause: error,
          },
        );
      throw error;
    }
  };
}

/** Connects to the same node with a different credential from the one on the command line. */
export function connectAs(
  { options, io }: CommandContext,
  credential: OptionValues,
  stores?: OfflineStores,
): Promise<PhrClient> {
  const { node, genesis, members } = options.values;
  return connectPerson(
    { options: new Options({ node, genesis, members, ...credential }, io.cwd), io },
    stores,
  );
}

/** Wraps an action that needs the person's client as a command. */
export const asPerson =
  (action: (client: PhrClient, args: CommandArgs) => Promise<ExitCode>) =>
  async (args: CommandArgs): Promise<ExitCode> =>
    await action(await connectPerson(args), args);

/**
 * Signs in, and returns whether the node rejects the key. Other failures are left to the command, which may
 * retry.
 */
const isUnknown = (client: PhrClient, signal: AbortSignal): Promise<boolean> =>
  client.signIn({ signal }).then(
    () => false,
    (error: unknown) => error instanceof ClientError && error.api?.code === 'unauthorized',
  );

type UnlockedCredential = { unlock: Unlock } | { keys: PersonKeys; vault?: Vault };

/** Reads the credential that the options name, before any network request. @throws UsageError */
export async function readCredential({
  options,
  io,
}: CommandContext): Promise<(backend: Backend) => Promise<UnlockedCredential>> {
  const [option, ...others] = CREDENTIAL_OPTIONS.filter((name) => options.text(name) !== undefined);
  if (option === undefined || others.length > 0)
    throw new UsageError(
      `exactly one of ${CREDENTIAL_OPTIONS.map((name) => `--${name}`).join(', ')} is needed`,
    );
  const name = options.requiredText(option);
  if (option === 'recovery-code-file') {
    const code = readFirstLine(options.requiredPath(option));
    return () => Promise.resolve({ unlock: { kind: 'recovery-code', code } });
  }
  const passphrase = await obtainPassphrase(
    { options, io },
    { label: `Passphrase for ${name}`, mayBeShort: true },
  );
  if (option === 'account')
    return () => Promise.resolve({ unlock: { kind: 'passphrase', name, passphrase } });
  const bytes = readSmallFile(options.requiredPath(option), KEY_FILE_BYTES_MAX, '--keystore or --vault');
  const source = options.text('passphrase-file') === undefined ? 'that you typed' : 'in --passphrase-file';
  return async (backend) => {
    try {
      return option === 'vault'
        ? await openVault(backend, { sealed: parseVault(bytes), passphrase })
        : { keys: derivePersonKeys(backend, await unwrapRoot({ wrapped: bytes, passphrase })) };
    } catch (cause) {
      if (!(cause instanceof CryptoError) || cause.code !== 'open-failed') throw cause;
      throw new CryptoError('open-failed', `--${option} cannot be opened with the passphrase ${source}`, {
        cause,
      });
    }
  };
}

/**
 * The id that the node at this URL claims, unverified.
 *
 * @throws ClientError `unreachable` or `refused`, UsageError if it is not a node, or the signal's reason
 */
export async function fetchNodeIdAt(baseUrl: string, signal: AbortSignal): Promise<string> {
  const answer = await fetchNodeStatus(baseUrl, STATUS_TIMEOUT_MS, signal);
  if (answer.ok) return answer.status.node;
  signal.throwIfAborted();
  if (answer.reason === 'not-a-node') throw new UsageError(`the server at ${baseUrl} is not a PHR Mesh node`);
  throw answer.error ?? new ClientError('unreachable', { node: baseUrl, reason: answer.reason });
}

/**
 * @throws UsageError for an invalid URL, and for plain HTTP to another machine, which would expose the
 * session to eavesdroppers
 */
export function parseNodeOrigin(text: string, option = '--node'): string {
  const url = URL.parse(text);
  if (url === null) throw new UsageError(`${option} takes a URL such as http://127.0.0.1:7401`);
  if (!isSecureOrigin(url)) throw new UsageError(`${option} takes https://, or http:// on this machine`);
  return url.origin;
}

function parseVault(bytes: Uint8Array): unknown {
  try {
    return parseJsonFile(bytes);
  } catch {
    throw new UsageError('--vault is not a vault file');
  }
}
