import { describe, expect, it } from 'vitest';
import { STATE } from '#consensus/ledger';
import type { Connection } from '../../../node/client/wire/connection.ts';
import { ClientError } from '../../../node/client/wire/client-error.ts';
import { AccessReports } from '../../../node/client/records/access-reports.ts';
import { submitSideBySide } from '../../../node/client/wire/side-by-side.ts';

describe('lines for the lists of patients', () => {
  it('of one record do not wait for those of a whole list', async () => {
    const sent: number[][] = [];
    const submitAll = (_kind: string, bodies: { patient: Uint8Array }[]): Promise<unknown> => {
      sent.push(bodies.map(({ patient }) => patient[0] ?? 0));
      return Promise.resolve(bodies.map(() => ({ status: 'fulfilled' })));
    };
    const reports = new AccessReports({ submission: { submitAll } } as unknown as Connection);
    const note = (patient: number, isLater: boolean): void =>
      reports.note(
        { patient: Uint8Array.of(patient), records: [new Uint8Array(32)], action: 'open' },
        isLater,
      );
    for (const patient of [1, 2, 3, 4, 5, 6]) note(patient, true);
    const all = reports.flush({}, 2);
    note(9, false);
    await reports.tell([Uint8Array.of(9)], {});
    // The list's own turn was before hers.
    expect(sent.slice(0, 2)).toEqual([[1, 2], [9]]);
    await all;
    expect([sent.slice(2), reports.pending]).toEqual([
      [
        [3, 4],
        [5, 6],
      ],
      0,
    ]);
  });
});

/** As a node: what comes early waits for the nonce before it, and one block takes all that are in a row. */
class Pool {
  readonly blocks: string[][] = [];
  readonly #waiting = new Map<number, { body: string; end: (code?: string) => void }>();
  #next = 7;

  connection = {
    keys: { id: new Uint8Array(32) },
    state: {
      read: () =>
        Promise.resolve({ get: () => STATE.nonce.encode({ count: this.#next }), height: this.blocks.length }),
    },
  } as unknown as Connection;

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

describe('transactions that need no order', () => {
  const run = async (...bodies: string[]) => {
    const pool = new Pool();
    const submit = () => Promise.reject(new Error('nothing was out of turn'));
    const done = await submitSideBySide(pool.connection, bodies, { send: pool.send, submit }, {});
    return { blocks: pool.blocks, done: done.map(({ status }) => status === 'fulfilled') };
  };

  it('are in one block', async () => {
    expect(await run('a', 'b', 'c')).toEqual({ blocks: [['a', 'b', 'c']], done: [true, true, true] });
  });

  it('are all there although some are refused', async () => {
    const { blocks, done } = await run('a', 'bad 1', 'bad 2', 'b', 'c', 'bad 3');
    expect(done).toEqual([true, false, false, true, true, false]);
    expect([...new Set(blocks.flat())]).toEqual(['a', 'b', 'c']);
  });
});
