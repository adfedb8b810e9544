/**
 * Preloaded into a devnet's processes (see `traffic.ts`). Records what this process sends over TCP, and what
 * its HTTP servers receive, which covers traffic from browsers. Each direction of a connection has its own
 * file, so a word that is split across packets stays contiguous. Bytes are written to the file before the
 * socket or the server gets them, so a killed process loses nothing.
 */
import { randomUUID } from 'node:crypto';
import { subscribe } from 'node:diagnostics_channel';
import { appendFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { Server as HttpServer } from 'node:http';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { COMPLETE_MARKER, type Direction } from './traffic.ts';

const settings = new URL(import.meta.url).searchParams;
const folder = settings.get('folder') ?? '';
const marker = join(folder, COMPLETE_MARKER);
let bytesLeft = Number(settings.get('bytesMax'));

// Write the marker only on the first load. A node that restarts itself loads this file again, and must not
// hide an earlier gap.
if (readdirSync(folder).length === 0) writeFileSync(marker, '');
for (const channel of ['net.client.socket', 'net.server.socket'])
  subscribe(channel, (message) => recordSocket((message as { socket: Socket }).socket));

function recordSocket(socket: Socket): void {
  const connection = randomUUID();
  const record = (direction: Direction, chunk: Buffer | string, encoding?: BufferEncoding): void =>
    append(`${connection}.${direction}`, typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk);

  // Every write to a stream goes through one of these two methods.
  const write = socket._write.bind(socket);
  const writev = socket._writev?.bind(socket);
  socket._write = (chunk: Buffer | string, encoding, done) => {
    record('sent', chunk, encoding);
    write(chunk, encoding, done);
  };
  if (writev)
    socket._writev = (chunks, done) => {
      for (const { chunk, encoding } of chunks) record('sent', chunk, encoding);
      writev(chunks, done);
    };
  if ('server' in socket && socket.server instanceof HttpServer)
    socket.prependListener('data', (chunk: Buffer) => record('received', chunk));
}

function append(file: string, bytes: Buffer): void {
  bytesLeft -= bytes.length;
  if (bytesLeft < 0) return markIncomplete();
  try {
    appendFileSync(join(folder, file), bytes);
  } catch {
    markIncomplete();
  }
}

/** Marks the recording as incomplete by deleting the marker, which works even when the disk is full. */
function markIncomplete(): void {
  rmSync(marker, { force: true });
}
