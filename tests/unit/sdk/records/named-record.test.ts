import { expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { openClinic } from '../support/clinic.ts';
import { eraseRecords } from '../support/erasure.ts';

it('a record is found by its name in its newest version, from any generation of keys, until it is erased', async () => {
  const { network, maria, alice, bob } = await openClinic();
  const name = { patient: maria.keys.id, category: 'demographics', name: 'who' };
  const write = async (by: PhrClient, text: string, more = {}): Promise<void> => {
    const record = { resource: utf8(text), category: 'demographics', month: 'all', keywords: ['who'] };
    await by.records.upload({ patient: maria.keys.id, records: [{ ...record, ...more }] });
  };
  const read = async (by: PhrClient): Promise<string | undefined> => {
    const { hit } = await by.records.named(name);
    return hit && new TextDecoder().decode((await by.records.open(hit)).resource);
  };
  const { nonce, hit: none } = await maria.records.named(name);
  expect(none).toBeUndefined();
  await write(maria, 'first', { nonce });
  await maria.care.startGeneration(maria.keys.id);
  await write(maria, 'beside it');
  expect([await read(maria), await read(alice)]).toEqual(['first', 'first']);

  const { hit } = await alice.records.named(name);
  await write(alice, 'second', { amends: hit });
  expect(await read(maria)).toBe('second');
  expect((await bob.records.named(name)).hit).toBeUndefined();

  await eraseRecords(network, maria, [(await maria.records.named(name)).hit!.recordId]);
  const again = await maria.records.named(name);
  expect([again.hit, toHex(again.nonce) === toHex(nonce)]).toEqual([undefined, false]);
  await write(maria, 'third', { nonce: again.nonce });
  expect(await read(alice)).toBe('third');
});
