import { describe, expect, test } from 'vitest';
import { encode, equalBytes } from '#crypto';
import { decodeBlock, encodeBlock } from '#consensus';
import { membersAt, readRuleChange } from '#consensus/ledger';
import type { CommittedBlock } from '../../../../node/ledger/ledger-application.ts';
import { VersionExchange } from '../../../../node/network/version-exchange.ts';
import { buildNodeStatus } from '../../../../node/monitoring/status.ts';
import { Consortium, INSTITUTIONS, node, person } from '../../ledger/consortium.ts';
import { TestChain } from '../test-chain.ts';

test('a node that does not know the rules in force leaves its store unchanged, accepts nothing, and continues after an upgrade', async () => {
  const chain = new TestChain();
  await chain.commit();
  await chain.adopt();
  while (chain.application.rules.version === 1) await chain.commit();
  const next = chain.build();
  const { height, hash } = chain.application.head();

  chain.restart(1);
  expect(chain.application.knowsRules()).toBe(false);
  expect(chain.application.validate(next, true)).toEqual({ ok: false, code: 'transaction-rules-unknown' });
  await expect(chain.application.commit(next, chain.certify(next))).rejects.toThrow(
    'certified-block-does-not-apply',
  );
  const vote = chain.signer.sign('west-admin-1', 'dashboard.declare', { release: new Uint8Array(32) });
  const refused = { kind: 'refused', refusal: { code: 'rules-unknown', facts: { version: 2, known: 1 } } };
  expect(chain.application.mempool.admit(vote, true)).toMatchObject(refused);
  expect(chain.store.head()?.height).toBe(height);

  chain.restart(2);
  expect(chain.application.head()).toMatchObject({ height, hash });
  await chain.commit(next);
  expect(chain.application.height).toBe(height + 1);
  chain.store.close();
});

test('the header version changes with rules version 3, and replaying the blocks gives the same state', async () => {
  const chain = new TestChain();
  chain.restart(3);
  const { signer } = chain;
  const blocks: CommittedBlock[] = [];
  chain.application.onCommit((committed) => blocks.push(committed));
  const take = async (wire: Uint8Array): Promise<void> => {
    expect(chain.application.mempool.admit(wire, true).kind).toBe('new');
    await chain.commit();
  };
  const { id, publicKeys: keys } = person('maria');
  await chain.commit();
  await take(
    signer.sign('maria', 'person.register', { role: 'patient', home: node('north').id, keys, profile: null }),
  );
  await take(signer.sign('north-admin-1', 'person.approve', { person: id, reason: null }));
  await take(signer.sign('maria', 'record.anchor', signer.anchor('maria', 'maria', { old: ['*', 'heart'] })));
  await chain.adopt(3);
  while (chain.application.rules.version < 3) await chain.commit();
  const other = chain.build();
  const changed = { ...other, header: { ...other.header, version: 1 as const } };
  expect(chain.application.validate(changed)).toEqual({ ok: false, code: 'header-version' });
  await take(
    signer.sign('maria', 'record.anchor', signer.anchor('maria', 'maria', { new: ['* 2', '~heart'] })),
  );

  const since = readRuleChange(signer.get).fromHeight;
  expect(blocks.map(({ block: { header } }) => header.version)).toEqual(
    blocks.map((_, i) => (i + 1 < since ? 1 : 2)),
  );
  const replayed = new TestChain();
  replayed.restart(3);
  for (const { block, certificate } of blocks)
    await replayed.application.commit(decodeBlock(encodeBlock(block)), certificate);
  expect(replayed.application.state.root).toEqual(chain.application.state.root);
  for (const { store } of [chain, replayed]) store.close();
});

describe('the version that a node reports', () => {
  const members = membersAt(new Consortium().get, 1);
  const idOf = (name: string): Uint8Array => node(name).id;

  /** Runs one round of the exchange, in which each peer gives its scripted answer. */
  async function asked(answers: Record<string, () => Promise<Uint8Array>>): Promise<VersionExchange> {
    const timers: (() => void)[] = [];
    const talk = new VersionExchange({
      self: idOf('north'),
      chainId: new Uint8Array(32),
      own: { rules: 2, release: '0.2.0' },
      network: {
        connected: () => Object.keys(answers).map(idOf),
        request: (to) => answers[INSTITUTIONS.find((name) => equalBytes(idOf(name), to))!]!(),
      },
      peers: () => members,
      clock: { now: () => 0, setTimeout: (fn) => (timers.push(fn), () => undefined) },
    });
    talk.start();
    timers.shift()!();
    await new Promise((resolve) => setImmediate(resolve));
    talk.stop();
    return talk;
  }

  test('a well-formed version is stored, and no other', async () => {
    const refused = Object.assign(new Error('refused'), { code: 'refused' });
    const talk = await asked({
      east: () => Promise.resolve(encode([3, '0.3.0', new Uint8Array(32)])),
      south: () => Promise.resolve(encode([2, '<b>evil</b>', new Uint8Array(32)])),
      west: () => Promise.reject(refused),
    });
    expect(INSTITUTIONS.map((name) => talk.heard(idOf(name))?.rules)).toEqual([2, 3, undefined, undefined]);
    for (const bytes of [encode([0, 'x']), encode([1.5, 'x']), encode({}), new Uint8Array(4)])
      expect((await asked({ east: () => Promise.resolve(bytes) })).heard(idOf('east'))).toBeUndefined();
  });

  test('the status uses the reported versions to show which nodes are not ready, and when this node must be upgraded', async () => {
    const talk = await asked({ east: () => Promise.resolve(encode([3, '0.3.0', new Uint8Array(32)])) });
    const status = (inForce: number) =>
      buildNodeStatus({
        name: 'north',
        network: 'test',
        devnet: false,
        self: idOf('north'),
        nodes: members,
        chainId: new Uint8Array(32),
        startedAtMs: 0,
        head: { height: 7, hash: new Uint8Array(32), time: 0 },
        stateRoot: new Uint8Array(32),
        consensus: {
          round: 0,
          phase: 'idle',
          syncing: true,
          abstains: true,
          recalls: false,
          othersAheadMs: 0,
          sinceCommitMs: 0,
          lastSeen: members.map(({ id }) => ({ id, height: 9, seenAtMs: 0, isSilent: false })),
        },
        connected: members.map(({ id }) => id),
        nowMs: 0,
        restartApprovals: [],
        copies: undefined,
        lost: [],
        hasAccounts: false,
        mempool: 0,
        fork: undefined,
        rules: { inForce, known: 2, next: null, heard: (id) => talk.heard(id) },
      });
    const { rules, validators } = status(1);
    expect(rules?.coming).toBe(3);
    const unready = validators.filter((one) => (one.rules ?? 0) < 3).map(({ name }) => name);
    expect(unready.toSorted()).toEqual(['north', 'south', 'west']);
    expect(status(1)).toMatchObject({ condition: 'syncing' });
    expect(status(3)).toMatchObject({ condition: 'stopped', phase: 'not-voting' });
    expect(status(3).rules?.coming).toBeNull();
  });
});
