import { AsyncLocalStorage } from 'node:async_hooks';
import { Socket } from 'node:net';

/** The node for which the current asynchronous context runs, since all nodes share this process. */
const currentNode = new AsyncLocalStorage<string>();

/** Attributes everything that `run` starts, now or later, to this node. */
export const asNode = <T>(name: string, run: () => T): T => currentNode.run(name, run);

interface TrackedSocket {
  readonly socket: Socket;
  readonly from: string;
  readonly port: number;
}

type Connect = (this: Socket, ...args: unknown[]) => Socket;

/**
 * Partitions nodes that run in one process. It blocks new connections, and cuts those opened since it was
 * created.
 */
export class NetworkPartition {
  #nameOf: ReadonlyMap<number, string> = new Map();
  readonly #lines = new Set<TrackedSocket>();
  readonly #connect = Socket.prototype.connect;
  #alone: string | undefined;

  constructor() {
    const dial = (socket: Socket, args: readonly unknown[]): boolean => this.#dial(socket, args);
    const connect = this.#connect as Connect;
    Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
      return dial(this, args) ? connect.apply(this, args) : this;
    } as typeof Socket.prototype.connect;
  }

  /**
   * Cuts this node off from the other nodes in both directions. Clients can still reach it.
   *
   * @param ports each node's peer port
   */
  isolate(name: string, ports: ReadonlyMap<number, string>): void {
    [this.#alone, this.#nameOf] = [name, ports];
    for (const { socket, from, port } of this.#lines) if (this.#isCut(from, port)) socket.destroy();
  }

  heal(): void {
    this.#alone = undefined;
  }

  end(): void {
    Socket.prototype.connect = this.#connect;
  }

  /** Returns false if the connection is blocked. The socket then fails as if the host were unreachable. */
  #dial(socket: Socket, args: readonly unknown[]): boolean {
    const from = currentNode.getStore();
    const port = portOf(args);
    if (from === undefined) return true;
    if (this.#isCut(from, port)) {
      socket.destroy(Object.assign(new Error('cut off'), { code: 'EHOSTUNREACH' }));
      return false;
    }
    const line = { socket, from, port };
    this.#lines.add(line);
    socket.once('close', () => this.#lines.delete(line));
    return true;
  }

  #isCut(from: string, port: number): boolean {
    const to = this.#nameOf.get(port);
    const isBetween = to !== undefined && from !== to;
    return this.#alone !== undefined && isBetween && (from === this.#alone || to === this.#alone);
  }
}

/** `net.connect` passes its normalised arguments as an array; other callers pass them directly. */
function portOf(args: readonly unknown[]): number {
  const [first] = args.flat();
  const port: unknown = typeof first === 'object' && first !== null && 'port' in first ? first.port : first;
  return Number(port);
}
