import { writeFileSync } from 'node:fs';
import { decodeCertificate, decodeHeader, encodeBlock, lastCommitHashOf, txRootOf, type CommitCertificate } from '#consensus';
import { encodeGenesis, headerVersionAt, isMemberAt, readInstitution, validatorsAt, validatorsHashAt, type Bodies } from '#consensus/ledger';
import { CertifiedChain } from '../../../unit/ledger/certified-chain.ts';
import { Consortium } from '../../../unit/ledger/consortium.ts';
import { encodeChain, type RecordedRefusal } from '../recorded-chain.ts';

/** A test consortium that keeps a certified block for every height, and every transaction that was refused. */
export class Recorder extends Consortium {
  readonly #blocks: { block: Uint8Array; certificate: Uint8Array }[] = [];
  readonly #refusals: RecordedRefusal[] = [];
  #lastCommit: CommitCertificate | null = null;

  /** Names of the members that vote on the next block. */
  get members(): string[] {
    return validatorsAt(this.get, this.height + 1).map(({ id }) => readInstitution(this.get, id)!.name);
  }

  override apply(...transactions: Uint8Array[]): string {
    const { height, timeMs } = this.context();
    const { members } = this;
    const version = headerVersionAt(this.get, height);
    const code = super.apply(...transactions);
    if (code !== 'ok') {
      this.#refusals.push(...transactions.map((transaction) => ({ height, timeMs, transaction, code })));
      return code;
    }
    const lastCommit = this.#lastCommit;
    const fields = {
      version,
      parentHash: lastCommit?.blockHash ?? this.chainId,
      time: timeMs,
      txRoot: txRootOf(transactions),
      stateRoot: this.state.root,
      nextValidatorsHash: validatorsHashAt(this.get, height + 1),
      lastCommitHash: lastCommitHashOf(lastCommit),
    };
    const { header, certificate } = new CertifiedChain(this.genesis, [
      { fromHeight: 1, names: members },
    ]).head(height, fields);
    const block = encodeBlock({ header: decodeHeader(header), transactions, lastCommit, evidence: [] });
    this.#blocks.push({ block, certificate });
    this.#lastCommit = decodeCertificate(certificate);
    return code;
  }

  override advance(height: number): void {
    while (this.height < height) this.expect('ok');
  }

  override grant(patient: string, delegate: string, nonce?: number): Bodies['grant.create'] {
    return this.#forMembers(super.grant(patient, delegate, nonce));
  }

  override deposit(patient: string, nonce?: number): Bodies['emergency.share'] {
    return this.#forMembers(super.deposit(patient, nonce));
  }

  /** Leaves out the shares of founders that have left. */
  #forMembers<T extends Pick<Bodies['grant.create'], 'shares'>>(body: T): T {
    return { ...body, shares: body.shares.filter((share) => isMemberAt(this.get, this.height + 1, share.node)) };
  }

  /** Applies a block, and throws unless the outcome is `code`. */
  expect(code: string, ...transactions: Uint8Array[]): void {
    const actual = this.apply(...transactions);
    if (actual !== code) throw new Error(`expected ${code}, got ${actual} ${JSON.stringify(this.lastFacts)}`);
  }

  /** Writes `<name>.chain` beside the other chains. Never replaces a recorded chain. */
  save(name: string): void {
    // A refusal is replayed before the block of its height, so that block must exist.
    this.advance(this.height + 1);
    const bytes = encodeChain({
      genesis: encodeGenesis(this.genesis),
      blocks: this.#blocks,
      refusals: this.#refusals,
    });
    writeFileSync(new URL(`../${name}.chain`, import.meta.url), bytes, { flag: 'wx' });
    process.stdout.write(
      `${name}: ${this.height} blocks, ${this.#refusals.length} refusals, ${bytes.length} bytes\n`,
    );
  }
}
