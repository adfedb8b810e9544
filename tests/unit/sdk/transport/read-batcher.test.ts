import { expect, it } from 'vitest';
import type { CallOptions } from '#client/sdk';
import { ReadBatcher } from '../../../../client/sdk/network/transport/read-batcher.ts';

it.each([
  [1, ['rejected', 'fulfilled'], false],
  [2, ['rejected', 'rejected'], true],
])(
  'two calls share a request, which ends only when both abort (%i aborted)',
  async (count, statuses, isEnded) => {
    const [asked, answer] = [Promise.withResolvers<[string[], CallOptions]>(), Promise.withResolvers<void>()];
    const batcher = new ReadBatcher((names, options) => {
      asked.resolve([[...names], options]);
      return answer.promise;
    });
    const calls = [new AbortController(), new AbortController()];
    const outcomes = Promise.allSettled(calls.map(({ signal }, i) => batcher.read([`${i}`], { signal })));
    const [names, { signal }] = await asked.promise;
    for (const call of calls.slice(0, count)) call.abort();
    answer.resolve();
    expect((await outcomes).map(({ status }) => status)).toEqual(statuses);
    expect([names, signal?.aborted]).toEqual([['0', '1'], isEnded]);
  },
);
