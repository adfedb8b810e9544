/** Scripts with which the simulator once found a fault. */
import { expect, it } from 'vitest';
import { play } from './lifetime.ts';
import { allowedPart, parseScript } from './script.ts';

const SCRIPTS = {
  'a client that searched an empty record before a vote finds its first entry':
    'rules 3; register; check pat warm; vote; write pat condition',
};

it.each(Object.entries(SCRIPTS))('%s', async (_claim, text) => {
  const script = parseScript(text);
  expect(allowedPart(script)).toEqual(script);
  expect((await play(script)).failure).toBeUndefined();
});
