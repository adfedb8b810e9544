import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFileNow, syncDirectoryNow } from '../durable-files.ts';
import { DEFAULT_ENROLMENT, isSourceName } from '../intake/source-secrets.ts';
import { equalBytes, sha256 } from '#crypto';

/** The file that describes an enrolment and holds its sealed keys. */
export const ENROLMENT_FILE = 'gateway.json';
/** Marks a withdrawn enrolment until its keys are destroyed. */
const WITHDRAWAL_FILE = 'withdrawn';
/** The folder of an enrolment's `SourceIndex`. */
export const SOURCE_INDEX_FOLDER = 'source-index';
const GIVE_UP = 'give-up';
const UNREADABLE = 'unreadable';
const FOLDER = 'enrolments';
/** Maximum enrolments per gateway: enough for a ward or a clinic. Use a second gateway for more. */
export const ENROLMENTS_MAX = 256;

/** What happens to an enrolment's unsent readings when it is withdrawn. */
export type WithdrawalMode = 'send-first' | typeof GIVE_UP;

/**
 * An enrolment's directory: the gateway's own for the first enrolment, and a separate folder for each other
 * one.
 */
export function enrolmentDirectory(directory: string, name: string): string {
  return name === DEFAULT_ENROLMENT ? directory : join(directory, FOLDER, name);
}

/**
 * The names of a gateway's enrolments, beginning with the default one. Withdrawn ones are listed until they
 * end.
 */
export function enrolmentNames(directory: string): string[] {
  const folder = join(directory, FOLDER);
  const others = existsSync(folder) ? readdirSync(folder).filter(isSourceName).toSorted() : [];
  return [DEFAULT_ENROLMENT, ...others].filter(
    (name) => enrolmentFileStamp(enrolmentDirectory(directory, name)) !== null,
  );
}

/** A stamp that changes whenever the enrolment file or its permissions do; null when there is certainly none. */
export function enrolmentFileStamp(own: string): string | null {
  try {
    const { ino, mtimeNs, size, mode, uid, gid } = statSync(join(own, ENROLMENT_FILE), { bigint: true });
    return [ino, mtimeNs, size, mode, uid, gid].join('/');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' || code === 'ENOTDIR' ? null : UNREADABLE;
  }
}

/** Whether, and how, the enrolment in this directory was withdrawn. */
export function readWithdrawalMode(own: string): WithdrawalMode | null {
  const file = join(own, WITHDRAWAL_FILE);
  if (!existsSync(file)) return null;
  return readFileSync(file, 'utf8') === GIVE_UP ? GIVE_UP : 'send-first';
}

export function markWithdrawn(own: string, how: WithdrawalMode): void {
  replaceFileNow(join(own, WITHDRAWAL_FILE), how);
}

/**
 * Destroys the keys of an enrolment. The enrolment file is deleted first, because deleting it ends the
 * enrolment.
 */
export function removeEnrolment(directory: string, name: string): void {
  const own = enrolmentDirectory(directory, name);
  rmSync(join(own, ENROLMENT_FILE), { force: true });
  // A power cut must not bring the keys back without their revocations and their withdrawal.
  if (existsSync(own)) syncDirectoryNow(own);
  removeLeftovers(own);
  if (name !== DEFAULT_ENROLMENT) rmSync(own, { recursive: true, force: true });
}

/** Removes the state of an enrolment whose keys are gone, so that the next one with its name inherits nothing. */
export function removeLeftovers(own: string): void {
  for (const file of ['sources.json', SOURCE_INDEX_FOLDER, WITHDRAWAL_FILE])
    rmSync(join(own, file), { recursive: true, force: true });
}

/** Tells whether the enrolment file that a lane was opened with is still on the disk. */
export class EnrolmentFingerprint {
  readonly #own: string;
  readonly #digest: Uint8Array | null;
  #stamp: string | null;

  /** @param own directory of the enrolment */
  constructor(own: string) {
    this.#own = own;
    this.#stamp = enrolmentFileStamp(own);
    this.#digest = this.#read();
  }

  /** False if the file was removed or replaced by another enrolment. An identical copy counts as the same. */
  isSame(): boolean {
    const stamp = enrolmentFileStamp(this.#own);
    if (stamp === null || this.#digest === null) return false;
    if (stamp === this.#stamp) return true;
    const digest = this.#read();
    // An unreadable file has not been shown to be replaced.
    if (digest === null) return true;
    if (!equalBytes(digest, this.#digest)) return false;
    this.#stamp = stamp;
    return true;
  }

  #read(): Uint8Array | null {
    try {
      return sha256(new Uint8Array(readFileSync(join(this.#own, ENROLMENT_FILE))));
    } catch {
      return null;
    }
  }
}
