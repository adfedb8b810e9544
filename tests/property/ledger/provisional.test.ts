import { expect, test } from 'vitest';
import { encode, toHex } from '#crypto';
import { readIndex, readProvisional, readRecord, readStanding, stateKeys } from '#consensus/ledger';
import { person, recordId, standardConsortium, tag16 } from '../../unit/ledger/consortium.ts';
import { fc } from '../../seeded.ts';

const maria = person('maria').id;
const idOf = (name: string): Uint8Array => person(name).id;

/** An anchor from a doctor, or from a device that may be dishonest. */
const step = fc.record({
  by: fc.constantFrom('gateway', 'gateway', 'gateway', 'alice'),
  count: fc.integer({ min: 1, max: 3 }),
  // `replaces` names all provisional records, `less` omits one, `other` names a permanent one instead,
  // and `twice` names one twice.
  how: fc.constantFrom(
    'provisional',
    'provisional',
    'keeps',
    'replaces',
    'replaces',
    'less',
    'other',
    'twice',
  ),
});

/** A record in the model, with the tag under which it is indexed. */
interface Known {
  readonly by: string;
  readonly record: Uint8Array;
  readonly tag: Uint8Array;
}

function replacedIn(how: string, standing: readonly Known[], staying: readonly Known[]): Known[] {
  const rest = standing.slice(1);
  if (how === 'keeps') return [];
  if (how === 'less') return rest;
  if (how === 'twice') return [...rest, ...standing.slice(-1)];
  return how === 'other' ? [...rest, ...staying.slice(0, 1)] : [...standing];
}

test('after any sequence of anchors and replacements, only the device’s provisional records are removed, and all other records can be found', async () => {
  const start = standardConsortium();
  start.state = start.state.with([[stateKeys.rules(), encode([3, 1, 3])]]);
  const first: Known = { by: 'gateway', record: recordId('r2', 'gateway'), tag: tag16('a') };
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 10 }), (steps) => {
      const chain = start.fork();
      let staying: Known[] = [first];
      let standing: Known[] = [];
      let gone: Known[] = [];
      for (const [i, { by, count, how }] of steps.entries()) {
        const names = Array.from({ length: count }, (_, k) => `${i}.${k}`);
        const made = names.map((name) => ({ by, record: recordId(name, by), tag: tag16(`*${name}`) }));
        const body = chain.anchor(by, 'maria', Object.fromEntries(names.map((name) => [name, [`*${name}`]])));
        const root = toHex(chain.state.root);
        const isDevice = by === 'gateway';
        if (how === 'provisional') {
          const result = chain.send(by, 'record.anchor', { ...body, provisional: true });
          expect(result).toBe(isDevice ? 'ok' : 'role-not-allowed');
          if (isDevice) standing = [...standing, ...made];
          continue;
        }
        const named = replacedIn(how, standing, staying);
        const replaces = named.map(({ record, tag }) => ({ record, tag }));
        const result = chain.send(by, 'record.anchor', replaces.length === 0 ? body : { ...body, replaces });
        const isGood = replaces.length === 0 || (isDevice && how === 'replaces');
        // With a single provisional record, 'twice' names just that record, which is valid.
        if (!isGood && !(isDevice && how === 'twice' && standing.length === 1)) {
          expect(['provisional-wrong', 'duplicate']).toContain(result);
          expect(toHex(chain.state.root)).toBe(root);
          continue;
        }
        expect(result).toBe('ok');
        staying = [...staying, ...made];
        if (!isDevice) continue;
        if (replaces.length > 0) gone = [...gone, ...standing];
        else staying = [...staying, ...standing];
        standing = [];
      }
      const isThere = ({ by, record, tag }: Known): boolean[] => [
        readRecord(chain.get, record) !== undefined,
        readIndex(chain.get, maria, idOf(by), tag) !== undefined,
      ];
      const present = [...staying, ...standing];
      for (const one of present) expect(isThere(one)).toEqual([true, true]);
      for (const one of gone) expect(isThere(one)).toEqual([false, false]);
      const own = present.filter(({ by }) => by === 'gateway');
      expect(readStanding(chain.get, maria, idOf('gateway'))).toBe(own.length);
      expect(readProvisional(chain.get, maria, idOf('gateway')).replaced).toBe(gone.length);
    }),
    { numRuns: 25, seed: 18 },
  );
});
