import { beforeEach, describe, expect, test } from 'vitest';
import { DOMAIN, encode, signTagged, toHex } from '#crypto';
import {
  bitmapOf,
  decodeBlock,
  encodeBlock,
  encodeCertificate,
  evidenceHashOf,
  hashHeader,
  voteBytes,
  type Block,
  type CommitCertificate,
  type Header,
} from '#consensus';
import { encodeGenesis, encodeNodeEvidence, readCount, validatorsOf } from '#consensus/ledger';
import { encodeEvidence, type SignedVote } from '#consensus/pbft';
import { verifyTwoCertificates } from '#client/sdk';
import { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import { openLedgerStore } from '#storage';
import { EVIDENCE_PER_NODE_MAX } from '../../../node/evidence/evidence-pool.ts';
import { EvidenceRelay } from '../../../node/evidence/evidence-relay.ts';
import { backend, Consortium, id32, node, START_MS, type InstitutionName } from '../ledger/consortium.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const { genesis, chainId } = new Consortium();
const validators = validatorsOf(genesis);
const indexOf = (name: InstitutionName): number =>
  validators.findIndex(({ id }) => toHex(id) === toHex(node(name).id));

function vote(block: string, height: number): SignedVote {
  const blockHash = id32(block);
  const message = voteBytes(chainId, 'prepare', height, 0, blockHash, null);
  const signature = signTagged(backend, DOMAIN.vote, message, node('east').validator.secretKey);
  const text = toHex(blockHash) as NonNullable<SignedVote['hash']>;
  return {
    kind: 'prepare',
    height,
    round: 0,
    hash: text,
    preparedRound: null,
    validator: indexOf('east'),
    signature,
  };
}

const votesOf = (height: number): Uint8Array => encodeEvidence(vote('a', height), vote('b', height));
const itemOf = (height: number): Uint8Array =>
  encodeNodeEvidence({ kind: 'equivocation', votes: votesOf(height) });

function certify(header: Header): CommitCertificate {
  const blockHash = hashHeader(header);
  const message = voteBytes(chainId, 'commit', header.height, 0, blockHash);
  const signers = (['north', 'south', 'west'] as const)
    .map((name) => ({ name, index: indexOf(name) }))
    .toSorted((a, b) => a.index - b.index);
  return {
    height: header.height,
    round: 0,
    blockHash,
    scheme: 1,
    bitmap: bitmapOf(
      signers.map(({ index }) => index),
      4,
    ),
    signatures: signers.map(({ name }) =>
      signTagged(backend, DOMAIN.vote, message, node(name).validator.secretKey),
    ),
  };
}

interface Peer {
  readonly application: LedgerApplication;
  readonly relay: EvidenceRelay;
  readonly sent: Uint8Array[];
  readonly log: string[];
  readonly alarms: number[];
  work: number;
}

function peer(directory = scratchDirectory(), store = openLedgerStore(directory)): Peer {
  const log: string[] = [];
  const note = (_: object, event: string): void => void log.push(event);
  const logger = { debug: note, info: note, warn: note, error: note };
  const application = new LedgerApplication({
    backend,
    genesis,
    chainId,
    store,
    now: () => START_MS + 1000,
    logger,
    rulesKnownBy: () => undefined,
  });
  const made: Peer = { application, relay: undefined as never, sent: [], log, alarms: [], work: 0 };
  const relay = new EvidenceRelay({
    backend,
    genesis,
    genesisBytes: encodeGenesis(genesis),
    application,
    store,
    logger,
    publish: (bytes) => Promise.resolve(void made.sent.push(bytes)),
    notifyWork: () => void (made.work += 1),
  });
  relay.onAlarm(() => made.alarms.push(relay.fork?.height ?? -1));
  return Object.assign(made, { relay });
}

let finder: Peer;
let other: Peer;
beforeEach(() => {
  finder = peer();
  other = peer();
});

const propose = ({ application }: Peer): Block => {
  const { hash, certificate } = application.head();
  const height = application.height + 1;
  return application.build({
    height,
    parentHash: hash,
    time: START_MS + height,
    proposer: indexOf('north'),
    lastCommit: certificate,
  });
};

describe('evidence of equivocation that a node detects', () => {
  test('evidence is committed in the next block, whoever proposes it, and is then removed from the evidence pools', async () => {
    finder.relay.equivocation(votesOf(5));
    expect([finder.sent.length, finder.work, finder.application.hasWork()]).toEqual([1, 1, true]);
    expect(other.relay.receive(finder.sent[0]!)).toBe('accept');
    expect(other.relay.receive(finder.sent[0]!)).toBe('ignore');
    expect([other.work, other.application.evidence.size]).toEqual([1, 1]);
    const block = propose(other);
    expect(block.evidence.map(toHex)).toEqual([toHex(itemOf(5))]);
    for (const { application } of [finder, other]) {
      expect(application.validate(block)).toEqual({ ok: true });
      await application.commit(decodeBlock(encodeBlock(block)), certify(block.header));
      expect(readCount((key) => application.state.get(key), 'evidence-of', node('east').id)).toBe(1);
      expect(application.evidence.size).toBe(0);
    }
    finder.relay.equivocation(votesOf(5));
    expect([finder.sent.length, finder.application.evidence.size]).toEqual([1, 0]);
  });

  test('pending evidence survives a crash, and is deleted from the disk once it is obsolete', async () => {
    const directory = scratchDirectory();
    const before = peer(directory);
    before.relay.equivocation(votesOf(5));
    before.relay.equivocation(votesOf(6));
    // Simulate a kill: nothing was closed, and the peers were never told.
    const again = peer(directory);
    expect([again.application.evidence.size, again.application.hasWork()]).toEqual([2, true]);
    const block = propose(again);
    expect(block.evidence.map(toHex).toSorted()).toEqual([itemOf(5), itemOf(6)].map(toHex).toSorted());
    again.relay.equivocation(votesOf(5));
    expect(again.sent).toEqual([]);
    // Simulate a kill between the commit and the pool's update. Committed evidence must not be proposed
    // again.
    const onDisk = (changes: [Uint8Array, Uint8Array][] = []): [Uint8Array, Uint8Array][] => {
      const late = openLedgerStore(directory);
      if (changes.length > 0) late.update('evidence', changes);
      const rows = [...late.list('evidence')];
      late.close();
      return rows;
    };
    const row = onDisk();
    expect(row).toHaveLength(2);
    await again.application.commit(decodeBlock(encodeBlock(block)), certify(block.header));
    expect(onDisk()).toEqual([]);
    const [first] = row;
    onDisk([first!, [first![0].toReversed(), first![1]], [id32('junk'), id32('junk')]]);
    expect(peer(directory).application.evidence.size).toBe(0);
    expect(onDisk()).toEqual([]);
  });

  test('a block is refused if its evidence is invalid or does not match the header', () => {
    finder.relay.equivocation(votesOf(5));
    const good = propose(finder);
    const refused = (block: Block): unknown => other.application.validate(block);
    expect(refused({ ...good, evidence: [] })).toEqual({ ok: false, code: 'evidence-hash' });
    const nothing = encodeNodeEvidence({
      kind: 'equivocation',
      votes: encodeEvidence(vote('a', 5), vote('a', 5)),
    });
    const header = { ...good.header, evidenceHash: evidenceHashOf([nothing]) };
    expect(refused({ ...good, header, evidence: [nothing] })).toEqual({
      ok: false,
      code: 'transaction-evidence-invalid',
    });
    expect(refused(good)).toEqual({ ok: true });
  });

  test('the pool holds at most four items per accused node, so that one node cannot fill its peers’ memory', () => {
    for (let height = 1; height <= 20; height += 1) finder.relay.equivocation(votesOf(height));
    expect(finder.application.evidence.size).toBe(EVIDENCE_PER_NODE_MAX);
    expect(finder.sent).toHaveLength(EVIDENCE_PER_NODE_MAX);
  });

  test('malformed evidence is rejected, while evidence about data that has not arrived is ignored without penalising the sender', () => {
    for (const bad of [
      new Uint8Array(),
      encode(1),
      encode(['x', new Uint8Array(1)]),
      encode(['evidence', 1]),
      new Uint8Array(70_000),
    ])
      expect(other.relay.receive(bad)).toBe('reject');
    const early = encodeNodeEvidence({
      kind: 'proxy',
      payload: new Uint8Array(9),
      signature: new Uint8Array(64),
      item: 0,
    });
    expect(other.relay.receive(encode(['evidence', early]))).toBe('ignore');
    expect(other.application.evidence.size).toBe(0);
  });
});

describe('two certificates for one height', () => {
  const heads = (): {
    own: { block: Uint8Array; certificate: Uint8Array };
    other: { block: Uint8Array; certificate: Uint8Array };
  } => {
    const block = propose(finder);
    const twin = { ...block, header: { ...block.header, time: block.header.time + 1 } };
    const certified = (one: Block) => ({
      block: encodeBlock(one),
      certificate: encodeCertificate(certify(one.header)),
    });
    return { own: certified(block), other: certified(twin) };
  };

  test('every node that receives conflicting certificates raises an alarm, with a log entry, a stored proof and an event', () => {
    const directory = scratchDirectory();
    const third = peer(directory);
    finder.relay.forked({ height: 1, ...heads() });
    expect([finder.log, finder.alarms]).toEqual([['ledger-forked'], [1]]);
    expect(third.relay.receive(finder.sent[0]!)).toBe('accept');
    expect([third.log, third.alarms, third.sent.length]).toEqual([['ledger-forked'], [1], 1]);
    const shown = verifyTwoCertificates(backend, encodeGenesis(genesis), third.relay.fork!.file);
    expect(shown.signedBoth).toHaveLength(3);
    expect(third.relay.receive(finder.sent[0]!)).toBe('ignore');
    expect(third.alarms).toEqual([1]);
    // The alarm survives a restart.
    expect(peer(directory).relay.fork?.height).toBe(1);
    expect(other.relay.fork).toBeUndefined();
  });

  test('a node that cannot store the proof still tells the others', () => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    store.put = () => {
      throw new Error('disk full');
    };
    const full = peer(directory, store);
    expect(() => full.relay.forked({ height: 1, ...heads() })).toThrow('disk full');
    expect([full.alarms, full.sent.length]).toEqual([[1], 1]);
  });

  test('no alarm is raised if both certificates are for the same block, or if a bit of the proof is flipped', () => {
    const { own } = heads();
    expect(() => finder.relay.forked({ height: 1, own, other: own })).toThrow(
      expect.objectContaining({ code: 'proof-invalid' }),
    );
    finder.relay.forked({ height: 1, ...heads() });
    const [message] = finder.sent;
    for (let at = 0; at < message!.length; at += 5) {
      const changed = message!.with(at, message![at]! ^ 4);
      expect(other.relay.receive(changed)).not.toBe('accept');
    }
    expect([other.alarms, other.relay.fork]).toEqual([[], undefined]);
  });
});
