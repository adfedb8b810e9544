import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { verifyMailServer } from '../../../dashboard/mail/smtp-client.ts';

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
