import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { needsLinux } from '../../linux-only.ts';
import {
  encodedNeedles,
  findNeedles,
  generateCanaries,
  windowOverlap,
} from '../../../scripts/devnet/canary/needles.ts';
import { scanDirectory, scanFile } from '../../../scripts/devnet/canary/scan-files.ts';
import { parseRegions, scanMemory } from '../../../scripts/devnet/canary/scan-memory.ts';

const directories: string[] = [];
function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'phr-canary-'));
  directories.push(directory);
  return directory;
}
afterEach(() => {
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

describe('canary patterns', () => {
  const { stem, word } = generateCanaries('kq');
  const text = `{"note":"${word('record')}"}`;

  it('finds a word in UTF-8, UTF-16 of either byte order, and hex of either case', () => {
    const hex = Buffer.from(text).toString('hex');
    const forms: [string, Buffer][] = [
      ['utf-8', Buffer.from(text)],
      ['utf-16le', Buffer.from(text, 'utf16le')],
      ['utf-16be', Buffer.from(text, 'utf16le').swap16()],
      ['hex', Buffer.from(hex)],
      ['hex upper', Buffer.from(hex.toUpperCase())],
    ];
    for (const [encoding, bytes] of forms) {
      expect(findNeedles(bytes, encodedNeedles(stem), 'x', 0).map((hit) => hit.encoding)).toContain(encoding);
    }
  });

  it('finds a word in base64 and base64url at any position in the text', () => {
    for (let before = 0; before < 12; before += 1) {
      for (const alphabet of ['base64', 'base64url'] as const) {
        const encoded = Buffer.from(`${'#'.repeat(before)}${word('keyword')}~~~`).toString(alphabet);
        expect(
          findNeedles(Buffer.from(encoded), encodedNeedles(stem), 'x', 0),
          `${alphabet} after ${before}`,
        ).toHaveLength(1);
      }
    }
  });

  it('does not find the words of another run', () => {
    const other = generateCanaries('kq');
    expect(findNeedles(Buffer.from(other.word('record')), encodedNeedles(stem), 'x', 0)).toEqual([]);
  });
});

describe('scanning files', () => {
  it('finds a word across a window boundary, and in a file name', async () => {
    const { stem } = generateCanaries('kq');
    const directory = scratch();
    const needles = encodedNeedles(stem);
    const window = 512 * 1024 + windowOverlap(needles);
    for (const shift of [1, 7, stem.length - 1]) {
      const bytes = Buffer.alloc(window + 4096, 0x2e);
      bytes.write(stem, window - shift, 'latin1');
      writeFileSync(join(directory, 'border'), bytes);
      const scan = scanFile(join(directory, 'border'), needles);
      expect(scan.hits.map((hit) => hit.offset)).toEqual([window - shift]);
      expect(scan.bytes).toBe(bytes.length);
    }
    writeFileSync(join(directory, `a-${stem}`), '');
    const names = (await scanDirectory(directory, needles)).hits.filter((hit) =>
      hit.place.startsWith('name of'),
    );
    expect(names).toHaveLength(1);
  });

  it('reports what it could not read', () => {
    expect(scanFile(join(scratch(), 'absent'), encodedNeedles('kqx')).skipped).toHaveLength(1);
  });
});

describe('scanning memory', () => {
  it('reads regions and their resident sizes from smaps', () => {
    const smaps = [
      '7f0000000000-7f0000002000 rw-p 00000000 00:00 0                          [heap]',
      'Rss:                   4 kB',
      'Swap:                  4 kB',
      '7f0000002000-7f0000003000 ---p 00000000 00:00 0 ',
      'Rss:                   0 kB',
    ].join('\n');
    expect(parseRegions(smaps)).toEqual([
      {
        from: 0x7f0000000000,
        to: 0x7f0000002000,
        readable: true,
        writable: true,
        path: '[heap]',
        present: 8192,
      },
      { from: 0x7f0000002000, to: 0x7f0000003000, readable: false, writable: false, path: '', present: 0 },
    ]);
  });

  it('finds a word in a process that holds it, and not in one that does not', async (context) => {
    needsLinux(context, 'it reads memory through /proc');
    const { stem } = generateCanaries('kq');
    const program = `process.stdin.once('data', (text) => { globalThis.kept = [String(text), Buffer.from(text)]; process.stdout.write('kept') }); setInterval(() => {}, 1e6)`;
    const [holder, other] = [0, 1].map(() =>
      spawn(process.execPath, ['-e', program], { stdio: ['pipe', 'pipe', 'ignore'] }),
    );
    try {
      holder!.stdin!.write(`${stem}memory`);
      other!.stdin!.write('nothing to see');
      await Promise.all([once(holder!.stdout!, 'data'), once(other!.stdout!, 'data')]);
      const found = scanMemory(holder!.pid!, encodedNeedles(stem));
      const clean = scanMemory(other!.pid!, encodedNeedles(stem));
      if (found.skipped.some((text) => text.startsWith(`memory of pid ${holder!.pid} (`))) return;
      expect(found.hits.length).toBeGreaterThan(0);
      expect(clean.hits).toEqual([]);
      expect(clean.bytes).toBeGreaterThan(1024 * 1024);
    } finally {
      holder!.kill('SIGKILL');
      other!.kill('SIGKILL');
    }
  });

  it('reports a process that it cannot or may not read', () => {
    expect(scanMemory(2 ** 22 + 1, encodedNeedles('kqx')).skipped[0]).toMatch(/memory of pid/);
  });
});
