import { describe, expect, test } from 'vitest';
import { LedgerError, ValidatorHistory, verifyHead, type SetChange } from '#consensus/ledger';
import { CertifiedChain, setOf, type Head, type NamedSet } from './certified-chain.ts';
import { backend, genesisOf } from './consortium.ts';

const genesis = genesisOf();
const FIRST = ['north', 'east', 'south', 'west'];
/** Two members join and two leave, alternately, so that two of the original four remain. */
const SETS: NamedSet[] = [
  { fromHeight: 1, names: FIRST },
  { fromHeight: 10, names: [...FIRST, 'fifth'] },
  { fromHeight: 20, names: ['north', 'east', 'south', 'fifth'] },
  { fromHeight: 30, names: ['north', 'east', 'south', 'fifth', 'sixth'] },
  { fromHeight: 40, names: ['north', 'east', 'fifth', 'sixth'] },
];
const chain = new CertifiedChain(genesis, SETS);

function followed(changes: readonly SetChange[] = chain.changes()): ValidatorHistory {
  const history = new ValidatorHistory(backend, genesis);
  for (const change of changes) history.follow(change);
  return history;
}

/** Returns the field for which a head or a membership change is rejected, or undefined if it is valid. */
function faultOf(act: () => unknown): unknown {
  try {
    act();
    return undefined;
  } catch (error) {
    if (error instanceof LedgerError && error.code === 'head-invalid') return error.facts['field'];
    throw error;
  }
}
const headFault = (history: ValidatorHistory, { header, certificate }: Head): unknown =>
  faultOf(() => history.verifyHead(header, certificate));

describe('a verifier that tracks membership changes from the genesis', () => {
  test('accepts a quorum of the members of each height, including old heights, in any order', () => {
    const history = followed();
    for (const height of [45, 5, 39, 40, 9, 10, 25, 29, 30]) {
      expect(history.verifyHead(...bytesOf(chain.head(height))).height).toBe(height);
    }
    expect(history.changes).toHaveLength(4);
    expect(history.setAt(39)).toEqual(setOf(SETS[3]!.names));
    expect(verifyHead(backend, genesis, ...bytesOf(chain.head(45)), chain.changes()).height).toBe(45);
  });

  test('rejects members whose admission it has not seen', () => {
    const history = followed(chain.changes().slice(0, 3));
    expect(headFault(history, chain.head(45))).toBe('validatorsHash');
    expect(headFault(new ValidatorHistory(backend, genesis), chain.head(12))).toBe('validatorsHash');
  });

  test('refuses a change that precedes or contradicts one that it knows of', () => {
    const rival = (fromHeight: number) =>
      new CertifiedChain(genesis, [SETS[0]!, { fromHeight, names: [...FIRST, 'foreign'] }], 'b');
    const history = followed([]);
    expect(headFault(history, chain.head(9))).toBeUndefined();
    expect(headFault(history, rival(10).head(9))).toBe('nextValidatorsHash');
    history.follow(chain.change(10));
    expect(headFault(history, rival(6).head(5))).toBe('nextValidatorsHash');
    expect(faultOf(() => history.follow({ ...chain.head(5), validators: setOf(FIRST) }))).toBe('order');
  });

  test('accepts a repeated change, and refuses one that is out of order, skipped, empty or contradictory', () => {
    const [first, second, third] = chain.changes() as [SetChange, SetChange, SetChange];
    const history = followed([first, second]);
    history.follow(first);
    history.follow(second);
    expect(history.changes).toHaveLength(2);
    expect(faultOf(() => followed([first, third]))).toBe('validatorsHash');
    expect(faultOf(() => followed([second, first]))).toBe('validatorsHash');
    const none = { ...chain.head(5), validators: setOf(FIRST) };
    expect(faultOf(() => followed([none]))).toBe('no-change');
    const other = new CertifiedChain(
      genesis,
      [SETS[0]!, { fromHeight: 10, names: [...FIRST, 'foreign'] }],
      'b',
    );
    expect(faultOf(() => history.follow(other.change(10)))).toBe('nextValidatorsHash');
  });

  test('accepts only the validator set to which the certified header commits', () => {
    const change = chain.change(10);
    const wrong = [FIRST, [...FIRST, 'sixth'], [...FIRST, 'fifth', 'sixth']];
    for (const names of wrong)
      expect(faultOf(() => followed([{ ...change, validators: setOf(names) }]))).toBe('validators');
    expect(faultOf(() => followed([{ ...change, validators: [] }]))).toBe('validators');
    const unsorted = { ...change, validators: setOf([...FIRST, 'fifth']).toReversed() };
    expect(followed([unsorted]).setAt(10)).toEqual(setOf([...FIRST, 'fifth']));
  });

  test('refuses a change that too few, or only the new members, have certified', () => {
    const few = {
      ...chain.head(9, {}, { signers: ['north', 'east'] }),
      validators: setOf([...FIRST, 'fifth']),
    };
    expect(faultOf(() => followed([few]))).toBe('certificate');
    const own = chain.head(9, {}, { set: ['fifth', 'sixth', 'seventh'] });
    expect(faultOf(() => followed([{ ...own, validators: setOf([...FIRST, 'fifth']) }]))).toBe('certificate');
  });
});

describe('a chain forged by validators that were removed', () => {
  /**
   * West and south have left. Together with north, which is still a member, they were a quorum of the first
   * set.
   */
  const forged = new CertifiedChain(genesis, [{ fromHeight: 1, names: FIRST }], 'forged');

  test('a verifier that followed the membership changes rejects the forged chain at every height after the removal', () => {
    const history = followed();
    for (const height of [10, 15, 25, 41, 1000]) {
      const head = forged.head(height, {}, { signers: ['west', 'south', 'north'] });
      expect(headFault(history, head), String(height)).toBe('validatorsHash');
    }
  });

  test('a verifier rejects the forged chain from the announced removal height, even before it has seen the change itself', () => {
    const history = new ValidatorHistory(backend, genesis);
    history.verifyHead(...bytesOf(chain.head(9)));
    expect(headFault(history, forged.head(10))).toBe('validatorsHash');
    expect(headFault(history, forged.head(500))).toBe('validatorsHash');
    expect(headFault(history, chain.head(8))).toBeUndefined();
  });

  test('the forged chain cannot introduce a different validator set once the verifier knows one real change', () => {
    const own = new CertifiedChain(
      genesis,
      [
        { fromHeight: 1, names: FIRST },
        { fromHeight: 50, names: ['west', 'south', 'evil-1', 'evil-2'] },
      ],
      'own',
    );
    expect(faultOf(() => followed([...chain.changes(), own.change(50)]))).toBe('validatorsHash');
    expect(faultOf(() => followed([chain.change(10), own.change(50)]))).toBe('validatorsHash');
  });

  test('a verifier that knows only the genesis accepts the forged chain, which is why clients remember validator sets and compare fingerprints', () => {
    const history = new ValidatorHistory(backend, genesis);
    expect(headFault(history, forged.head(1000))).toBeUndefined();
    // The real changes are still accepted afterwards, and then the forged heads are not.
    for (const change of chain.changes()) history.follow(change);
    expect(headFault(history, forged.head(1000))).toBe('validatorsHash');
  });
});

function bytesOf({ header, certificate }: Head): [Uint8Array, Uint8Array] {
  return [header, certificate];
}
