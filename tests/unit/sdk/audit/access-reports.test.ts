import { describe, expect, it } from 'vitest';
import type { Connection } from '../../../../client/sdk/network/connection.ts';
import { ClientError } from '../../../../node/api/client-error.ts';
import type { CallOptions } from '../../../../client/sdk/network/transport/call-options.ts';
import { ReportSender } from '../../../../client/sdk/records/audit/report-sender.ts';
import { submitBatch } from '../../../../client/sdk/network/ledger/submit-batch.ts';

describe('audit lines of concurrent callers', () => {
  /** A sender whose batches are committed one by one, by `commitNext`. */
  const senderOf = () => {
    const batches: { patients: number[]; signal: AbortSignal | undefined }[] = [];
    const blocks: (() => void)[] = [];
    const submitAll = async (_: string, bodies: { patient: Uint8Array }[], { signal }: CallOptions) => {
      batches.push({ patients: bodies.map(({ patient }) => patient[0] ?? 0), signal });
      await new Promise<void>((resolve) => blocks.push(resolve));
      return bodies.map(() => ({ status: 'fulfilled' }));
    };
    const sender = new ReportSender({ submission: { submitAll } } as unknown as Connection);
    const commit = (patient: number, options: CallOptions): Promise<void> =>
      sender.commit({ patient: Uint8Array.of(patient), records: [], action: 'open' }, options);
    const sent = async (count: number): Promise<void> => {
      await expect.poll(() => batches.length, { interval: 1 }).toBe(count);
    };
    return { batches, commit, sent, commitNext: () => blocks.shift()?.() };
  };

  it('concurrent audit lines are batched into shared blocks, and a single read is not delayed by the audit lines of a long list', async () => {
    const { batches, commit, sent, commitNext } = senderOf();
    const list = [1, 2, 3, 4].map((patient) => commit(patient, { reports: 'openings', together: 2 }));
    await sent(1);
    const one = commit(9, {});
    for (const count of [2, 3]) {
      commitNext();
      await sent(count);
    }
    await one;
    commitNext();
    await Promise.all(list);
    expect(batches.map(({ patients }) => patients)).toEqual([[1, 2], [9], [3, 4]]);
  });

  it('a batch of audit lines is still sent when one of its callers aborts', async () => {
    const { batches, commit, sent, commitNext } = senderOf();
    const [leaving, staying] = [new AbortController(), new AbortController()];
    const [left, stayed] = [commit(1, { signal: leaving.signal }), commit(2, { signal: staying.signal })];
    await sent(1);
    leaving.abort();
    await expect(left).rejects.toMatchObject({ code: 'aborted' });
    expect(batches[0]?.signal?.aborted).toBe(false);
    commitNext();
    await stayed;
  });
});

/**
 * A mempool like a node's: a transaction waits for the preceding nonce, and one block takes all consecutive
 * ones.
 */
class Pool {
  readonly blocks: string[][] = [];
  readonly #waiting = new Map<number, { body: string; end: (code?: string) => void }>();
  #next = 0;

  send = async (body: string, nonce: number): Promise<{ hash: Uint8Array; height: number }> => {
    const code = await new Promise<string | undefined>((resolve) => {
      this.#waiting.set(nonce, { body, end: resolve });
      setTimeout(() => this.#make());
    });
    if (code === undefined) return { hash: new Uint8Array(), height: this.blocks.length };
    throw new ClientError('refused', {}, {
      api: { code: 'refused-by-ledger', facts: { refusal: code } },
    } as never);
  };

  #make(): void {
    const block: string[] = [];
    for (let one = this.#waiting.get(this.#next); one !== undefined; one = this.#waiting.get(this.#next)) {
      this.#waiting.delete(this.#next);
      if (one.body.startsWith('bad')) {
        one.end('not-custodian');
        continue;
      }
      block.push(one.body);
      this.#next += 1;
      one.end();
    }
    if (block.length > 0) this.blocks.push(block);
  }
}

describe('a batch of independent transactions', () => {
  const run = async (...bodies: string[]) => {
    const pool = new Pool();
    const submit = () => Promise.reject(new Error('nothing was out of turn'));
    const sendAll = () => Promise.reject(new ClientError('refused'));
    const done = await submitBatch(bodies, { sendAll, send: pool.send, submit });
    return { blocks: pool.blocks, done: done.map(({ status }) => status === 'fulfilled') };
  };

  it('is committed in a single block', async () => {
    expect(await run('a', 'b', 'c')).toEqual({ blocks: [['a', 'b', 'c']], done: [true, true, true] });
  });

  it('the valid transactions of a batch are committed even if others are refused', async () => {
    const { blocks, done } = await run('a', 'bad 1', 'bad 2', 'b', 'c', 'bad 3');
    expect(done).toEqual([true, false, false, true, true, false]);
    expect([...new Set(blocks.flat())]).toEqual(['a', 'b', 'c']);
  });
});
