import {
  decodeRecordHeader,
  derivePersonKeys,
  DOMAIN,
  fromBase64Url,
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
  decodeTransaction,
  storedHashOf,
  type LedgerState,
  type Receipt,
  type SetChange,
  type StoredRecord,
} from '#consensus/ledger';
import {
  changedAdministratorKeys,
  commitKeys,
  rosterKeys,
  rosterUpdateKeys,
  wantsCommitProof,
} from '#node/api';
import { ERROR_TEXTS, type ErrorText } from '#node/api/error-texts.ts';
import type { FakeNetwork } from './fake-network.ts';
import type { ConnectionInit, NodeStatus, ReportStore, Vault } from '#client/sdk';
import { listInstitutionIds, type DirectoryResult } from '#node/services';

/** Deterministic keys derived from a name. */
export const keysFromName = (backend: Backend, name: string): PersonKeys =>
  derivePersonKeys(backend, sha256(new TextEncoder().encode(name)));

/** Receipts from nodes that sign anything. */
export const signReceipts = (backend: Backend, stored: Uint8Array, nodes: readonly NodeKeys[]): Receipt[] =>
  nodes.map(({ id: node, validator }) => ({
    node,
    signature: signTagged(backend, DOMAIN.receipt, stored, validator.secretKey),
  }));

/** Receipts from honest holders, which read the record ids from the headers that they store. */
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

/** The list of member institutions, with its proof. */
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

/** The ledger as of a particular block. */
export interface LedgerView {
  state: LedgerState;
  height: number;
  timeMs: number;
  hash: Uint8Array;
}

/** The ways in which a test node can misbehave. By default it is honest. */
export interface Tampering {
  state?(answer: StateAnswer, keys: Uint8Array[]): StateAnswer;
  block?(bytes: Uint8Array, cid: string): Uint8Array;
  /** Whether the node has a block locally. Other nodes always have it. */
  isAtHand?(cid: string): boolean;
  /** Simulates a node from before batched reads. */
  isWithoutBatches?: boolean;
  submitted?(answer: { hash: string; height: number }): { hash: string; height: number };
  /** Alters the anchors in a log response. */
  log?(anchors: Uint8Array[]): Uint8Array[];
  /** Overrides the size limit of a log response. */
  logBytesMax?: number;
  /** Alters which tags are reported as present. */
  tags?(found: Uint8Array): Uint8Array;
  /** Alters the directory's lists. */
  directory?(answer: DirectoryResult): DirectoryResult;
  /** Overrides the number of lines of a list in one response. */
  directoryLinesMax?: number;
  /** Simulates a node from before directory lists. */
  isWithoutDirectory?: boolean;
  /** The node cannot reach any other node. */
  isAlone?: boolean;
  /** Simulates a node from before record logs. */
  isWithoutLog?: boolean;
  /** Too few validators are reachable. */
  isStopped?: boolean;
  /** Drops a transaction but reports it as committed. */
  swallows?: boolean;
  /** Returns a different head instead of the newest one. */
  head?(): { header: Uint8Array; certificate: Uint8Array };
  /** Returns false membership changes. */
  changes?(): object[];
  /** Alters the list of institutions, or of the proposals that admitted them. */
  institutions?(found: Lists): Lists;
  /** The number of blocks in one response. The default is small, so that a short chain needs several. */
  chainBlocksMax?: number;
  stored?(cids: string[]): string[];
  answer?(bytes: Uint8Array, node: NodeKeys): Uint8Array;
  /** The proxies' view of the ledger, when they lag behind the node that is asked. */
  behind?: LedgerView;
  /** Whether a proxy's answer arrives too late in this round of requests. */
  isLate?(node: NodeKeys, round: number): boolean;
  ledger?(found: { block: Uint8Array; certificate: Uint8Array }): {
    block: Uint8Array;
    certificate: Uint8Array;
  };
}

/** The fields that the JSON body of any route may have. */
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
  purpose?: 'check' | 'search' | 'emergency' | 'bulk';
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

/** The URL of a request. The client passes its URLs as strings. */
export const fetchUrl = (input: string | URL | Request): string =>
  input instanceof Request ? input.url : input.toString();

export const jsonResponse = (value: unknown): Response => Response.json(value);

export function refusalResponse(status: number, code: string, facts: object = {}): Response {
  const texts: Readonly<Record<string, ErrorText>> = ERROR_TEXTS;
  const { message, safe, action } = texts[code] ?? ERROR_TEXTS.internal;
  return Response.json({ error: { code, message, safe, action, facts } }, { status });
}

/** The status of a healthy node, with the network's fork alarm if there is one. */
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

/** The membership changes in the API's format. */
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

/** Adds the proof that a node sends with its answer to a transaction. */
export async function withCommitProof(
  answer: Response,
  url: string,
  { body, headers }: RequestInit,
  prove: (keys: string[]) => Response,
): Promise<Response> {
  if (!answer.ok || !/\/(transactions|reports)$/.test(url) || typeof body !== 'string') return answer;
  const { transaction: one, transactions: all } = JSON.parse(body) as AnyRequestBody;
  const {
    transaction: { sender, kind },
    hash,
  } = decodeTransaction(fromBase64Url(one ?? all?.[0] ?? ''));
  if (kind === 'person.register' || !wantsCommitProof(new Headers(headers).get('accept') ?? ''))
    return answer;
  const state: unknown = await prove(commitKeys(sender, kind, hash).map(toHex)).json();
  return jsonResponse({ ...((await answer.json()) as object), state });
}
