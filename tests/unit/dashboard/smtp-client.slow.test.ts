import dns, { type LookupOptions } from 'node:dns';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { sendMail, verifyMailServer } from '../../../dashboard/mail/smtp-client.ts';
import { tlsFiles } from '../tls-files.ts';
import { SmtpServer } from './smtp-server.ts';

const FIXTURES = tlsFiles();

it('waits for a mail server that delays its greeting', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => {
    vi.useRealTimers();
    server.close();
  });
  server.on('connection', (socket: Socket) => {
    socket.on('error', () => undefined).on('data', () => socket.write('250 OK\r\n'));
    vi.advanceTimersByTime(30_000);
    socket.write('220 Ready\r\n');
  });
  await expect(
    verifyMailServer({ host: '127.0.0.1', port, security: 'none', from: 'phr@north.example' }),
  ).resolves.toBeUndefined();
});

describe.each(['starttls', 'tls'] as const)('a relay with %s that only /etc/hosts knows', (security) => {
  const MAIL = { to: 'bob@north.example', subject: 'Hello', text: 'Hello', language: 'en' };
  const [cert, key] = ['pem', 'key'].map((ending) => readFileSync(join(FIXTURES, `sound.${ending}`), 'utf8'));

  async function send(host: string, { isTrusted = true, hasTls = true } = {}) {
    const relay = new SmtpServer();
    if (hasTls) relay.tls = { cert: cert!, key: key!, security };
    const port = await relay.start();
    const authorities = getCACertificates('default');
    if (isTrusted) setDefaultCACertificates([cert!]);
    // The system's lookup reads that file. No question may reach a name server.
    const { lookup } = dns;
    const spies = [
      vi
        .spyOn(dns, 'lookup')
        .mockImplementation(((_: string, options: LookupOptions, done: () => void) =>
          lookup('127.0.0.1', options, done)) as never),
      ...(['resolve4', 'resolve6'] as const).map((name) =>
        vi.spyOn(dns.Resolver.prototype, name).mockImplementation(() => expect.unreachable()),
      ),
    ];
    onTestFinished(async () => {
      for (const spy of spies) spy.mockRestore();
      setDefaultCACertificates(authorities);
      await relay.stop();
    });
    const options = { host, port, security, from: 'phr@north.example' };
    const error = await sendMail(options, MAIL, new AbortController().signal).catch(({ summary }) => summary);
    return { error, mails: relay.inbox.length };
  }

  it('gets the mail if its certificate has its name', async () => {
    expect(await send('phr.hospital.example')).toEqual({ error: undefined, mails: 1 });
  });

  it.each([
    ['is for another name', 'relay.hospital.example', {}],
    ['is not trusted', 'phr.hospital.example', { isTrusted: false }],
  ])('gets nothing if its certificate %s', async (_, host, setup) => {
    expect(await send(host, setup)).toEqual({ error: 'ESOCKET certificate', mails: 0 });
  });

  it('gets nothing if it speaks no TLS', async () => {
    expect(await send('phr.hospital.example', { hasTls: false })).toEqual({
      error: expect.any(String),
      mails: 0,
    });
  });
});
