import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { decode, encode } from '#crypto';
import { decodeBlock, decodeCertificate } from '#consensus';
import { serveStateDiffs, STATE_DIFF_LAG_MIN, StateDiffSync } from '../../../../node/sync/state-diff-sync.ts';
import { withTimeSlicedValidation } from '../../../../node/ledger/time-sliced-validation.ts';
import { backend, node, person } from '../../ledger/consortium.ts';
import { silentLogger, TestChain } from '../test-chain.ts';

const BLOCKS = 8;
const REGISTERED = 2;
const [HONEST, LIAR] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];

/** For each consecutive block, a list of alternating keys and values. */
type Told = (Uint8Array | null)[][];

const source = new TestChain();

beforeAll(async () => {
  await source.commit();
  for (let i = 1; i < BLOCKS; i += 1) {
    for (const name of [`a${i}`, `b${i}`]) {
      const { publicKeys: keys } = person(name);
      const body = { role: 'patient', home: node('north').id, keys, profile: null } as const;
      source.application.mempool.admit(source.signer.sign(name, 'person.register', body), true);
    }
    await source.commit();
  }
});

afterAll(() => source.store.close());

/** Syncs a node with the source's blocks. `tell` may tamper with each peer's state diffs. */
async function join(
  tell: (peer: Uint8Array, told: Told) => unknown,
  { peers = [HONEST], newest = BLOCKS + STATE_DIFF_LAG_MIN, from = new TestChain(), through = BLOCKS } = {},
) {
  const asked: Uint8Array[] = [];
  const ahead = new StateDiffSync({
    application: from.application,
    clock: { now: () => from.nowMs, setTimeout: () => () => undefined },
    logger: silentLogger,
    newest: () => newest,
    peers: () => peers,
    ask: async (peer, request) => {
      asked.push(peer);
      return encode(tell(peer, decode(serveStateDiffs(source.store.stateRows, request), 2 ** 20) as Told));
    },
  });
  const judging = withTimeSlicedValidation(from.application, ahead);
  const verify = vi.spyOn(backend.signatures, 'verify');
  const check = vi.spyOn(from.application, 'check');
  for (let at = from.application.height + 1; at <= through; at += 1) {
    const { block, certificate } = source.application.blockAt(at)!;
    const decoded = decodeBlock(block.slice());
    expect(await judging.validate(decoded, true)).toEqual({ ok: true });
    await judging.commit(decoded, decodeCertificate(certificate.slice()));
  }
  const [signatures, executed] = [verify, check].map(({ mock }) => mock.calls.length) as [number, number];
  verify.mockRestore();
  check.mockRestore();
  return { chain: from, asked, signatures, executed };
}

const truth = (_peer: Uint8Array, told: Told): Told => told;

describe('a node that is far behind', () => {
  test('reaches the same state without re-executing certified blocks, and keeps it across a restart', async () => {
    const told = await join(truth);
    const executed = await join(truth, { newest: BLOCKS });
    expect(executed.asked).toEqual([]);
    expect([told.executed, executed.executed]).toEqual([0, REGISTERED * (BLOCKS - 1)]);
    // The remaining signature checks are for the certificates inside the blocks.
    expect(executed.signatures - told.signatures).toBeGreaterThanOrEqual(REGISTERED * (BLOCKS - 1));
    for (const { chain } of [told, executed]) {
      expect(chain.application.state.root).toEqual(source.application.state.root);
      chain.restart(3);
      expect([...chain.application.state.entries()]).toEqual([...source.application.state.entries()]);
      chain.store.close();
    }
  });

  test('resumes after a kill', async () => {
    const { chain } = await join(truth, { through: 4 });
    chain.restart(3);
    expect(chain.application.height).toBe(4);
    await join(truth, { from: chain });
    expect(chain.application.state.root).toEqual(source.application.state.root);
    chain.store.close();
  });

  const other = new Uint8Array(32).fill(7);
  test.each<[string, (told: Told) => unknown]>([
    ['a diff with a missing row', (told) => told.map((rows) => rows.slice(2))],
    [
      'a diff with an extra row',
      (told) => told.map((rows) => [...rows, new Uint8Array(32).fill(255), other]),
    ],
    ['a diff with a duplicate row', (told) => told.map((rows) => [...rows.slice(0, 2), ...rows])],
    ['a diff with a changed value', (told) => told.map(([key, , ...rows]) => [key, other, ...rows])],
    ['a diff that wrongly deletes a row', (told) => told.map(([key, , ...rows]) => [key, null, ...rows])],
    ['a diff from another block', (told) => told.toReversed()],
    ['a key without a value', (told) => told.map((rows) => rows.slice(0, -1))],
    ['a malformed diff', () => 'rows'],
  ])('is not misled by %s, and asks the next peer', async (_name, lie) => {
    const tell = (peer: Uint8Array, told: Told): unknown => (peer === LIAR ? lie(told) : told);
    const { chain, asked, executed } = await join(tell, { peers: [HONEST, LIAR] });
    expect(asked).toEqual([LIAR, HONEST]);
    // At most the block with the false diff is executed.
    expect(executed).toBeLessThanOrEqual(REGISTERED);
    expect(chain.application.state.root).toEqual(source.application.state.root);
    chain.store.close();
  });

  test('executes the blocks when no peer supplies diffs', async () => {
    const { chain, asked } = await join(() => {
      throw new Error('refused');
    });
    expect(asked).toHaveLength(1);
    expect(chain.application.state.root).toEqual(source.application.state.root);
    chain.store.close();
  });
});
