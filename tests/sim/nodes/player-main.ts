/** The process that runs on the simulated platform. It plays the schedules that `Player` sends, one JSON line each. */
import fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { play } from './play.ts';
import type { Reply, Request } from './player.ts';

const REQUEST_BYTES_MAX = 1 << 20;
/** Node makes the standard streams non-blocking, so the conversation has a descriptor of its own. */
const CHANNEL = 3;

/** Loads what the SDK and the commands load on demand, so that a process's first schedule is like any other. */
async function preload(): Promise<void> {
  const root = fileURLToPath(new URL('../../..', import.meta.url));
  for (const file of fs.globSync('client/sdk/**/*.ts', { cwd: root }).toSorted()) {
    const source = fs.readFileSync(join(root, file), 'utf8');
    for (const [, path] of source.matchAll(/(?<!typeof )import\(\s*'(\.[^']+\.ts)'/g))
      await import(pathToFileURL(join(root, file, '..', path!)).href);
  }
}

/** Blocks, because this process has no real timers or sockets. */
function readRequest(): Request | undefined {
  const buffer = Buffer.alloc(REQUEST_BYTES_MAX);
  for (let length = 0, count; (count = fs.readSync(CHANNEL, buffer, length, buffer.length - length, null));)
    if (buffer[(length += count) - 1] === 0x0a)
      return JSON.parse(buffer.toString('utf8', 0, length)) as Request;
  return undefined;
}

const send = (reply: Reply): void => fs.writeFileSync(CHANNEL, `${JSON.stringify(reply)}\n`);

await preload();
for (let request; (request = readRequest());) {
  // The libraries create many errors in normal work, and capturing their stacks is costly.
  Error.stackTraceLimit = request.isTraced ? 20 : 0;
  send(await play(request.schedule, request.isTraced ? send : undefined));
}
process.exit();
