import { expect, it } from 'vitest';
import { linkOf, utf8 } from '#crypto';
import {
  answerBlockRequest,
  BLOCK_REQUEST_LINKS_MAX,
  sealBlockRequest,
} from '../../../node/backup/block-request.ts';
import { backend, node } from '../ledger/consortium.ts';

const BYTES = utf8('sealed');
const signerOf = (name: string) => ({ backend, keys: node(name) });
const sealedBy = (name: string, count: number) =>
  sealBlockRequest(
    signerOf(name),
    Array.from({ length: count }, () => linkOf('raw', BYTES)),
  );

it.each([
  ['its own key', 'answered', sealedBy('north', BLOCK_REQUEST_LINKS_MAX)],
  ['too many links', 'forbidden', sealedBy('north', BLOCK_REQUEST_LINKS_MAX + 1)],
  ['another node’s key', 'forbidden', sealedBy('east', 1)],
  ['no seal', 'forbidden', BYTES],
])('a node is asked for blocks with %s: %s', async (_case, outcome, request) => {
  const blocks = { get: () => Promise.resolve(BYTES) };
  const retention = { seen: () => Promise.resolve() };
  const answer = answerBlockRequest(signerOf('north'), { blocks, retention }, request, {
    signal: new AbortController().signal,
  });
  expect(
    await answer.then(
      () => 'answered',
      ({ code }) => code,
    ),
  ).toBe(outcome);
});
