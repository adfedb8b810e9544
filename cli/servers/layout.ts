/** The files of a FHIR server or a gateway, as its options name them. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join, parse, resolve } from 'node:path';
import { KNOWN_DEVICE_BYTES } from '#client/sdk';
import { UsageError } from '../command.ts';
import { isWithin } from '../files/disks.ts';
import { requireOwner } from '../files/owner.ts';
import { readJsonObject } from '../options-file.ts';
import type { Options } from '../options.ts';

export type ServerKind = 'fhir' | 'gateway';

export interface Server {
  readonly kind: ServerKind;
  readonly options: Options;
}

/** The part that is an SQLite file. Every other part is a small file, or a directory of them. */
export const DATABASE_PART = 'database';

/** The server's offline store inside its state directory, unless `--offline-dir` names another. */
export const OFFLINE_DIRECTORY = 'offline';

/** A FHIR server's subscriptions inside its state directory, unless `--subscriptions` names another file. */
export const SUBSCRIPTIONS_FILE = 'subscriptions.json';

const UNLOCKING_OPTIONS = ['passphrase-file', 'registrar-passphrase-file', 'recovery-code-file'];
const SETTINGS_FILE_OPTIONS = [
  'genesis',
  'keystore',
  'registrar-keystore',
  'vault',
  'token-file',
  'clients',
  'openid',
  'local-codes',
  'tls-cert',
  'tls-key',
  'hl7-tls-cert',
  'hl7-tls-key',
  'hl7-tls-ca',
];
const DIRECTORY_OPTIONS = ['data', 'index', 'shared', 'hl7-inbox', 'audit-queue', 'offline-dir', 'codes'];
const WRITTEN_FILE_OPTIONS = ['subscriptions', 'unmapped-codes'];

export const pathsOf = ({ options }: Server, names: readonly string[]): string[] =>
  names.flatMap((name) => options.path(name) ?? []);

/** The files that open the server's keys, and so belong in no backup. */
export const unlockingFiles = (server: Server): string[] => pathsOf(server, UNLOCKING_OPTIONS);

/** The other files that the server reads at its start. */
export function settingsFiles(server: Server): string[] {
  const clientSecrets = pathsOf(server, ['openid']).flatMap((settings) => {
    const named = existsSync(settings) && readJsonObject(settings)['client_secret_file'];
    return typeof named === 'string' ? resolve(dirname(settings), named) : [];
  });
  return [...pathsOf(server, SETTINGS_FILE_OPTIONS), ...clientSecrets];
}

export const writtenDirectories = (server: Server): string[] => [
  ...pathsOf(server, DIRECTORY_OPTIONS),
  ...pathsOf(server, WRITTEN_FILE_OPTIONS).map((file) => dirname(file)),
];

/** The directory beside the options file for the server's lock, journal, offline store and note of the backup. */
export function stateDirectory({ options }: Server): string {
  const { dir, name } = parse(options.requiredPath('options'));
  return join(dir, `${name}.state`);
}

function databaseFile({ kind, options }: Server): string | undefined {
  const directory = options.path(kind === 'fhir' ? 'hl7-inbox' : 'data');
  return directory && join(directory, kind === 'fhir' ? 'inbox.sqlite' : 'queue.sqlite');
}

/** @throws UsageError */
export function requireServerUser(server: Server): void {
  const { options } = server;
  const state = options.text('options') && stateDirectory(server);
  const paths = [databaseFile(server), ...pathsOf(server, DIRECTORY_OPTIONS), state, state && dirname(state)];
  requireOwner(...paths.filter((path) => path !== undefined));
}

/**
 * The path of everything that the server cannot rebuild, by the name that it has in a backup.
 * @throws UsageError if the options allow no complete backup
 */
export function dataParts(server: Server): ReadonlyMap<string, string> {
  const { kind, options } = server;
  const [index, data] = [options.path('index'), options.path('data')];
  const shared = options.path('shared') ?? (index && join(index, 'shared'));
  if (kind === 'fhir' && shared === undefined)
    throw new UsageError('the backup of a FHIR server needs --index or --shared');
  const parts = Object.entries({
    [DATABASE_PART]: databaseFile(server),
    shared,
    enrolments: data && join(data, 'enrolments'),
    subscriptions:
      options.path('subscriptions') ??
      (kind === 'fhir' ? join(stateDirectory(server), SUBSCRIPTIONS_FILE) : undefined),
    'audit-queue': options.path('audit-queue'),
    offline: options.path('offline-dir'),
    'default-offline': join(stateDirectory(server), OFFLINE_DIRECTORY),
    journal: join(stateDirectory(server), 'journal'),
  }).filter((part): part is [string, string] => part[1] !== undefined);
  const apart = [...unlockingFiles(server), ...pathsOf(server, ['codes', 'backup', 'index'])];
  for (const [name, path] of parts) {
    const others = [...apart, ...parts.flatMap((part) => (part[0] === name ? [] : part[1]))];
    const inside = others.find((other) => isWithin(path, other));
    if (inside !== undefined)
      throw new UsageError(`${path} is backed up whole, so it must not hold ${inside}`);
  }
  for (const backup of pathsOf(server, ['backup']))
    if (unlockingFiles(server).some((file) => isWithin(backup, file)))
      throw new UsageError(`${backup} holds the passphrase, which must be kept apart from what it opens`);
  return new Map(parts);
}

/**
 * Whether a file of a part is the server's known-device entry. It belongs in no backup, because together with the
 * node's disk it lets a thief test passphrases.
 */
export const isKnownDeviceEntry = (part: string, bytes: number): boolean =>
  ['offline', 'default-offline', 'audit-queue'].includes(part) && bytes === KNOWN_DEVICE_BYTES;

/** An empty file counts as lost, because SQLite would take it for a new database. */
export const hasData = (path: string): boolean =>
  existsSync(path) && (statSync(path).isDirectory() || statSync(path).size > 0);
