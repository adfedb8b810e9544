/**
 * Measures the cost of consensus and the ledger for four nodes, without network, HTTP or separate processes.
 * Each has the real driver, ledger, journal and database, and messages are passed in memory. Processor time
 * is nearly unaffected by other load.
 *
 * Run: `node tests/bench/ledger/consensus.ts [transactions, default 3000]`
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { derivePersonKeys, sha256, toHex, utf8, type PersonKeys } from '#crypto';
import { signTransaction, type Bodies, type Transaction, type TransactionKind } from '#consensus/ledger';
import { createConsensusDriver } from '../../../node/consensus/driver.ts';
import { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import { systemClock } from '../../../node/runtime/clock.ts';
import { openJournal, openLedgerStore } from '#storage';
import { withSignatureCache } from '../../../node/consensus/signature-cache.ts';
import { backend, Consortium, INSTITUTIONS, node as nodeKeys, person } from '../../unit/ledger/consortium.ts';

const TRANSACTIONS = Number(process.argv[2] ?? 3000);
const PATIENTS = 64;
const directory = mkdtempSync(join(tmpdir(), 'phr-bench-'));
const { genesis, chainId } = new Consortium();
const say = (text: string): void => void process.stdout.write(`${text}\n`);
const note = (facts: object, event: string): void => say(`${event} ${JSON.stringify(facts)}`);
const logger = { debug: () => undefined, info: () => undefined, warn: note, error: note };
const never = new AbortController().signal;

type Hear = (from: Uint8Array, message: Uint8Array) => void;
const links = new Map<string, Hear>();

const nodes = INSTITUTIONS.map((name) => {
  const { id, validator } = nodeKeys(name);
  const parts = { backend: withSignatureCache(backend), chainId, logger };
  const application = new LedgerApplication({
    ...parts,
    genesis,
    store: openLedgerStore(join(directory, name, 'ledger')),
    now: () => Date.now(),
    rulesKnownBy: () => undefined,
  });
  const carry = (message: Uint8Array, isFor: (peer: string) => boolean): void =>
    void setImmediate(() => {
      for (const [peer, hear] of links) if (isFor(peer)) hear(id, message.slice());
    });
  const driver = createConsensusDriver({
    ...parts,
    identity: { id, publicKey: validator.publicKey, secretKey: validator.secretKey },
    clock: systemClock,
    journal: openJournal(join(directory, name, 'journal')),
    isNewKey: true,
    application,
    transport: {
      send: (to, message) => carry(message, (peer) => peer === toHex(to)),
      broadcast: (message, except = []) =>
        carry(message, (peer) => ![id, ...except].map(toHex).includes(peer)),
      onMessage: (hear) => void links.set(toHex(id), hear),
    },
  });
  return { id, application, driver };
});

const nonces = new Map<PersonKeys, number>();

/**
 * Signs a transaction, submits it to one node and a moment later to all nodes, and waits until the first node
 * commits it.
 */
async function submit<K extends TransactionKind>(
  at: number,
  keys: PersonKeys,
  kind: K,
  body: Bodies[K],
): Promise<void> {
  const nonce = nonces.get(keys) ?? 0;
  nonces.set(keys, nonce + 1);
  const envelope = { version: 1, chainId, sender: keys.id, nonce, expiresAtHeight: 50_000 };
  const wire = signTransaction(backend, { ...envelope, kind, body } as Transaction, keys.sign.secretKey);
  const take = ({ application, driver }: (typeof nodes)[number], own: boolean): Uint8Array => {
    const admission = application.mempool.admit(wire.slice(), own);
    if (!('hash' in admission)) throw new Error(JSON.stringify(admission));
    driver.notifyWork();
    return admission.hash;
  };
  const home = nodes[at % nodes.length] ?? nodes[0]!;
  const settlement = home.application.mempool.wait(take(home, true), never);
  setImmediate(() => nodes.filter((node) => node !== home).forEach((node) => take(node, false)));
  const { kind: outcome } = await settlement;
  if (outcome !== 'committed') throw new Error(outcome);
}

async function load(people: readonly PersonKeys[], count: number): Promise<void> {
  const height = (): number => nodes[0]?.application.height ?? 0;
  const [heightBefore, before] = [height(), process.cpuUsage()];
  let left = count;
  await Promise.all(
    people.map(async (keys, i) => {
      while (left-- > 0)
        await submit(i, keys, 'access.report', { patient: keys.id, records: [], action: 'search' });
    }),
  );
  const { user, system } = process.cpuUsage(before);
  const [ms, blocks] = [(user + system) / 1000, height() - heightBefore];
  say(
    `${people.length} outstanding: ${(ms / count).toFixed(2)} ms of the processor a transaction, ${(ms / blocks).toFixed(1)} ms a block of ${(count / blocks).toFixed(1)}`,
  );
}

for (const { driver } of nodes) await driver.start();
const patients = Array.from({ length: PATIENTS }, (_, i) =>
  derivePersonKeys(backend, sha256(utf8(`patient ${i}`))),
);
await Promise.all(
  patients.map((keys, i) => {
    const home = nodes[i % nodes.length]?.id ?? keys.id;
    return submit(i, keys, 'person.register', {
      role: 'patient',
      home,
      keys: keys.publicKeys,
      profile: null,
    });
  }),
);
for (const [i, { id }] of patients.entries()) {
  const administrator = person(`${INSTITUTIONS[i % nodes.length]}-admin-1`);
  if (!nonces.has(administrator)) nonces.set(administrator, 1);
  await submit(i, administrator, 'person.approve', { person: id, reason: null });
}
// Warm up, since code is slow the first time that it runs.
await load(patients, TRANSACTIONS / 2);
await load(patients.slice(0, 1), TRANSACTIONS / 15);
await load(patients, TRANSACTIONS);
rmSync(directory, { recursive: true, force: true });
process.exit();
