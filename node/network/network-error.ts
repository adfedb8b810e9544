import { CodedError } from '#base';

/** The network layer's error codes and their messages. */
const TEXT = {
  aborted: 'the caller aborted the request',
  'block-unavailable': 'no holder served the block',
  busy: 'the peer is at its limit of concurrent requests',
  'frame-too-large': 'the frame is larger than the limit',
  'listen-failed': 'no address to listen on',
  malformed: 'the message does not have the expected shape',
  'not-connected': 'the peer could not be reached',
  'not-enough-holders': 'too few institutions confirmed that they hold the record',
  'not-started': 'the network is not started',
  'protocol-taken': 'the protocol already has a handler',
  'receipt-refused': 'a block of the record is missing at the holder',
  refused: 'the peer refused the request',
  'remote-failed': 'the peer failed to answer the request',
  'stream-closed': 'the stream was closed by the other side',
  timeout: 'the peer did not answer in time',
  'topic-unknown': 'the topic does not belong to this network',
  'unknown-peer': 'the node is not a member of this network',
};

export type NetworkErrorCode = keyof typeof TEXT;
export const NETWORK_ERROR_CODES = Object.keys(TEXT) as readonly NetworkErrorCode[];

export type NetworkFacts = Readonly<Record<string, string | number>>;

/**
 * The error class of the network layer. `code` is stable. `remoteCode` is the unverified code that the peer
 * sent, present only if it consists of lower-case letters, digits and dashes.
 */
export class NetworkError extends CodedError<NetworkErrorCode, NetworkFacts> {
  override readonly name = 'NetworkError';
  readonly remoteCode: string | undefined;

  constructor(
    code: NetworkErrorCode,
    options: { facts?: NetworkFacts; cause?: unknown; remoteCode?: string | undefined } = {},
  ) {
    super(code, { message: TEXT[code], facts: options.facts ?? {}, cause: options.cause });
    this.remoteCode = options.remoteCode;
  }
}

/**
 * Runs a decoder on bytes from a peer.
 * @throws NetworkError `malformed` in place of the decoder's own error
 */
export function decodeOrMalformed<T>(decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw error instanceof NetworkError ? error : new NetworkError('malformed', { cause: error });
  }
}

/** The `kind` of a decoded message, if it has one. */
export function kindOf(value: unknown): unknown {
  return typeof value === 'object' && value !== null && 'kind' in value ? value.kind : undefined;
}
