import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decode, encode, toHex, type Backend } from '#crypto';
import { auditCsv, auditRange, verifyAudit } from '#client/sdk';
import { auditNdjson } from '../../../client/sdk/records/audit/audit-table.ts';
import type { VerifiedAudit } from '../../../client/sdk/records/audit/audit-file.ts';
import { countAudit } from '../../../cli/commands/audit/render.ts';
import { NOVEMBER, openClinic, selectAllRecords, wearableReadings } from '../sdk/support/clinic.ts';
import { growAudit } from '../sdk/scale/long-lists.ts';
import { fhirPackageErrors, medplumErrors } from '../clinical/fhir-validators.ts';
import { phr } from './run-phr.ts';

type Resource = Record<string, unknown> & { resourceType: string };

describe('phr audit', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-audit-'));
  const run = (...words: string[]) => phr(['audit', ...words, '--genesis', 'genesis.cbor'], { cwd });
  let audit: VerifiedAudit;
  let access: string;
  let long: Uint8Array;
  let judge: { backend: Backend; genesis: Uint8Array };

  beforeAll(async () => {
    const { network, maria, alice, bob } = await openClinic();
    await maria.records.upload({ patient: maria.keys.id, records: wearableReadings(1) });
    const { grant } = await alice.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      purpose: 'TREAT',
      expiresAtMs: network.timeMs + 86_400_000,
    });
    const { hits } = await maria.records.search({ ...selectAllRecords(maria.keys.id), keywords: '*' });
    const shared = await bob.sharing.openShared({ grant, hits });
    access = toHex(shared.accesses[0]!);
    await alice.submit('access.report', { patient: maria.keys.id, records: [], action: 'search' });
    const file = await maria.audit.export(maria.keys.id);
    audit = verifyAudit(network.backend, network.genesisBytes, file);
    writeFileSync(join(cwd, 'genesis.cbor'), network.genesisBytes);
    writeFileSync(join(cwd, 'receipt.json'), shared.receipts[0]!);
    writeFileSync(join(cwd, 'audit.cbor'), file);
    writeFileSync(join(cwd, 'cut.json'), shared.receipts[0]!.subarray(1));
    growAudit(network, maria.keys.id, 2_000);
    long = await maria.audit.export(maria.keys.id);
    writeFileSync(join(cwd, 'long.cbor'), long);
    judge = { backend: network.backend, genesis: network.genesisBytes };
  });
  afterAll(() => rmSync(cwd, { recursive: true, force: true }));

  it('reports what a receipt and an audit file prove', async () => {
    const { code, out } = await run('verify', 'receipt.json', 'audit.cbor', '--json');
    expect(code).toBe(0);
    const [receipt, list] = out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(receipt).toMatchObject({ ok: true, format: 'phr-mesh-receipt', access });
    expect(list).toMatchObject({ ok: true, format: 'phr-mesh-audit', lines: audit.lines.length });
    expect((await run('verify', 'receipt.json')).out).toContain(access);
  });

  it.each(['cut.json', 'absent', '.'])('exits with 1 for %s, and still reports valid files', async (name) => {
    const { code, out, err } = await run('verify', name, 'receipt.json');
    expect(code).toBe(1);
    expect(err).toContain(`${name}: verification failed`);
    expect(out).toMatch(/receipt.json: verified/);
  });

  it('writes every line of an audit, as NDJSON and as CSV', async () => {
    const [head, ...rows] = (await run('export', 'audit.cbor')).out.trim().split('\n').map(parsed);
    expect(head).toMatchObject({
      from: 0,
      to: audit.height,
      lines: audit.lines.length,
      total: audit.lines.length,
    });
    expect(rows.map(({ transaction }) => transaction)).toEqual(
      audit.lines.map(({ transaction }) => toHex(transaction)),
    );
    expect(rows.map(({ position }) => position)).toEqual(audit.lines.map((_, position) => position));
    const csv = (await run('export', 'audit.cbor', '--format', 'csv', '--out', 'audit.csv')).out;
    expect(csv).toMatch(/none omitted/);
    const table = readFileSync(join(cwd, 'audit.csv'), 'utf8').trimEnd().split('\r\n');
    expect(table).toHaveLength(audit.lines.length + 1);
    expect(table.every((row) => row.split(',').length === 12)).toBe(true);
    // An existing file is not overwritten.
    expect((await run('export', 'audit.cbor', '--format', 'csv', '--out', 'audit.csv')).code).toBe(1);
  });

  it('exports a range of blocks, and refuses one that the file does not cover', async () => {
    const heights = audit.lines.map(({ height }) => height);
    const [from, to] = [heights[1]!, heights[2]!];
    const { out } = await run('export', 'audit.cbor', '--from', String(from), '--to', String(to));
    const [head, ...rows] = out.trim().split('\n').map(parsed);
    expect(head).toMatchObject({ from, to, total: heights.length });
    expect(rows.map(({ height }) => height)).toEqual(heights.filter((one) => one >= from && one <= to));
    expect((await run('export', 'audit.cbor', '--to', String(audit.height + 1))).code).toBe(1);
    expect((await run('export', 'audit.cbor', '--from', '9', '--to', '8')).code).toBe(1);
  });

  it('writes an IHE BALP AuditEvent for every line and a Consent for every grant, which external validators accept', async () => {
    expect((await run('export', 'audit.cbor', '--format', 'fhir', '--out', 'audit.fhir.json')).code).toBe(0);
    const bundle = parsed(readFileSync(join(cwd, 'audit.fhir.json'), 'utf8')) as {
      entry: { resource: Resource }[];
    };
    const resources = bundle.entry.map(({ resource }) => resource);
    const events = resources.filter(({ resourceType }) => resourceType === 'AuditEvent');
    expect(events).toHaveLength(audit.lines.length);
    const consents = resources.filter(({ resourceType }) => resourceType === 'Consent');
    expect(consents.map(({ identifier }) => identifier)).toEqual(
      audit.grants.map(({ id }) => [{ system: 'urn:phr-mesh:grant', value: toHex(id) }]),
    );
    expect(audit.grants).toHaveLength(1);
    expect(consents[0]).toMatchObject({
      status: 'active',
      performer: [{ identifier: { value: toHex(audit.grants[0]!.issuer) } }],
    });
    for (const event of events) {
      expect(JSON.stringify(event['meta'])).toMatch(
        /https:\/\/profiles.ihe.net\/ITI\/BALP\/.*IHE.BasicAudit.Patient/,
      );
    }
    const words = JSON.stringify(events);
    expect(words.match(/"recordedBy","valueString":"client"/g)).toHaveLength(
      audit.lines.filter(({ kind }) => kind === 'access.report' || kind === 'access.search').length,
    );
    for (const one of resources)
      expect([one.resourceType, ...fhirPackageErrors(one), ...medplumErrors(one)]).toHaveLength(1);
  });

  it.each(['ndjson', 'csv', 'fhir'])(
    'compares a %s with the audit, and detects a changed bit or a missing or added line',
    async (format) => {
      const file = `whole.${format}`;
      await run('export', 'audit.cbor', '--format', format, '--out', file);
      const compare = async (name: string, ...more: string[]) =>
        (await run('compare', 'audit.cbor', name, '--format', format, ...more)).code;
      expect(await compare(file)).toBe(0);
      expect(await compare(file, '--to', String(audit.lines[1]!.height))).toBe(1);
      const bytes = readFileSync(join(cwd, file));
      const changes = Array.from({ length: 24 }, (_, i) => {
        const at = Math.floor(((i + 0.5) / 24) * bytes.length);
        const changed = Buffer.from(bytes);
        changed[at]! ^= 1 << (i % 8);
        return changed;
      });
      const lines = bytes.toString().split('\n');
      const without = (at: number): Buffer => Buffer.from(lines.toSpliced(at, 1).join('\n'));
      const twice = Buffer.from(lines.toSpliced(2, 0, lines[2]!).join('\n'));
      const wrong = [
        ...changes,
        without(1),
        without(lines.length - 2),
        twice,
        Buffer.concat([bytes, Buffer.from('\n')]),
        Buffer.alloc(0),
      ];
      for (const [i, changed] of wrong.entries()) {
        writeFileSync(join(cwd, `changed-${i}.${format}`), changed);
        expect(await compare(`changed-${i}.${format}`), `change ${i}`).toBe(1);
      }
    },
  );

  it.each(['ndjson', 'csv', 'fhir'])('accepts a %s that was saved from standard output', async (format) => {
    writeFileSync(join(cwd, 'printed'), (await run('export', 'audit.cbor', '--format', format)).out);
    expect((await run('compare', 'audit.cbor', 'printed', '--format', format)).code).toBe(0);
  });

  it('downloads a long audit one proof at a time, shows progress, and writes one canonically encoded file', async () => {
    expect(Buffer.from(encode(decode(long, long.length))).equals(long)).toBe(true);
    const lengths: number[] = [];
    const read = (at: number, length: number): Uint8Array => (
      lengths.push(length),
      long.subarray(at, at + length)
    );
    const shown: string[] = [];
    const file = { ...judge, source: { size: long.length, read } };
    expect(await countAudit(file, {}, { show: (line) => shown.push(line()) })).toMatchObject({
      total: 2_000,
    });
    expect(Math.max(...lengths)).toBeLessThan(long.length / 3);
    expect(shown[0]).toMatch(/ 2\d %.* 448 lines verified$/);
    const range = auditRange(verifyAudit(judge.backend, judge.genesis, long));
    expect((await run('export', 'long.cbor')).out).toBe(auditNdjson(range));
    expect((await run('export', 'long.cbor', '--format', 'csv')).out).toBe(
      auditCsv(range).replaceAll('\r', ''),
    );
  });

  it('exports nothing from an audit file that is truncated or has trailing bytes', async () => {
    for (const bytes of [
      long.subarray(0, -1),
      long.subarray(0, long.length / 2),
      Buffer.concat([long, Buffer.of(0)]),
      Buffer.of(),
    ]) {
      writeFileSync(join(cwd, 'wrong.cbor'), bytes);
      expect(await run('export', 'wrong.cbor')).toMatchObject({ code: 1, out: '' });
    }
  });

  it('never leaves a partial table when an export is interrupted', async () => {
    const words = ['audit', 'export', 'long.cbor', '--genesis', 'genesis.cbor', '--out', 'long.ndjson'];
    for (const turns of [1, 4, 7]) {
      const stop = new AbortController();
      const running = phr(words, { cwd, signal: stop.signal });
      for (let i = 0; i < turns; i += 1) await setImmediate();
      stop.abort();
      expect((await running).code).toBe(130);
      expect(readdirSync(cwd).filter((name) => name.startsWith('long.'))).toEqual(['long.cbor']);
    }
    expect((await phr(words, { cwd })).code).toBe(0);
    expect((await run('compare', 'long.cbor', 'long.ndjson')).code).toBe(0);
  });

  it('exits with 2 for an unknown subcommand or format, or a wrong number of files', async () => {
    for (const words of [
      ['verify'],
      ['burn', 'audit.cbor'],
      ['compare', 'audit.cbor'],
      ['export', 'audit.cbor', 'receipt.json'],
    ])
      expect((await run(...words)).code).toBe(2);
    expect((await run('export', 'audit.cbor', '--format', 'xml')).code).toBe(2);
    expect((await phr(['audit', 'verify', 'receipt.json'], { cwd })).code).toBe(2);
  });
});

const parsed = (line: string): Record<string, unknown> => JSON.parse(line) as Record<string, unknown>;
