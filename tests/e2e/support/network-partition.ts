import { AsyncLocalStorage } from 'node:async_hooks';
import { Socket } from 'node:net';

/** The node on whose behalf this process works at the moment: all of them share it. */
const currentNode = new AsyncLocalStorage<string>();

/** Everything that `run` begins, now and later, belongs to this node. */
export const asNode = <T>(name: string, run: () => T): T => currentNode.run(name, run);

interface TrackedSocket {
  readonly socket: Socket;
  readonly from: string;
  readonly port: number;
}

type Connect = (this: Socket, ...args: unknown[]) => Socket;

/** Cuts nodes of one process off from each other: what one dials, and what it has dialled since this was made. */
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
   * From now on nobody reaches this node, nor it them. People still do.
   * @param ports of each node, for the others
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

  /** False when there is no way: the socket ends as one does whose host can not be reached. */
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

/** `net.connect` gives what it normalised, everybody else the arguments themselves. */
function portOf(args: readonly unknown[]): number {
  const [first] = args.flat();
  const port: unknown = typeof first === 'object' && first !== null && 'port' in first ? first.port : first;
  return Number(port);
}
