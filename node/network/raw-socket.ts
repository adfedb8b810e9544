import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';

/**
 * Reads and writes past the queues of Node's sockets. This uses parts that Node does not document: where one is missing the socket
 * works as any other, and tests/network/raw-socket.test.ts fails.
 */
type Bare = Socket &
  Record<symbol, unknown> & {
    readonly _handle?: { readonly fd?: number; useUserBuffer?(buffer: Uint8Array): void } | null;
  };

const uncork = (socket: Socket): void => socket.uncork();

/** What is written in this turn of the event loop leaves as one. */
export function corkUntilNextTick(socket: Socket): void {
  if (socket.writableCorked > 0) return;
  socket.cork();
  process.nextTick(uncork, socket);
}

/** Past the socket's own queue while that is empty, where the system has a descriptor for it: Windows has none. */
export function writeDirect(socket: Socket, frame: Buffer): void {
  const fd = (socket as Bare)._handle?.fd ?? -1;
  let done = 0;
  try {
    if (fd >= 0 && socket.writableLength === 0 && socket.writable) done = writeSync(fd, frame);
  } catch {
    // The system has no room, or the link is broken: the socket finds the same, and deals with it.
  }
  if (done === frame.length) return;
  corkUntilNextTick(socket);
  socket.write(frame.subarray(done));
}

/** As much as Node reads at a time. One for all sockets: what was read is dealt with before the next read. */
const received = new Uint8Array(64 * 1024);

/**
 * Shows `take` the first `length` of `bytes` as they come, while nothing waits in the socket. It says how many it has dealt with and
 * keeps no view of them; the rest goes to the socket's listeners. This is Node's option `onread`, which sockets of a server can not
 * be given: without it, every read allocates 64 KiB.
 */
export function interceptReads(socket: Socket, take: (bytes: Uint8Array, length: number) => number): void {
  const bare = socket as Bare;
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    Object.getOwnPropertySymbols(socket).find(({ description }) => description === name),
  );
  // On Windows a read is under way while the process goes on, so sockets can share no buffer.
  if (!buffer || !callback || !bare._handle?.useUserBuffer || process.platform === 'win32') return;
  bare[buffer] = received;
  bare[callback] = (length: number): boolean => {
    const isNext = socket.readableLength === 0 && socket.readableFlowing === true;
    const taken = isNext ? take(received, length) : 0;
    return taken === length || socket.push(received.slice(taken, length));
  };
  bare._handle.useUserBuffer(received);
}
