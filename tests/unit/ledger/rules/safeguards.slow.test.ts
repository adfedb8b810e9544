import { AssertionError } from 'node:assert';
import { describe, expect, test } from 'vitest';
import { RULES_KNOWN } from '#consensus/ledger';
import { addRegion, Story } from '../care-stories.ts';
import { Consortium, genesisOf } from '../consortium.ts';
import { SAFEGUARD_STORIES } from '../safeguard-stories.ts';

const [newest, earlier] = [RULES_KNOWN, 7].map((rules) => {
  const chain = new Consortium(genesisOf('test', rules));
  const teams = addRegion(chain);
  return (name: string) => new Story(chain.fork(), teams, name);
});

describe.each(Object.entries(SAFEGUARD_STORIES))('%s', (name, play) => {
  test('holds under the newest rules', () => {
    expect(() => play(newest(name))).not.toThrow();
  });

  test('control: does not hold under version 7', () => {
    expect(() => play(earlier(name))).toThrow(AssertionError);
  });
});
