import { once } from 'node:events';
import { createServer } from 'node:net';
import { multiaddr } from '@multiformats/multiaddr';
import { expect, it, onTestFinished } from 'vitest';
import { provenAddresses } from '../../node/network/reconnector.ts';
import { untilTrue } from '../until.ts';
import { Mesh } from './mesh.ts';

/** Counts the connections to a port, and hangs up. */
async function bystander(port: number) {
  const seen = { address: '', greetings: 0 };
  const server = createServer((socket) => {
    seen.greetings += 1;
    socket.destroy();
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  seen.address = `/ip4/127.0.0.1/tcp/${(server.address() as { port: number }).port}`;
  return seen;
}

it('dials a member that is down only at its registered address, whatever it has advertised', async () => {
  const mesh = await Mesh.start(2);
  onTestFinished(() => mesh.stop());
  const [north, east] = [mesh.node(0), mesh.node(1)];
  const protocol = '/phr/test/1.0.0';
  north.network.handle(protocol, (_from, bytes) => Promise.resolve(bytes), {
    requestBytesMax: 8,
    concurrentMax: 1,
  });
  const ask = () => east.network.request(north.id, protocol, new Uint8Array(1), { bytesMax: 8 });
  await ask();
  const port = Number(north.network.addresses()[0]!.split('/')[4]);
  const registered = await bystander(0);
  mesh.members = mesh.members.with(0, { ...mesh.members[0]!, addresses: [registered.address] });
  await north.network.stop();
  const advertised = await bystander(port);
  await untilTrue(() => registered.greetings >= 3);
  await expect(ask()).rejects.toMatchObject({ code: 'not-connected' });
  expect(advertised.greetings).toBe(0);
});

it.each([
  ['from behind a NAT', '/ip4/203.0.113.9/tcp/51000', []],
  [
    'from one of its interfaces',
    '/ip4/10.8.0.2/tcp/51000/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA',
    ['/ip4/10.8.0.2/tcp/7400'],
  ],
  ['through a tunnel on this machine', '/ip4/127.0.0.1/tcp/51000', []],
])('keeps as a fallback only the address of a member that connects %s', (_, remote, kept) => {
  const advertised = ['127.0.0.1', '192.168.1.5', '10.8.0.2', '10.8.0.20'].map((host) =>
    multiaddr(`/ip4/${host}/tcp/7400`),
  );
  expect(provenAddresses(advertised, multiaddr(remote)).map(String)).toEqual(kept);
});
