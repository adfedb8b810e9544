import { cpSync } from 'node:fs';
import { bitmapOf, hashHeader, voteBytes, type Block, type CommitCertificate } from '#consensus';
import { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import { openLedgerStore, type LedgerStore } from '#storage';
import { DOMAIN, equalBytes, signTagged, toHex } from '#crypto';
import { expect } from 'vitest';
import { backend, Consortium, INSTITUTIONS, node, START_MS } from '../ledger/consortium.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

export const silentLogger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};

/**
 * A node's ledger on disk, with the rules versions that its peers report. All validators certify every block.
 */
export class TestChain {
  readonly signer = new Consortium();
  readonly said = new Map<string, number>();
  readonly directory: string;
  nowMs = START_MS;
  store: LedgerStore;
  application: LedgerApplication;

  constructor(directory = scratchDirectory()) {
    this.directory = directory;
    this.store = openLedgerStore(directory);
    this.application = this.open(2);
  }

  open(rulesKnown: number): LedgerApplication {
    const { genesis, chainId } = this.signer;
    return new LedgerApplication({
      backend,
      genesis,
      chainId,
      store: this.store,
      now: () => this.nowMs,
      logger: silentLogger,
      rulesKnown,
      rulesKnownBy: (id) => this.said.get(toHex(id)),
    });
  }

  /** Reopens the same disk as a release that knows rules up to `rulesKnown`. */
  restart(rulesKnown: number): void {
    this.store.close();
    this.store = openLedgerStore(this.directory);
    this.application = this.open(rulesKnown);
  }

  /** Copies the disk as a kill would leave it now. */
  copy(): string {
    const directory = scratchDirectory();
    cpSync(this.directory, directory, { recursive: true });
    return directory;
  }

  say(version: number, ...names: readonly string[]): void {
    for (const name of names) this.said.set(toHex(node(name).id), version);
  }

  build(): Block {
    const { height, hash, time, certificate } = this.application.head();
    this.nowMs += 1000;
    const args = { height: height + 1, parentHash: hash, proposer: 0, lastCommit: certificate };
    return this.application.build({ ...args, time: Math.max(this.nowMs, time + 1) });
  }

  async commit(block = this.build()): Promise<void> {
    await this.application.commit(block, this.certify(block));
    const { state, height } = this.application;
    Object.assign(this.signer, { state, height, timeMs: block.header.time });
  }

  certify({ header }: Block): CommitCertificate {
    const { height } = header;
    const blockHash = hashHeader(header);
    const message = voteBytes(this.signer.chainId, 'commit', height, 0, blockHash);
    const signatures = this.application.validatorsAt(height).map(({ id }) => {
      const name = [...INSTITUTIONS, 'fifth'].find((one) => equalBytes(node(one).id, id))!;
      return signTagged(backend, DOMAIN.vote, message, node(name).validator.secretKey);
    });
    const bitmap = bitmapOf([...signatures.keys()], signatures.length);
    return { height, round: 0, blockHash, scheme: 1, bitmap, signatures };
  }

  propose(version = 2): Uint8Array {
    return this.signer.sign('north-admin-1', 'rules.propose', {
      version,
      fromHeight: this.signer.height + 4,
    });
  }

  /** Proposes a rules version and commits the votes that adopt it. */
  async adopt(version = 2): Promise<void> {
    this.say(version, ...INSTITUTIONS);
    await this.decide(this.propose(version));
  }

  /** Commits a proposal by north's first administrator, and then the votes of these institutions. */
  async decide(proposal: Uint8Array, voices: readonly string[] = INSTITUTIONS.slice(0, 3)): Promise<void> {
    const admission = this.application.mempool.admit(proposal, true);
    if (admission.kind !== 'new') throw new Error(JSON.stringify(admission));
    await this.commit();
    for (const name of voices) {
      for (const which of [1, 2]) {
        const sender = `${name}-admin-${which}`;
        if (sender === 'north-admin-1') continue;
        const wire = this.signer.sign(sender, 'membership.vote', { proposal: admission.hash });
        expect(this.application.mempool.admit(wire, true).kind).toBe('new');
      }
    }
    await this.commit();
  }
}
