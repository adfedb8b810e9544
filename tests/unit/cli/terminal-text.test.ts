import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { EXIT, type CliIo, type Command } from '../../../cli/command.ts';
import { allCommands, buildProgram, commandPath, runCommandLine } from '../../../cli/command-line.ts';
import { phrCommandLine } from '../../../cli/program.ts';
import { createProcessIo } from '../../../cli/terminal/process-io.ts';
import { formatProgressLine, ProgressDisplay } from '../../../cli/terminal/progress.ts';
import { printFinding, wrapLine } from '../../../cli/terminal/text.ts';
import { phr } from './run-phr.ts';

const program = buildProgram(phrCommandLine(() => Promise.reject(new Error('no node in this test'))));
const wordsOf = (text: string): string[] => text.split(/\s+/).filter((word) => word !== '');

describe('text on a terminal', () => {
  it('fits the help of every command into 80 columns', async () => {
    // The devnet's help comes from another process.
    for (const command of allCommands(program).filter((one) => one.name() !== 'devnet')) {
      const path = commandPath(command);
      const { code, out } = await phr([...path.split(' ').slice(1), '--help']);
      expect([code, out.slice(0, 7 + path.length)]).toEqual([0, `Usage: ${path}`]);
      for (const line of out.split('\n')) expect(line.length, line).toBeLessThanOrEqual(80);
    }
  });

  it('wraps at word boundaries, and keeps each finding on one line when the output is piped', () => {
    expect(wrapLine('  The node cannot be reached.', 20)).toBe('  The node cannot be\n  reached.');
    const printed = (outColumns?: number): string => {
      let out = '';
      const io = { out: (text: string) => void (out += text), outColumns } as CliIo;
      printFinding(io, { state: 'failed', part: 'api', text: 'the node does not answer' });
      return out;
    };
    expect(printed(36)).toBe('failed   api      the node does not\n                  answer\n');
    expect(printed()).toBe('failed   api      the node does not answer\n');
  });
});

describe('the progress line', () => {
  it("never fills the terminal's width, which would prevent redrawing", () => {
    for (const columns of [0, 1, 20, 80]) {
      let drawn = '';
      const io = { err: (text: string) => void (drawn += text), columns } as CliIo;
      const display = new ProgressDisplay(io, false);
      display.show(() =>
        formatProgressLine(99e9, 100e9, `${'9'.repeat(40)} records, 123456 known, 123456 left out`),
      );
      expect(drawn.replace('\r\u001B[2K', '').length).toBe((columns || 80) - 1);
      display.end();
      expect(drawn.endsWith('\r\u001B[2K')).toBe(true);
    }
  });
});

describe('a command that ends early', () => {
  it('keeps its own exit code when the reader closes the pipe', () => {
    using on = vi.spyOn(process.stdout, 'on').mockReturnThis();
    using exit = vi.spyOn(process, 'exit').mockReturnThis();
    createProcessIo(new AbortController());
    Reflect.apply(on.mock.calls[0][1], undefined, [{ code: 'EPIPE' }]);
    expect(exit.mock.calls).toEqual([[]]);
  });

  const run = async (work: (signal: AbortSignal) => Promise<never>, columns?: number) => {
    const control = new AbortController();
    let err = '';
    const io = {
      out: () => undefined,
      err: (text: string) => void (err += text),
      cwd: '/',
      signal: control.signal,
      columns,
    };
    const command: Command = {
      name: 'work',
      summary: '',
      run: () => {
        control.abort();
        return work(control.signal);
      },
    };
    const line = {
      name: 'x',
      description: '',
      commands: [command],
      describeError: () => ({ code: 'failed', message: 'a failure '.repeat(12), exitCode: EXIT.error }),
    };
    return { code: await runCommandLine(line, ['work'], io), err };
  };

  it('reports that it was stopped and exits with 130, without hiding another failure', async () => {
    const stopped = await run((signal) => Promise.reject(signal.reason as Error));
    expect(stopped).toEqual({ code: EXIT.interrupted, err: 'x work: interrupted\n' });
    const failed = await run(() => Promise.reject(new Error('disk failed')));
    expect(failed.code).toBe(EXIT.error);
    expect(failed.err).toBe(`x work: ${'a failure '.repeat(12)}\n`);
  });

  it('wraps its message only on a terminal', async () => {
    const { err } = await run(() => Promise.reject(new Error('disk failed')), 80);
    for (const line of err.split('\n')) expect(line.length).toBeLessThanOrEqual(80);
    expect(wordsOf(err)).toHaveLength(26);
  });

  it('names the missing argument', async () => {
    expect(await phr(['import'])).toMatchObject({
      code: EXIT.usage,
      err: expect.stringContaining("phr import: missing required argument 'files'\n") as string,
    });
  });
});

it('prints no control characters from a file', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'phr-controls-'));
  const content =
    'time,pulse,\u001B]0;owned\u0007\u001B[2Jnote\n2026-02-03T07:00:00Z,62,1\n2026-02-04T07:00:00Z,64,\n';
  writeFileSync(join(folder, 'a.csv'), content);
  const { out, err, code } = await phr(['import', '--dry-run', 'a.csv'], { cwd: folder });
  rmSync(folder, { recursive: true });
  expect(code).toBe(EXIT.ok);
  expect(out).toContain(']0;owned[2Jnote');
  expect(`${out}${err}`).toMatch(/^[\n\u0020-\u007E]+$/);
});
