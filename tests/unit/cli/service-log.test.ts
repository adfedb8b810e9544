import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LineWriter } from '../../../cli/terminal/service-log.ts';
import { FAILING_OUTPUTS } from '../../support/failing-outputs.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const numbered = (count: number, width = 0): string[] =>
  Array.from({ length: count }, (_, i) => `${String(i).padStart(width)}\n`);

function logFile() {
  const file = join(scratchDirectory(), 'log');
  const fd = openSync(file, 'a');
  onTestFinished(() => closeSync(fd));
  return { writer: new LineWriter(fd), read: () => readFileSync(file, 'utf8') };
}

it('writes every line in order', async () => {
  const { writer, read } = logFile();
  for (const line of numbered(1000)) writer.write(line);
  await writer.idle;
  expect([read(), writer.dropped]).toEqual([numbered(1000).join(''), undefined]);
});

it('keeps no more than 4 MiB for an output that is behind, and counts the rest', async () => {
  const { writer, read } = logFile();
  for (const line of numbered(5000, 1023)) writer.write(line);
  await writer.idle;
  // One line was already on its way.
  expect(writer.dropped?.lines).toBe(5000 - 4097);
  expect(read()).toContain(`"event":"log-lines-dropped","lines":${5000 - 4097}}\n`);
  expect(read().split('\n')).toHaveLength(4097 + 2);
});

it('writes the waiting lines at once when the process crashes', async () => {
  const { writer, read } = logFile();
  writer.write('first\n');
  writer.write('last words\n');
  writer.flushOnce();
  expect(read()).toContain('last words\n');
  await writer.idle;
});

describe.skipIf(process.platform !== 'linux')('with a pipe', () => {
  it('loses nothing to a reader that pauses briefly', async () => {
    const { fd, repair } = FAILING_OUTPUTS['a full pipe']();
    const writer = new LineWriter(fd);
    for (const line of numbered(3)) writer.write(line);
    const read = repair();
    await writer.idle;
    expect([read().trimStart(), writer.dropped]).toEqual(['0\n1\n2\n', undefined]);
  });

  it('reports a gap even if there is nothing more to log', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const { fd, repair } = FAILING_OUTPUTS['a reader that has left']();
    const writer = new LineWriter(fd);
    writer.write('lost\n');
    await writer.idle;
    const read = repair();
    vi.runOnlyPendingTimers();
    await writer.idle;
    expect([read(), vi.getTimerCount()]).toEqual([expect.stringContaining('"lines":1}'), 0]);
  });

  it('reports each gap once, and goes on counting', async () => {
    const { fd, repair } = FAILING_OUTPUTS['a reader that has left']();
    const writer = new LineWriter(fd);
    for (const line of numbered(3)) writer.write(line);
    await writer.idle;
    const read = repair();
    for (const line of numbered(2)) writer.write(line);
    await writer.idle;
    expect(read()).toMatch(/^{"time":"[^"]+","event":"log-lines-dropped","lines":3}\n0\n1\n$/);
    expect(writer.dropped?.lines).toBe(3);
  });
});
