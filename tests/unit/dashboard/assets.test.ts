import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { afterEach, describe, expect, it } from 'vitest';
import { loadAssets } from '../../../dashboard/assets.ts';
import { builtPages, startTestDashboard } from './harness.ts';

describe('the assets', () => {
  const directories: string[] = [];

  afterEach(() => {
    for (const directory of directories.splice(0)) rmSync(directory, { recursive: true });
  });

  const distWith = (files: Record<string, string>): URL => {
    const directory = mkdtempSync(join(tmpdir(), 'phr-dist-'));
    directories.push(directory);
    mkdirSync(join(directory, 'assets'));
    const always = {
      'index.html': '<div></div>',
      'routes.json': '["/","/patient/records/:id"]',
      'service-worker.js': '',
    };
    const all = { ...always, ...files };
    for (const [name, text] of Object.entries(all)) writeFileSync(join(directory, name), text);
    return pathToFileURL(`${directory}/`);
  };

  it('every asset has a content hash in its name, and never evaluates strings as code', async () => {
    const { files } = loadAssets(await builtPages());
    const scripts = [...files].filter(([path]) => path.endsWith('.js'));
    expect(scripts.length).toBeGreaterThanOrEqual(5);
    for (const [path, { type, bytes, packed }] of scripts) {
      expect(path).toMatch(/^\/assets\/[\w.-]+\.[\w-]{7}\.js$/);
      expect(type).toBe('text/javascript; charset=utf-8');
      const [br, gzip] = [packed?.get('br'), packed?.get('gzip')];
      if (br !== undefined) expect(brotliDecompressSync(br).equals(bytes)).toBe(true);
      if (gzip !== undefined) expect(gunzipSync(gzip).equals(bytes)).toBe(true);
      // The HL7 parser's library has FHIRPath classes with a method called `eval`.
      const code = Buffer.from(bytes).toString();
      const methods = /(?<!globalThis|window|self)\.eval\(|\beval\([\w,]*\)\{/g;
      // Preact can set raw markup, but our code never uses that.
      expect(/fhirpath/i.test(code) ? code.replaceAll(methods, '') : code).not.toMatch(
        /insertAdjacentHTML|document\.write|\beval\(/,
      );
    }
  });

  it.each([
    ['a file without a content hash in its name', { 'assets/main.js': '' }],
    ['a file of an unknown type', { 'assets/main.0123abcd.wasm': '' }],
    ['an inline script', { 'index.html': '<script>run()</script>' }],
    ['an inline style', { 'index.html': '<p style="color: red"></p>' }],
    ['another host', { 'index.html': '<script src="https://evil.example/x.js"></script>' }],
    ['an invalid list of pages', { 'routes.json': '{}' }],
  ])('rejects %s', (_, files) => {
    expect(() => loadAssets(distWith(files))).toThrow(expect.objectContaining({ code: 'assets-invalid' }));
  });

  it('a clear error is reported if the assets were never built', () => {
    expect(() => loadAssets(pathToFileURL(join(tmpdir(), 'phr-nothing-here/')))).toThrow(
      expect.objectContaining({ code: 'assets-missing', message: expect.stringContaining('npm run build') }),
    );
  });

  it('without assets, the node logs the problem, responds to pages with 503 and advice, and still serves its API', async () => {
    const served = await startTestDashboard({
      options: { assets: pathToFileURL(join(tmpdir(), 'phr-nothing-here/')) },
    });
    try {
      const page = await served.ask({ path: '/patient' });
      expect([page.status, page.headers['cache-control']]).toEqual([503, 'no-store']);
      expect(page.bytes.toString()).toContain('npm run build');
      expect(page.headers['content-security-policy']).toContain("default-src 'none'");
      expect((await served.ask({ path: '/api/v1/status' })).status).toBe(200);
      expect(served.logger.lines).toContainEqual(
        expect.objectContaining({ level: 'error', event: 'dashboard-not-built' }),
      );
    } finally {
      await served.dashboard.stop();
    }
  });

  it('distinguishes page paths from other paths', () => {
    const { isPage } = loadAssets(distWith({ 'assets/main.012abcd.js': '' }));
    const paths = ['/', '/patient/records/b1', '/patient/records/', '/patient/records/a/b', '/nothing', '//'];
    expect(paths.filter(isPage)).toEqual(['/', '/patient/records/b1']);
  });

  it('include every file that the page requests, and the page has no inline code', async () => {
    const served = await startTestDashboard({ options: { assets: await builtPages() } });
    try {
      const page = await served.ask({ path: '/' });
      const html = page.bytes.toString();
      expect(html).not.toMatch(/<style|\sstyle=|\son[a-z]+=|javascript:|https?:|<script(?![^>]*\ssrc=)/i);
      const paths = [...html.matchAll(/(?:src|href)="(\/assets\/[^"]+)"/g)].map(([, path = '']) => path);
      expect(paths.length).toBeGreaterThanOrEqual(3);
      for (const path of paths) {
        const plain = await served.ask({ path });
        expect([plain.status, plain.headers['cache-control']]).toEqual([
          200,
          'public, max-age=31536000, immutable',
        ]);
        expect(plain.headers['content-encoding']).toBeUndefined();
        for (const [accepted, encoding, unpack] of [
          ['gzip, deflate, br, zstd', 'br', brotliDecompressSync],
          ['gzip, deflate', 'gzip', gunzipSync],
        ] as const) {
          const packed = await served.ask({ path, headers: { 'accept-encoding': accepted } });
          const isPacked = packed.headers['content-encoding'] === encoding;
          expect(isPacked).toBe(plain.bytes.length >= 512);
          expect((isPacked ? unpack(packed.bytes) : packed.bytes).equals(plain.bytes)).toBe(true);
          if (isPacked) expect(packed.headers.vary).toContain('Accept-Encoding');
        }
        expect((await served.ask({ path, headers: { 'accept-encoding': 'gzip;q=0' } })).bytes).toEqual(
          plain.bytes,
        );
      }
      expect([page.status, page.headers['cache-control']]).toEqual([200, 'no-store']);
      const head = await served.ask({ method: 'HEAD', path: '/' });
      expect([head.status, head.bytes.length]).toEqual([200, 0]);
      expect((await served.ask({ method: 'POST', path: '/' })).status).toBe(405);
      expect((await served.ask({ path: '/network' })).status).toBe(200);
      const nowhere = await served.ask({ path: '/nowhere' });
      expect([nowhere.status, nowhere.headers['cache-control']]).toEqual([404, 'no-store']);
      expect((await served.ask({ path: '/assets/main.0000000.js' })).status).toBe(404);
    } finally {
      await served.dashboard.stop();
    }
  });
});
