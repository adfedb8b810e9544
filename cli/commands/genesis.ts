import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { nobleBackend, toHex } from '#crypto';
import {
  chainIdOf,
  defaultParameters,
  encodeGenesis,
  isDevnetName,
  MEMBERS_MIN,
  RULES_KNOWN,
  verifyGenesis,
  type Genesis,
} from '#consensus/ledger';
import { pilotLimits } from '#node/monitoring/pilot.ts';
import { JSON_OPTION, printResult, required, UsageError, type Command } from '../command.ts';
import {
  ADMINISTRATORS_ADVISED,
  EntryError,
  entryFingerprint,
  institutionEntrySchema,
  institutionFromEntry,
  readJsonFile,
  type InstitutionEntry,
} from '../membership/institution-entry.ts';

/** The fewest members of a pilot, and its lowest threshold. With one, an institution would hold whole keys. */
const PILOT_MIN = 2;
const INSTITUTIONS_MAX = 64;

export const genesisCommand: Command = {
  name: 'genesis',
  summary: "create a network from the institutions' entries",
  description: `
Builds the genesis file of a new network. The same entries, network name and time always give the same file, whatever the
order of the entries, so each institution can run this and compare the chain id. The file is not secret. Each node's
configuration names it as genesisFile.

With --pilot, two or three institutions found a network that can grow later. A pilot tolerates no dishonest member. See
docs/PILOT.md.`,
  arguments: {
    '<entries...>': `the institution.json of each founder; at least ${MEMBERS_MIN}, or ${PILOT_MIN} with --pilot`,
  },
  options: {
    '--network <name>': required('name of the network'),
    '--time <time>': required('time of the genesis, such as 2026-11-22T12:00:00Z'),
    '--out <file>': required('where to write the genesis; never overwritten'),
    '--threshold <t>': 'minimum number of proxies that a grant may require (default: the quorum)',
    '--pilot': 'found a pilot of two or three institutions',
    ...JSON_OPTION,
  },
  run({ options, positionals, io }) {
    const isPilot = options.flag('pilot');
    requireFounders(positionals.length, isPilot);
    const outFile = options.requiredPath('out');
    if (existsSync(outFile)) throw new Error(`${outFile} already exists, and is not overwritten`);
    const timeMs = options.time('time') ?? 0;
    if (timeMs < 0) throw new UsageError('--time takes a time after 1970');
    if (/[T ][\d:.]+$/.test(options.requiredText('time')) && new Date(timeMs).getTimezoneOffset() !== 0)
      io.err(
        `Warning: the time is read in this machine's zone. To get the same file, the other institutions must give --time ${new Date(timeMs).toISOString()}.\n`,
      );
    const entries = positionals.map((file) => readJsonFile(resolve(io.cwd, file), institutionEntrySchema));
    const network = options.requiredText('network');
    requireCompatible(network, entries);
    const threshold = options.integer('threshold', { min: 1, max: entries.length });
    if (isPilot && threshold !== undefined && threshold < PILOT_MIN)
      throw new UsageError(
        'a pilot refuses --threshold 1: one institution could open a share for its recipient without an audit line',
      );
    const genesis: Genesis = {
      version: RULES_KNOWN,
      name: network,
      timeMs,
      parameters: {
        ...defaultParameters(entries.length),
        ...(threshold === undefined ? {} : { grantThresholdMin: threshold }),
      },
      institutions: entries.map((entry) => institutionFromEntry(nobleBackend, entry)),
    };
    // Dual control needs two people, so every administrator must have distinct keys.
    requireDistinct(
      entries,
      (entry) => entry.administrators.map(({ sign }) => sign),
      'name the same administrator',
    );
    verifyGenesis(nobleBackend, genesis);
    const bytes = encodeGenesis(genesis);
    const chainId = toHex(chainIdOf(genesis));
    writeFileSync(outFile, bytes, { flag: 'wx' });
    const rows = entries.map((entry) => `${entry.name.padEnd(9)} fingerprint ${entryFingerprint(entry)}\n`);
    const few = entries.filter(({ administrators }) => administrators.length < ADMINISTRATORS_ADVISED);
    if (few.length > 0)
      rows.push(
        `\nFewer than three administrators: ${few.map(({ name }) => name).join(', ')}. We advise a third, because\n` +
          'approving a doctor or voting needs two, and replacing a lost one takes seven days.\n',
      );
    const warnings = isPilot ? pilotWarnings(entries.length, threshold) : [];
    if (isPilot) rows.push(`\n${warnings.join('\n')}\n`);
    const result = {
      network,
      chainId,
      institutions: entries.map((entry) => entry.name),
      ...(isPilot && { warnings }),
    };
    return printResult(
      { options, io },
      result,
      `network   ${network}\nchain id  ${chainId}\n${rows.join('')}`,
    );
  },
};

function requireFounders(count: number, isPilot: boolean): void {
  const fitsPilot = count >= PILOT_MIN && count < MEMBERS_MIN;
  if (isPilot && !fitsPilot)
    throw new UsageError(`--pilot takes the entries of two or three institutions, not ${count}`);
  if (!isPilot && (count < MEMBERS_MIN || count > INSTITUTIONS_MAX))
    throw new UsageError(
      `a network needs the entries of ${MEMBERS_MIN} to ${INSTITUTIONS_MAX} institutions, not ${count}; two or three can start with --pilot`,
    );
}

function pilotWarnings(members: number, threshold = PILOT_MIN): string[] {
  const warnings = pilotLimits(members);
  if (members === PILOT_MIN) warnings.push('Run "phr backup key" now: the node does not start without it.');
  if (threshold > PILOT_MIN)
    warnings.push('With this threshold, opening a share needs every member, even when there are four.');
  return warnings;
}

function requireCompatible(network: string, entries: readonly InstitutionEntry[]): void {
  for (const entry of entries) {
    if (entry.devnet !== isDevnetName(network)) {
      throw new EntryError(
        'entries-conflict',
        entry.devnet
          ? `${entry.name} has the key of a development network, and ${network} is not one`
          : `names that begin with "devnet-" are for development networks, and ${entry.name} is not a development node`,
      );
    }
    if (entry.administrators.length === 0) {
      throw new EntryError(
        'entries-conflict',
        `${entry.name} has no administrator, so nobody could register there`,
      );
    }
  }
  for (const field of ['name', 'validatorKey', 'sealKey', 'peerId'] as const)
    requireDistinct(entries, (entry) => [entry[field]], `have the same ${field}`);
}

function requireDistinct(
  entries: readonly InstitutionEntry[],
  valuesOf: (entry: InstitutionEntry) => string[],
  conflict: string,
): void {
  const owners = new Map<string, string>();
  for (const entry of entries) {
    for (const value of valuesOf(entry)) {
      const other = owners.get(value);
      if (other !== undefined)
        throw new EntryError('entries-conflict', `${other} and ${entry.name} ${conflict}`);
      owners.set(value, entry.name);
    }
  }
}
