import { toHex } from '#crypto';

/** The maximum number of evidence files kept. This many are enough to prove a fault. */
const FILES_MAX = 64;

/**
 * Evidence files collected during a client's calls, including calls that failed: false conversions by
 * proxies, and two certificates for one height. They are kept in memory, oldest first.
 */
export class ClientEvidenceStore {
  readonly #files: Uint8Array[] = [];
  readonly #reported = new Set<string>();

  keep(file: Uint8Array): void {
    if (this.#files.length < FILES_MAX) this.#files.push(file);
  }

  /**
   * True the first time that a node is named. Each node is reported only once, so a faulty one cannot cause
   * endless reports.
   */
  isNew(node: Uint8Array): boolean {
    const name = toHex(node);
    if (this.#reported.has(name)) return false;
    this.#reported.add(name);
    return true;
  }

  get files(): readonly Uint8Array[] {
    return this.#files;
  }
}
