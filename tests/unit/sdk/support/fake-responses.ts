import {
  decodeRecordHeader,
  derivePersonKeys,
  DOMAIN,
  sha256,
  signTagged,
  toBase64Url,
  toHex,
  type Backend,
  type CID,
  type NodeKeys,
  type PersonKeys,
} from '#crypto';
import {
  storedHashOf,
  type LedgerState,
  type Receipt,
  type SetChange,
  type StoredRecord,
} from '#consensus/ledger';
import { changedAdministratorKeys, rosterUpdateKeys } from '#node/api';
import type { FakeNetwork } from './fake-network.ts';
import { rosterKeys } from '#node/api';
import type { NodeStatus, ReportStore, Vault } from '#client/sdk';
import type { ConnectionInit } from '../../../../client/sdk/connection.ts';
import { listInstitutionIds, type DirectoryResult } from '#node/services';

/** Keys that a name gives, the same in every run. */
export const keysFromName = (backend: Backend, name: string): PersonKeys =>
  derivePersonKeys(backend, sha256(new TextEncoder().encode(name)));

/** Of nodes that sign what they are given. */
export const signReceipts = (backend: Backend, stored: Uint8Array, nodes: readonly NodeKeys[]): Receipt[] =>
  nodes.map(({ id: node, validator }) => ({
    node,
    signature: signTagged(backend, DOMAIN.receipt, stored, validator.secretKey),
  }));

/** Receipts of honest holders: they read in the headers that they keep which records these are. */
export function receiptsAnswer(
  { backend, chainId, blocks }: Pick<FakeNetwork, 'backend' | 'chainId' | 'blocks'>,
  patient: Uint8Array,
  headers: readonly CID[],
  holders: readonly NodeKeys[],
): Response {
  if (headers.some((cid) => !blocks.has(cid.toString()))) return refusalResponse(503, 'not-enough-holders');
  const named = headers.map((header): StoredRecord => {
    const bytes = blocks.get(header.toString()) ?? new Uint8Array();
    return { recordId: decodeRecordHeader(bytes).recordId, header };
  });
  const receipts = signReceipts(backend, storedHashOf(chainId, patient, named), holders);
  return jsonResponse({
    receipts: receipts.map(({ node, signature }) => ({
      node: toHex(node),
      signature: toBase64Url(signature),
    })),
  });
}

/** Who belongs, with the proof of it. */
export function institutionsAnswer({
  genesis,
  heads,
  state,
  tampering,
}: Pick<FakeNetwork, 'genesis' | 'heads' | 'state' | 'tampering'>): Response {
  const head = heads.at(-1);
  if (!head) return refusalResponse(503, 'unavailable');
  const found = listInstitutionIds((key) => state.get(key));
  const { institutions, admissions } = tampering.institutions?.(found) ?? found;
  const proof = state.prove([
    ...rosterKeys(institutions, admissions),
    ...rosterUpdateKeys(institutions),
    ...changedAdministratorKeys(genesis, (key) => state.get(key), institutions, admissions),
  ]);
  const hints = { institutions: institutions.map(toHex), admissions: admissions.map(toHex) };
  return jsonResponse({ ...headAnswer(head), proof: toBase64Url(proof), ...hints });
}

export interface FakeClientOptions extends Pick<ConnectionInit, 'localCodes' | 'onUnmappedCode'> {
  vault?: Vault;
  members?: string;
  now?: () => number;
  matching?: 'device' | 'questions';
  keptKeyrings?: ConnectionInit['keptKeyrings'];
  offlineStore?: ReportStore;
  reportStore?: ReportStore;
}

export interface StateAnswer {
  header: Uint8Array;
  certificate: Uint8Array;
  proof: Uint8Array;
}

interface Lists {
  institutions: Uint8Array[];
  admissions: Uint8Array[];
}

/** A ledger up to some block. */
export interface LedgerView {
  state: LedgerState;
  height: number;
  timeMs: number;
  hash: Uint8Array;
}

/** What a dishonest node does to its answers; absent: honest. */
export interface Tampering {
  state?(answer: StateAnswer, keys: Uint8Array[]): StateAnswer;
  block?(bytes: Uint8Array, cid: string): Uint8Array;
  /** Whether a node has a block at hand, which others have as well. */
  isAtHand?(cid: string): boolean;
  /** As nodes were before they gave several blocks in one answer. */
  isWithoutBatches?: boolean;
  submitted?(answer: { hash: string; height: number }): { hash: string; height: number };
  /** Other anchors than the log has. */
  log?(anchors: Uint8Array[]): Uint8Array[];
  /** Bytes of an answer, if not as many as those of a real node. */
  logBytesMax?: number;
  /** Says of other tags than those that are there that they are. */
  tags?(found: Uint8Array): Uint8Array;
  /** Other lists of people than there are. */
  directory?(answer: DirectoryResult): DirectoryResult;
  /** Lines of a list in an answer, if not as many as a real node gives. */
  directoryLinesMax?: number;
  /** As nodes were before they kept lists. */
  isWithoutDirectory?: boolean;
  /** No other node is in reach of the one that is asked. */
  isAlone?: boolean;
  /** As nodes were before there was a log. */
  isWithoutLog?: boolean;
  /** Too few validators are in reach. */
  isStopped?: boolean;
  /** Takes the transaction and says that it is committed. */
  swallows?: boolean;
  /** Another head than the newest. */
  head?(): { header: Uint8Array; certificate: Uint8Array };
  /** Other changes of the members than those that were. */
  changes?(): object[];
  /** Other institutions, or other proposals that admitted them, than there are. */
  institutions?(found: Lists): Lists;
  /** Blocks of one answer, if not few, so that a short chain needs several. */
  chainBlocksMax?: number;
  stored?(cids: string[]): string[];
  answer?(bytes: Uint8Array, node: NodeKeys): Uint8Array;
  /** The newest block as the proxies have it, while the node that is asked is further. */
  behind?: LedgerView;
  /** A proxy that the node does not wait for, in the first round of asking or in later ones. */
  isLate?(node: NodeKeys, round: number): boolean;
  ledger?(found: { block: Uint8Array; certificate: Uint8Array }): {
    block: Uint8Array;
    certificate: Uint8Array;
  };
}

/** What a JSON body of any route may hold. */
export interface AnyRequestBody {
  lookup?: string;
  box?: string;
  keys?: string[];
  transaction?: string;
  transactions?: string[];
  queries?: AnyRequestBody[];
  profile?: string;
  access?: string;
  request?: string;
  id?: string;
  ground?: string;
  purpose?: 'check' | 'search' | 'emergency';
  items?: { record: string; slot: number }[];
  without?: string[];
  person?: string;
  signature?: string;
  headers?: string[];
  cids?: string[];
  patient?: string;
  lanes?: { writer: string; from: number; to: number }[];
  tags?: string;
  lists?: { list: string; before?: number }[];
  lines?: number;
  applicant?: string;
  blinded?: string[];
}

/** The client passes its URLs as text. */
export const fetchUrl = (input: string | URL | Request): string =>
  input instanceof Request ? input.url : input.toString();

export const jsonResponse = (value: unknown): Response => Response.json(value);

export const refusalResponse = (status: number, code: string, facts: Record<string, string> = {}): Response =>
  Response.json({ error: { code, message: code, safe: 'x', action: 'x', facts } }, { status });

/** The status of a node that is well, but for an alarm. */
export function fakeStatus(
  network: {
    readonly chainId: Uint8Array;
    readonly height: number;
    readonly timeMs: number;
    readonly state: { readonly root: Uint8Array };
    readonly alarm: NodeStatus['fork'];
  },
  node: string,
): NodeStatus {
  return {
    node,
    name: 'fake',
    version: '0',
    chainId: toHex(network.chainId),
    network: 'test',
    devnet: true,
    height: network.height,
    hash: toHex(network.state.root),
    stateRoot: toHex(network.state.root),
    timeMs: network.timeMs,
    round: 0,
    phase: 'idle',
    condition: 'working',
    quorum: 3,
    reachable: 4,
    validators: [],
    mempool: 0,
    startedAtMs: 0,
    ...(network.alarm ? { fork: network.alarm } : {}),
  };
}

/** Changes of the members as the API gives them. */
export function changesAnswer(changes: readonly SetChange[]): object[] {
  return changes.map(({ validators, ...head }) => ({
    ...headAnswer(head),
    validators: validators.map(({ id, publicKey }) => ({ id: toHex(id), publicKey: toHex(publicKey) })),
  }));
}

export function headAnswer(head: { header: Uint8Array; certificate: Uint8Array }): {
  header: string;
  certificate: string;
} {
  return { header: toBase64Url(head.header), certificate: toBase64Url(head.certificate) };
}
