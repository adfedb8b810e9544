import { Server } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Config } from '#node/config';
import { diagnosePorts } from '../../../cli/commands/doctor/endpoints.ts';

it('passes a refused peer port only if the generated unit would be granted it', async () => {
  // Whether a port is refused depends on who runs the tests, so every port is refused here.
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server) {
    this.emit('error', { code: 'EACCES' });
    return this;
  });
  onTestFinished(() => listen.mockRestore());
  const config = {
    dataDir: 'no-such-directory',
    listen: ['/ip4/127.0.0.1/tcp/1023', '/ip4/127.0.0.1/tcp/1024'],
    api: { host: '127.0.0.1', port: 80 },
  } as unknown as Config;
  expect(await diagnosePorts(config, false)).toMatchObject([
    { state: 'skipped', text: expect.stringContaining('1023 needs a privilege') },
    { text: expect.stringContaining('1024 cannot be listened on') },
    { state: 'skipped' },
  ]);
});
