import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { resolve, sep } from 'node:path';
import { ConfigError, parseConfig } from '#node/config';
import { CertificateError, readCertificate, type CertificateFiles } from '#node/services/tls-certificate.ts';
import { UsageError, type CliIo } from '../../command.ts';
import { announceAddress } from '../../membership/announce-address.ts';
import { EntryError, publicKeysTextSchema, readJsonFile } from '../../membership/institution-entry.ts';
import { obtainPassphrase, readNewPassphraseFile } from '../../passphrase.ts';
import { Options } from '../../options.ts';
import { PEER_PORT_DEFAULT } from '../init.ts';
import { defaultBackupDisk } from './backup-disk.ts';
import { BACKUP_DIRECTORY_RECOMMENDED } from './systemd-units.ts';

/** The answers that `phr setup` needs for a new node. */
export interface SetupAnswers {
  name: string;
  directory: string;
  /** Where the other institutions reach the node: a host name, an IP address or a full address. */
  announce: string;
  /** The URL at which users open the pages; undefined for local access only. */
  publicOrigin: string | undefined;
  /** Whether the node serves TLS itself. */
  isTls: boolean;
  trustedNetworks: string[];
  /** Where the backup disk is mounted. */
  backupDirectory: string;
  /** Files with the public keys of administrators. */
  administrators: string[];
  /** The passphrases of the administrators whose keys are made here. */
  passphrases: string[];
  /** Undefined leaves the default, which only announces it. */
  needsSecondFactor: boolean | undefined;
  logsSignIns: boolean;
}

interface Question {
  option: string;
  /** One line that explains the setting and what to know before answering. */
  text: string;
  /** The default for an empty answer. Without it, an answer is required. */
  otherwise?: string;
  /** Returns the problem with an answer, if any. */
  faultOf(answer: string): string | undefined;
}

const ADMINISTRATORS_MIN = 2;

/** Uses the flags and prompts for the rest. Without a terminal, a missing flag is an error. */
export async function promptForSetup(
  io: CliIo,
  options: Options,
  certificate: CertificateFiles,
): Promise<SetupAnswers> {
  const answer = (question: Question): Promise<string> =>
    answerTo(io, question, options.text(question.option));
  const name = await answer({
    option: 'name',
    text: 'Public short name of the institution (lowercase letters, digits and hyphens)',
    faultOf: (text) => configProblem({ name: text }),
  });
  const directory = await answer({
    option: 'dir',
    text: 'New folder for the key, the configuration and the data',
    otherwise: 'node',
    faultOf: (text) =>
      existsSync(resolve(io.cwd, text, 'config.json')) ? `${text} already contains a node` : undefined,
  });
  const announce = await answer({
    option: 'announce',
    text: 'Host name or IP address at which other institutions reach this machine. Prefer a name, because changing it needs a vote',
    faultOf: (text) => validateAnswer(() => announceAddress(text, PEER_PORT_DEFAULT)),
  });
  const publicOrigin = await answer({
    option: 'public-origin',
    text: 'Public address of the pages, such as https://phr.hospital.example (Enter: this machine only)',
    otherwise: '',
    faultOf: (text) =>
      text === '' ? undefined : configProblem({ api: { port: 7401, behindProxy: true, publicOrigin: text } }),
  });
  if (publicOrigin === '' && options.flag('tls')) throw new UsageError('--tls needs --public-origin');
  // A script that gives the address is asked nothing more about it, even if it has a terminal.
  const isGuided = publicOrigin !== '' && options.text('public-origin') === undefined;
  return {
    name,
    directory: resolve(io.cwd, directory),
    announce,
    publicOrigin: publicOrigin === '' ? undefined : publicOrigin,
    isTls: options.flag('tls') || (isGuided && (await promptForTls(io, certificate))),
    trustedNetworks: await promptForNetworks(io, options.list('trusted-network'), isGuided),
    backupDirectory: await promptForBackupDirectory(io, options, resolve(io.cwd, directory)),
    ...(await administratorsOf(io, options)),
    // Passkeys need a host name.
    needsSecondFactor: !hasHostName(publicOrigin)
      ? options.toggle('second-factor')
      : await offer(io, options, {
          option: 'second-factor',
          text: 'Require a passkey, a keystore or your staff sign-in of everybody but patients? We recommend yes',
        }),
    logsSignIns: await offer(io, options, {
      option: 'log-sign-ins',
      text: "Log the account number and IP address of each professional's sign-ins? We recommend yes",
    }),
  };
}

const hasHostName = (origin: string): boolean =>
  origin !== '' && isIP(new URL(origin).hostname.replaceAll(/[[\]]/g, '')) === 0;

/** Offers a setting that is on by default. A script that gives the pages' address is not asked, even if it has a terminal. */
async function offer(
  io: CliIo,
  options: Options,
  question: Pick<Question, 'option' | 'text'>,
): Promise<boolean> {
  const given = options.toggle(question.option);
  if (given !== undefined || options.text('public-origin') !== undefined) return given ?? true;
  const faultOf = (text: string): string | undefined =>
    /^(?:y|yes|n|no)$/i.test(text) ? undefined : 'answer yes or no';
  return /^y/i.test(await answerTo(io, { ...question, otherwise: 'yes', faultOf }));
}

async function promptForTls(io: CliIo, files: CertificateFiles): Promise<boolean> {
  const answer = await answerTo(io, {
    option: 'tls',
    text: 'Serve TLS from the "node" (recommended), or from a "proxy" such as nginx, whose limits you must raise',
    otherwise: 'node',
    faultOf(text) {
      if (text !== 'node') return text === 'proxy' ? undefined : 'answer node or proxy';
      const fault = validateAnswer(() => readCertificate(files));
      return (
        fault &&
        `${fault}. Put the certificate at ${files.certificate} and its key at ${files.key}, or start again with --certificate and --certificate-key`
      );
    },
  });
  return answer === 'node';
}

async function promptForNetworks(io: CliIo, given: readonly string[], isGuided: boolean): Promise<string[]> {
  const split = (text: string): string[] => text.match(/[^\s,]+/g) ?? [];
  const question: Question = {
    option: 'trusted-network',
    text: 'Addresses from which your staff reach the pages, such as 198.51.100.7, 10.0.0.0/8; they get higher sign-in limits (Enter: none)',
    otherwise: '',
    faultOf: (text) => configProblem({ api: { port: 7401, trustedNetworks: split(text) } }),
  };
  return split(await answerTo(io, question, isGuided && given.length === 0 ? undefined : given.join()));
}

export async function promptForBackupDirectory(
  io: CliIo,
  options: Options,
  nodeDirectory: string,
  node?: Parameters<typeof defaultBackupDisk>[0],
): Promise<string> {
  const faultOf = (text: string): string | undefined => {
    if (/\p{Cc}/u.test(text)) return 'the path contains a control character';
    const isInside = `${resolve(io.cwd, text)}${sep}`.startsWith(`${nodeDirectory}${sep}`);
    return isInside ? 'backups must be outside the folder of the data, on another disk' : undefined;
  };
  const given = options.text('backup');
  const question = {
    option: 'backup',
    text: `Where another machine's disk for backups is mounted; the node cannot even read one at ${BACKUP_DIRECTORY_RECOMMENDED}`,
    otherwise: given ?? defaultBackupDisk(node),
    faultOf,
  };
  return resolve(io.cwd, await answerTo(io, question, given));
}

async function administratorsOf(
  io: CliIo,
  options: Options,
): Promise<Pick<SetupAnswers, 'administrators' | 'passphrases'>> {
  const keysIn = (file: string): string => readJsonFile(resolve(io.cwd, file), publicKeysTextSchema).sign;
  const administrators = options.list('administrator');
  const passphrases = options
    .list('passphrase-file')
    .map((file) => readNewPassphraseFile(resolve(io.cwd, file)));
  while (administrators.length + passphrases.length < ADMINISTRATORS_MIN) {
    const number = administrators.length + passphrases.length + 1;
    if (io.ask === undefined)
      throw new UsageError(
        'two administrators are required: give --administrator or --passphrase-file for each',
      );
    const file = await answerTo(io, {
      option: 'administrator',
      text: `Public key file of administrator ${number} of two (Enter: create the keys here)`,
      otherwise: '',
      faultOf: (text) => (text === '' ? undefined : validateAnswer(() => keysIn(text))),
    });
    if (file !== '') administrators.push(file);
    else {
      const label = `New passphrase of administrator ${number}, who should type it in private`;
      passphrases.push(
        await obtainPassphrase({ options: new Options({}, io.cwd), io }, { label, isNew: true }),
      );
    }
  }
  if (new Set(administrators.map(keysIn)).size < administrators.length)
    throw new UsageError('the same administrator is named twice; two different ones are required');
  return { administrators, passphrases };
}

async function answerTo(
  { ask, err }: CliIo,
  { option, text, otherwise, faultOf }: Question,
  optionValue?: string,
): Promise<string> {
  const given = optionValue ?? (ask === undefined ? otherwise : undefined);
  if (given !== undefined) {
    const fault = faultOf(given);
    if (fault !== undefined) throw new UsageError(`--${option}: ${fault}`);
    return given;
  }
  if (ask === undefined) throw new UsageError(`--${option} is missing`);
  for (;;) {
    const answer = (await ask(`${text}${otherwise ? ` [${otherwise}]` : ''}: `)).trim() || (otherwise ?? '');
    const fault = faultOf(answer);
    if (fault === undefined) return answer;
    err(`  ${fault}\n`);
  }
}

const configProblem = (fields: object): string | undefined =>
  validateAnswer(() =>
    parseConfig({ name: 'north', listen: ['/ip4/0.0.0.0/tcp/7400'], api: { port: 7401 }, ...fields }, '/'),
  );

function validateAnswer(check: () => unknown): string | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof ConfigError) return error.issues.join('; ');
    if (error instanceof UsageError || error instanceof EntryError || error instanceof CertificateError)
      return error.message;
    throw error;
  }
}
