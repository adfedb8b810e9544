import { readFileSync, statSync } from 'node:fs';
import { CodedError } from '#base';
import { decodeGenesis, isDevnetName, type Genesis } from '#consensus/ledger';

/** A size limit above the largest genesis that the ledger accepts. The ledger enforces the exact limit. */
const GENESIS_FILE_BYTES_MAX = 16 * 1024 * 1024;

export class GenesisFileError extends CodedError<'genesis-unreadable'> {
  override readonly name = 'GenesisFileError';
  constructor(file: string, options?: ErrorOptions) {
    super('genesis-unreadable', { message: `genesis-unreadable: ${file}`, cause: options?.cause });
  }
}

/**
 * Reads and validates a genesis file.
 * @returns the canonical bytes
 * @throws GenesisFileError, LedgerError `genesis-malformed`
 */
export function readGenesisFile(file: string): Uint8Array {
  let bytes: Uint8Array;
  try {
    if (statSync(file).size > GENESIS_FILE_BYTES_MAX) throw new GenesisFileError(file);
    bytes = new Uint8Array(readFileSync(file));
  } catch (cause) {
    if (cause instanceof GenesisFileError) throw cause;
    throw new GenesisFileError(file, { cause });
  }
  decodeGenesis(bytes);
  return bytes;
}

export function isDevnetGenesis(genesis: Genesis | Uint8Array): boolean {
  return isDevnetName((genesis instanceof Uint8Array ? decodeGenesis(genesis) : genesis).name);
}
