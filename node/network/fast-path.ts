import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import type { MessageStream } from '@libp2p/interface';
import { interceptReads, writeDirect } from './raw-socket.ts';
import { toContiguous } from './noise-cipher.ts';

/**
 * A short message goes through three streams of libp2p on each side, TCP, Noise and Yamux, and each of them queues it and tells of
 * it by an event: about a tenth of what a block costs. While nothing waits in any of them, it is passed straight through. The bytes
 * on the wire are the same, and everything else takes libp2p's own way.
 *
 * The types below are what this file knows of libp2p beyond its own; tests/network/fast-path.test.ts fails when an update changes it.
 */
type Data = Parameters<MessageStream['send']>[0];

interface Link extends MessageStream {
  readonly readStatus: string;
  readonly writeStatus: string;
  onData(data: Data): void;
}

export interface TcpLink extends Link {
  readonly socket: Socket;
}

export interface NoiseLink extends Link {
  readonly stream: TcpLink;
  readonly decoder: { readonly buffer: Queued; lengthDecoder(bytes: Queued): number };
  readonly handshake: { encrypt(plain: Data): Data; decrypt(sealed: Uint8Array): Data };
}

interface Queued {
  readonly length: number;
  get(index: number): number;
}

export interface YamuxMuxer {
  readonly status: string;
  readonly decoder: { readonly buffer: Queued };
  onData(data: Data): void;
  handleFrame(frame: { header: YamuxHeader; data: Uint8Array }): void;
  abort(error: unknown): void;
  _newStream(...args: unknown[]): YamuxStream;
}

interface YamuxHeader {
  readonly type: number;
  readonly flag: number;
  readonly streamID: number;
  readonly length: number;
}

export interface YamuxStream extends Link {
  readonly streamId: number;
  readonly state: number;
  readonly recvWindow: number;
  readonly recvWindowCapacity: number;
  sendWindowCapacity: number;
  sendWindowUpdate(): void;
}

/** The stream is open, and neither side owes the other an answer to that. */
export const ESTABLISHED = 3;
/** Of what a socket may hold with it: below the mark at which it asks its writer to wait. */
const SHORT_BYTES_MAX = 16 * 1024;
const NOISE_LENGTH_BYTES = 2;
/** Version, type and flags, all zero in a plain frame of data (4) | stream (4) | length (4). */
const YAMUX_HEADER_BYTES = 12;

const takes = (link: Link): boolean =>
  link.writeStatus === 'writable' && link.writeBufferLength === 0 && !link.writableNeedsDrain;
const gives = (link: Link): boolean => link.readStatus === 'readable' && link.readBufferLength === 0;

/** Lets a stream write short messages to the socket itself. */
export function enableFastSend(stream: YamuxStream, muxer: YamuxMuxer, link: NoiseLink): void {
  const { stream: tcp, handshake } = link;
  const { socket } = tcp;
  const send = stream.send.bind(stream);
  stream.send = (data) => {
    const { byteLength: length } = data;
    const fits = length < Math.min(stream.sendWindowCapacity, SHORT_BYTES_MAX - socket.writableLength);
    const isOpen = stream.state === ESTABLISHED && muxer.status === 'open';
    if (length === 0 || !fits || !isOpen || !takes(stream) || !takes(link) || !takes(tcp)) return send(data);
    const plain = Buffer.allocUnsafe(YAMUX_HEADER_BYTES + length);
    plain.writeUInt32BE(0);
    plain.writeUInt32BE(stream.streamId, 4);
    plain.writeUInt32BE(length, 8);
    plain.set(toContiguous(data), YAMUX_HEADER_BYTES);
    const sealed = toContiguous(handshake.encrypt(plain));
    const frame = Buffer.allocUnsafe(NOISE_LENGTH_BYTES + sealed.length);
    frame.set(sealed, frame.writeUInt16BE(sealed.length));
    stream.sendWindowCapacity -= length;
    writeDirect(socket, frame);
    return true;
  };
}

/** As listening for `message`, but what has not had to wait comes without an event. The stream has no other reader. */
export function onStreamData(stream: MessageStream, take: (data: Data) => void): void {
  const link = stream as Link;
  const queue = link.onData.bind(link);
  link.onData = (data) => (data.byteLength > 0 && gives(link) ? take(data) : queue(data));
  stream.addEventListener('message', ({ data }) => take(data));
}

/** Hands the frames of Noise that come whole from the socket to the muxer. */
export function enableFastReceive(muxer: YamuxMuxer, link: NoiseLink): void {
  const { stream: tcp, handshake, decoder } = link;
  interceptReads(tcp.socket, (bytes, length) => {
    let at = 0;
    while (
      at < length &&
      decoder.buffer.length === 0 &&
      muxer.status === 'open' &&
      gives(link) &&
      gives(tcp)
    ) {
      const from = at + NOISE_LENGTH_BYTES;
      const to = from + (((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0));
      if (to === from || to > length) break;
      try {
        demultiplex(muxer, toContiguous(handshake.decrypt(bytes.subarray(from, to))));
      } catch (error) {
        muxer.abort(error);
        link.abort(error as Error);
        return length;
      }
      at = to;
    }
    return at;
  });
}

function demultiplex(muxer: YamuxMuxer, plain: Uint8Array): void {
  const length = plain.length - YAMUX_HEADER_BYTES;
  const isAlone = length > 0 && muxer.decoder.buffer.length === 0;
  if (!isAlone || wordAt(plain, 0) !== 0 || wordAt(plain, 8) !== length) return muxer.onData(plain);
  const header = { type: 0, flag: 0, streamID: wordAt(plain, 4), length };
  muxer.handleFrame({ header, data: plain.subarray(YAMUX_HEADER_BYTES) });
}

function wordAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let i = at; i < at + 4; i++) word = word * 256 + (bytes[i] ?? 0);
  return word;
}
