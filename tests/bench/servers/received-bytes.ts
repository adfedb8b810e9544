/** Counts what a process receives on the connections that it opens. A child that preloads this file reports it on request. */
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

const sockets: Socket[] = [];
subscribe('net.client.socket', (message) => sockets.push((message as { socket: Socket }).socket));

export const receivedBytes = (): number => sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0);

process.on('message', () => process.send?.(receivedBytes()));
process.channel?.unref();
