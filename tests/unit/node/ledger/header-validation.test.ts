import { expect, test, vi } from 'vitest';
import { bitmapOf, decodeBlock, encodeBlock, lastCommitHashOf, type CommitCertificate } from '#consensus';
import { backend } from '../../ledger/consortium.ts';
import { TestChain } from '../test-chain.ts';

test("a block's certificate of its parent is verified, unless this node committed the parent with that certificate", async () => {
  const chain = new TestChain();
  await chain.commit();
  const next = chain.build();
  const own = next.lastCommit!;
  const verify = vi.spyOn(backend.signatures, 'verify');
  const verdictOn = (lastCommit: CommitCertificate, named = lastCommit) => {
    verify.mockClear();
    const header = { ...next.header, lastCommitHash: lastCommitHashOf(named) };
    const verdict = chain.application.validate(decodeBlock(encodeBlock({ ...next, header, lastCommit })));
    return [verdict.ok || verdict.code, verify.mock.calls.length];
  };
  const fewer = { ...own, bitmap: bitmapOf([1, 2, 3], 4), signatures: own.signatures.slice(1) };
  const forged = { ...own, signatures: own.signatures.with(0, own.signatures[1]!) };
  expect(verdictOn(own)).toEqual([true, 0]);
  expect(verdictOn(fewer)).toEqual([true, 3]);
  expect(verdictOn(forged)).toEqual(['last-commit', 1]);
  expect(verdictOn(forged, own)).toEqual(['last-commit-hash', 0]);
  vi.restoreAllMocks();
  chain.store.close();
});
