import { expect, it } from 'vitest';
import { encode, equalBytes } from '#crypto';
import { stateKeys } from '#consensus/ledger';
import { committedTransactionFields } from '#node/api';
import { TagIndex } from '#node/indexes/tag-index.ts';
import { person, recordId, standardConsortium, tag16 } from '../ledger/consortium.ts';

it('forgets the tags of records that were replaced while a query was queued', async () => {
  const chain = standardConsortium();
  chain.state = chain.state.with([[stateKeys.rules(), encode([3, 1, 3])]]);
  const logged = (transaction: Uint8Array): Uint8Array => {
    const [header, place] = [Uint8Array.of(0), { index: 0, count: 1, path: [] }];
    return encode(committedTransactionFields({ transaction, header, certificate: header, place }));
  };
  const anchor = (name: string, more: object): Uint8Array => {
    const body = { ...chain.anchor('gateway', 'maria', { [name]: [`*${name}`] }), ...more };
    const wire = chain.sign('gateway', 'record.anchor', body);
    expect(chain.apply(wire)).toBe('ok');
    return logged(wire);
  };
  // Any other kind of transaction ends a lane.
  const end = logged(chain.sign('maria', 'device.revoke', { device: person('gateway').id }));
  let newest = anchor('minute', { provisional: true });
  const index = new TagIndex({
    state: () => chain.state,
    recordLog: {
      read: (_, [lane]) => (equalBytes(lane!.writer, person('gateway').id) ? [newest, end] : [end]),
    },
  });
  const tag = tag16('*minute');
  const find = () => index.find(person('maria').id, tag, new AbortController().signal);
  expect(await find()).toEqual(Uint8Array.of(1));
  const queued = find();
  newest = anchor('day', { replaces: [{ record: recordId('minute', 'gateway'), tag }] });
  await queued;
  expect(await find()).toEqual(Uint8Array.of(0));
});
