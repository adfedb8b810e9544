import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { equalBytes, toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { bodyMatchesHeader, decodeBlock, encodeHeader, hashHeader, type Block } from '#consensus';
import {
  applyTransactions,
  chainIdOf,
  decodeGenesis,
  decodeTransaction,
  genesisState,
  headerVersionAt,
  RULES_KNOWN,
  rulesAt,
  TRANSACTION_KINDS,
  ValidatorHistory,
  validatorsAt,
  validatorsHashAt,
  type LedgerState,
} from '#consensus/ledger';
import { decodeChain } from '../../vectors/chains/recorded-chain.ts';

/**
 * Released versions of the ledger's rules are frozen: every recorded block must give the same state, and
 * every recorded refusal the same code. If this test fails, a rule was changed without a new version. Never
 * re-record a chain to make it pass.
 */
const FOLDER = new URL('../../vectors/chains/', import.meta.url);

interface Summary {
  /** The state root after the last block. */
  root: string;
  /** For each version of the rules: the first block under it, and the number of transaction kinds that it commits. */
  versions: Record<number, { from: number; kinds: number }>;
  refusals: number;
}

const RECORDED: Readonly<Record<string, Summary>> = {
  'rules-1.chain': {
    root: '467cf077f1c35d883c64d7bf180c34860ab0453e464a5bbf2da3e32890e6b8ac',
    versions: { 1: { from: 1, kinds: 25 } },
    refusals: 0,
  },
  'rules-2.chain': {
    root: 'a072a02b8fbd84d9e362e4d37e59042fbacf11849ac81e247ea1a96b0b1d9671',
    versions: { 1: { from: 1, kinds: 8 }, 2: { from: 60, kinds: 52 } },
    refusals: 34,
  },
  'rules-2-genesis.chain': {
    root: '14ee457f61b476bbb22d621a6f64c6c928c70345078923f6b85c2c9139286b60',
    versions: { 2: { from: 1, kinds: 9 } },
    refusals: 21,
  },
  'rules-3.chain': {
    root: '321d560970e411951e798cfcbe840c48bf60e8051a59bddcb342844b9f94df16',
    versions: { 2: { from: 1, kinds: 9 }, 3: { from: 60, kinds: 52 } },
    refusals: 45,
  },
  'rules-3-genesis.chain': {
    root: 'b2821bd2efc4af4bbce3a753510ba52f25869ee2d784c0a5e698af5c974eaa21',
    versions: { 3: { from: 1, kinds: 11 } },
    refusals: 25,
  },
  'rules-3-clinic.chain': {
    root: '4989fddb9f4e0ab6e47acca97f1ce1f49980e453abe8c2ba9a83a10641f82325',
    versions: { 3: { from: 1, kinds: 26 } },
    refusals: 0,
  },
  'rules-4.chain': {
    root: 'f4f1f80cc199e7e107d00eea63de7cf68e9d2f3c13373901df0e6842fe0adf78',
    versions: { 3: { from: 1, kinds: 24 }, 4: { from: 139, kinds: 91 } },
    refusals: 102,
  },
  'rules-4-genesis.chain': {
    root: '5ee1b7bdc3628f9920735f5575b75d756ca7e301eda71746e04b8df30204b917',
    versions: { 4: { from: 1, kinds: 33 } },
    refusals: 43,
  },
  'rules-4-disclosures.chain': {
    root: 'aa9decea6a531d40e24e0b80ecac10c18d282e127bf719cf40e4cb75220fd4c2',
    versions: { 4: { from: 1, kinds: 10 } },
    refusals: 2,
  },
  'rules-4-clinic.chain': {
    root: '29d234984f4f0564eedfec9d12cc9f0d52ae802f61a9eaeab48a4906a187a0a2',
    versions: { 4: { from: 1, kinds: 44 } },
    refusals: 0,
  },
  'rules-5.chain': {
    root: 'fec332c0b12cb52b3af901f0796d779aa01bb2a68839ee1b4d2d972e876af17f',
    versions: { 4: { from: 1, kinds: 33 }, 5: { from: 148, kinds: 98 } },
    refusals: 93,
  },
  'rules-5-genesis.chain': {
    root: '723c1a38c44f4b6ced54e29edfa0116578ef70216bfd774720e97ab0ddfa4b7c',
    versions: { 5: { from: 1, kinds: 33 } },
    refusals: 43,
  },
  'rules-5-disclosures.chain': {
    root: 'a88ffbdd7d1437413728feeb0398e5aa90b791cfbe44c5e2e9a6e6cc43f3d508',
    versions: { 5: { from: 1, kinds: 10 } },
    refusals: 2,
  },
  'rules-5-care.chain': {
    root: '13df96c12a8aeb2fdf9d0126ada6247f754c174a673c227f4c25bffd43ec78dd',
    versions: { 5: { from: 1, kinds: 55 } },
    refusals: 73,
  },
  'rules-5-clinic.chain': {
    root: '9f5265ce19181ca665547170d5d638bfcbbddc9c28135df0c5ea40ac6cb94aa5',
    versions: { 5: { from: 1, kinds: 47 } },
    refusals: 0,
  },
  'rules-6.chain': {
    root: '1de4d2486fafc5d8df6da40b9f801c4dc899b4e4259885c330f191336c975451',
    versions: { 5: { from: 1, kinds: 33 }, 6: { from: 148, kinds: 101 } },
    refusals: 93,
  },
  'rules-6-genesis.chain': {
    root: '96ee7caf7ccd9031f1ec89505f8f73e95d88b3e157e15be2f03206eb1ab1ce3f',
    versions: { 6: { from: 1, kinds: 33 } },
    refusals: 43,
  },
  'rules-6-disclosures.chain': {
    root: 'b431208c4256c4ed412a14c0c64f958ffa00267ed1f690df8cf21d68e4718efe',
    versions: { 6: { from: 1, kinds: 10 } },
    refusals: 2,
  },
  'rules-6-care.chain': {
    root: '3d28e64b7c17a657e826db6c90f7efc539ecb933a6868006d1c0ffe383510071',
    versions: { 6: { from: 1, kinds: 63 } },
    refusals: 119,
  },
  'rules-6-merges.chain': {
    root: 'd7e8cd26d173d8ac85d2b33db6a3b4474b6bbc3390bbc32fe2bac87190c8446f',
    versions: { 5: { from: 1, kinds: 11 }, 6: { from: 63, kinds: 6 } },
    refusals: 4,
  },
  'rules-6-pilot.chain': {
    root: 'cf5d5f3447a81cc5734d1f894b9a616f6827297290a7bb94917e8389e4b5fc8e',
    versions: { 5: { from: 1, kinds: 7 }, 6: { from: 61, kinds: 2 } },
    refusals: 6,
  },
  'rules-6-clinic.chain': {
    root: 'c8f229a7598ba424d89fa83ef4a824d25ec8e911960f4e07510ca8977fc99d21',
    versions: { 6: { from: 1, kinds: 49 } },
    refusals: 0,
  },
  'rules-7.chain': {
    root: 'da962514ed9ed60c13d9d537c92487382fe05544f59c64be6a759192194ce7c2',
    versions: { 6: { from: 1, kinds: 33 }, 7: { from: 148, kinds: 101 } },
    refusals: 92,
  },
  'rules-7-genesis.chain': {
    root: 'da86ba450e1576bcb28eef6146ff45ae2731ff330783caf1778c9af34fb99ea8',
    versions: { 7: { from: 1, kinds: 33 } },
    refusals: 43,
  },
  'rules-7-disclosures.chain': {
    root: '1bc0b376bcbfa76b5aa6da568d093846ab3d772a43ecdb03330564c9bb5f4ccd',
    versions: { 7: { from: 1, kinds: 10 } },
    refusals: 2,
  },
  'rules-7-care.chain': {
    root: '8dbf8b02d6a2f436f3c4780a515d2fb87dd771f435b6d8add5fb869e9e3cf452',
    versions: { 7: { from: 1, kinds: 63 } },
    refusals: 119,
  },
  'rules-7-moves.chain': {
    root: '21c6f85f0fd5a1da4aff90843842c6400fdf2111795f3fc402fe7baef35602ff',
    versions: { 6: { from: 1, kinds: 16 }, 7: { from: 94, kinds: 24 } },
    refusals: 42,
  },
  'rules-8.chain': {
    root: '18940d08f8596182cb88e63dffe9a36c21ae0809a4d93bcdc592381199af7f9e',
    versions: { 7: { from: 1, kinds: 33 }, 8: { from: 148, kinds: 104 } },
    refusals: 93,
  },
  'rules-8-genesis.chain': {
    root: 'cb9339676ae5c4b4681d6f860deafc033ea264eb79a3825996f38fded2ec008f',
    versions: { 8: { from: 1, kinds: 33 } },
    refusals: 43,
  },
  'rules-8-disclosures.chain': {
    root: 'd209b2043ba49a5122f6d9a9616eeb1750c8e87b1e160ca8a41aa8c194536d81',
    versions: { 8: { from: 1, kinds: 10 } },
    refusals: 2,
  },
  'rules-8-care.chain': {
    root: 'ec4f599ef6631a08c49cc1d456ceaaf5d3a6766faf6c37736dcc5dd39af8b82e',
    versions: { 8: { from: 1, kinds: 64 } },
    refusals: 118,
  },
  'rules-8-safeguards.chain': {
    root: '4fddbd26d812ac9269c12dacb8ce41514cd7c5dbe991d43fdc2b24be256d7153',
    versions: { 7: { from: 1, kinds: 8 }, 8: { from: 57, kinds: 42 } },
    refusals: 56,
  },
};

const backend = await createNativeBackend();

function chainOf(name: string) {
  const {
    genesis: bytes,
    blocks,
    refusals,
  } = decodeChain(new Uint8Array(readFileSync(new URL(name, FOLDER))));
  const genesis = decodeGenesis(bytes);
  return { genesis, chainId: chainIdOf(genesis), blocks, refusals };
}

/** Runs a block on its parent state. Returns the refusal code, or the new state. */
function run(chain: ReturnType<typeof chainOf>, state: LedgerState, block: Block): LedgerState | string {
  const { height, time: timeMs, proposer } = block.header;
  const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
  const reporter = validatorsAt(get, height)[proposer]!.id;
  const context = { chainId: chain.chainId, genesis: chain.genesis, height, timeMs };
  const evidence = { reporter, items: block.evidence };
  const applied = applyTransactions(backend, state, context, block.transactions, evidence);
  return applied.ok ? applied.state : applied.code;
}

describe('chains recorded with earlier releases', () => {
  test('every recorded chain is listed in this test', () => {
    const names = readdirSync(FOLDER).filter((name) => name.endsWith('.chain'));
    expect(names.toSorted()).toEqual(Object.keys(RECORDED).toSorted());
  });

  test.each(Object.entries(RECORDED))(
    'the chain of %s replays from its first block to the same state root',
    (name, known) => {
      const chain = chainOf(name);
      const history = new ValidatorHistory(backend, chain.genesis);
      const versions = new Map<number, { from: number; kinds: Set<string> }>();
      let refusals = 0;
      let state = genesisState(chain.genesis);
      let parent = chain.chainId;
      for (const item of chain.blocks) {
        const block = decodeBlock(item.block);
        const { header, transactions } = block;
        expect(bodyMatchesHeader(block) && equalBytes(header.parentHash, parent)).toBe(true);
        parent = hashHeader(header);
        history.verifyHead(encodeHeader(header), item.certificate);
        const before = state;
        const getBefore = (key: Uint8Array): Uint8Array | undefined => before.get(key);
        expect(headerVersionAt(getBefore, header.height), `block ${header.height}`).toBe(header.version);
        const rules = rulesAt(getBefore, header.height);
        if (!versions.has(rules)) versions.set(rules, { from: header.height, kinds: new Set() });
        for (const wire of transactions)
          versions.get(rules)!.kinds.add(decodeTransaction(wire).transaction.kind);
        for (const { height, timeMs, transaction, code } of chain.refusals) {
          if (height !== header.height) continue;
          const outcome = run(chain, state, {
            ...block,
            header: { ...header, time: timeMs },
            transactions: [transaction],
            evidence: [],
          });
          expect(typeof outcome === 'string' ? outcome : 'accepted', `refusal at ${height}`).toBe(code);
          refusals++;
        }
        const after = run(chain, state, block);
        if (typeof after === 'string') throw new Error(`block ${header.height}: ${after}`);
        expect(toHex(after.root), `block ${header.height}`).toBe(toHex(header.stateRoot));
        state = after;
        const get = (key: Uint8Array): Uint8Array | undefined => after.get(key);
        expect(validatorsHashAt(get, header.height + 1)).toEqual(header.nextValidatorsHash);
        if (!equalBytes(header.validatorsHash, header.nextValidatorsHash))
          history.follow({
            header: encodeHeader(header),
            certificate: item.certificate,
            validators: validatorsAt(get, header.height + 1),
          });
      }
      const counted = Array.from(versions, ([version, { from, kinds }]) => [
        version,
        { from, kinds: kinds.size },
      ]);
      expect({ root: toHex(state.root), versions: Object.fromEntries(counted), refusals }).toEqual(known);
    },
  );

  test('the recorded chains cover every transaction kind of the newest rules version', () => {
    expect(RECORDED[`rules-${RULES_KNOWN}.chain`]?.versions[RULES_KNOWN]?.kinds).toBe(
      TRANSACTION_KINDS.length,
    );
  });

  test('control: a block with one transaction left out does not replay', () => {
    const chain = chainOf('rules-1.chain');
    const blocks = chain.blocks.map(({ block }) => decodeBlock(block));
    const at = blocks.findIndex(({ transactions }) => transactions.length > 0);
    // The earlier blocks are empty, so this block's parent state is the genesis state.
    const before = genesisState(chain.genesis);
    const block = blocks[at]!;
    const rootOf = (transactions: readonly Uint8Array[]): string => {
      const after = run(chain, before, { ...block, transactions });
      return typeof after === 'string' ? after : toHex(after.root);
    };
    expect(rootOf(block.transactions)).toBe(toHex(block.header.stateRoot));
    expect(rootOf(block.transactions.slice(0, -1))).not.toBe(toHex(block.header.stateRoot));
  });
});
