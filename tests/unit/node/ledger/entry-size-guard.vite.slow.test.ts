import { expect, it, vi } from 'vitest';
import { txRootOf } from '#consensus';
import {
  decodeTransaction,
  readInstitution,
  readProposal,
  readRulesProposal,
  signAdmission,
  STATE,
} from '#consensus/ledger';
import { EntrySizeGuard } from '../../../../node/ledger/entry-size-guard.ts';
import { backend, Consortium, genesisOf, INSTITUTIONS, node, person } from '../../ledger/consortium.ts';
import { TestChain } from '../test-chain.ts';

// A ballot then holds 8 votes instead of 1,024.
vi.mock('../../../../consensus/ledger/bounds.ts', async (original) => ({
  ...(await original<object>()),
  INSTITUTIONS_MAX: 4,
  ADMINISTRATORS_MAX: 2,
}));

async function commit(chain: TestChain, ...wires: Uint8Array[]): Promise<void> {
  for (const wire of wires) expect(chain.application.mempool.admit(wire, true).kind).toBe('new');
  await chain.commit();
}

/** The node's verdict on a peer's proposal of these transactions. */
function verdictOn(chain: TestChain, transactions: Uint8Array[]) {
  const block = chain.build();
  const header = { ...block.header, txRoot: txRootOf(transactions) };
  return chain.application.validate({ ...block, header, transactions });
}

it.each(['members', 'rules'])('one institution cannot overfill a ballot about %s', async (subject) => {
  const chain = new TestChain();
  const { signer, application } = chain;
  chain.say(2, ...INSTITUTIONS);
  const crowd = Array.from({ length: 9 }, (_, i) => `west-extra-${i}`);
  for (const name of crowd) {
    const { id, publicKeys: keys } = person(name);
    const body = { role: 'administrator', home: node('west').id, keys, profile: null } as const;
    await commit(chain, signer.sign(name, 'person.register', body));
    const approval = { person: id, reason: null };
    await commit(chain, ...[1, 2].map((i) => signer.sign(`west-admin-${i}`, 'person.approve', approval)));
  }
  const wire =
    subject === 'rules'
      ? chain.propose()
      : signer.sign('north-admin-1', 'membership.admit', signer.application('fifth'));
  const proposal = application.decode(wire).hash;
  const vote = (name: string) => signer.sign(name, 'membership.vote', { proposal });
  await commit(chain, wire);

  await commit(chain, ...crowd.map(vote));
  const late = vote('west-admin-1');
  expect(application.mempool.admit(late, true).kind).toBe('refused');
  expect(verdictOn(chain, [late])).toEqual({ ok: false, code: 'entry-too-large' });

  await commit(chain, vote('east-admin-1'), vote('east-admin-2'));
  const ballot = readProposal(signer.get, proposal) ?? readRulesProposal(signer.get, proposal);
  expect(ballot?.voices).toHaveLength(5);
});

it('a node refuses an applicant whose entry could not be read again', () => {
  const chain = new TestChain();
  const { signer, application } = chain;
  const admission = (letter: string): Uint8Array => {
    const body = { ...signer.application('fifth'), addresses: Array<string>(8).fill(letter.repeat(256)) };
    const signature = signAdmission(backend, signer.chainId, body, node('fifth').validator.secretKey);
    return signer.sign('north-admin-1', 'membership.admit', { ...body, signature });
  };
  expect(application.mempool.admit(admission('ش'), true).kind).toBe('refused');
  expect(verdictOn(chain, [admission('ش')])).toEqual({ ok: false, code: 'entry-too-large' });
  expect(application.mempool.admit(admission('a'), true).kind).toBe('new');
});

it.each([
  [4096, 'malformed'],
  [4000, undefined],
])('an update to %i bytes must leave room for the height of a removal', (bytes, code) => {
  const genesis = genesisOf('test', 4);
  const text = '院'.repeat(128);
  const { id: institution } = Object.assign(genesis.institutions[0]!, { name: text, peerId: text });
  const chain = new Consortium(genesis);
  const addresses = Array<string>(8).fill('a'.repeat(255));
  const { length } = STATE.institution.encode({ ...readInstitution(chain.get, institution)!, addresses });
  addresses[0] = 'a'.repeat(255 + bytes - length);
  const change = { kind: 'addresses', addresses } as const;
  const wire = chain.sign('north-admin-1', 'membership.update', { institution, change });
  expect(chain.fork().apply(wire)).toBe('ok');
  expect(new EntrySizeGuard(chain.get, 1).refusalOf(decodeTransaction(wire))?.code).toBe(code);
});
