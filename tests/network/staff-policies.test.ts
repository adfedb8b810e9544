import { afterEach, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { Network } from '../../node/network/network.ts';
import { StaffPolicies } from '../../node/network/staff-policies.ts';
import { systemClock } from '../../node/runtime/clock.ts';
import { untilTrue } from '../until.ts';
import { Mesh } from './mesh.ts';

const SERVERS = Array.from({ length: 60 }, (_, i) => toHex(new Uint8Array(32).fill(i)));

let mesh: Mesh;
afterEach(() => mesh.stop());

it('members learn each other’s policy on connecting, and keep it over a restart while the other is away', async () => {
  const disks = [new Map<string, Uint8Array>(), new Map<string, Uint8Array>()];
  const policies: StaffPolicies[] = [];
  const attach = (network: Network, index: number, self: Uint8Array, secondFactor: boolean): void => {
    policies[index] = new StaffPolicies({
      self,
      own: { secondFactor },
      hl7Servers: () => (secondFactor ? SERVERS : []),
      members: () => mesh.nodes.map(({ id }, i) => ({ id, name: ['north', 'east', 'south'][i]! })),
      network,
      rows: {
        get: (_, key) => disks[index]!.get(toHex(key)),
        put: (_, key, value) => void disks[index]!.set(toHex(key), value),
      },
      clock: systemClock,
    });
  };
  mesh = await Mesh.start(
    3,
    undefined,
    (network, index, { id }) => void (index < 2 && attach(network, index, id, index === 0)),
  );
  const [north, east] = mesh.nodes.map(({ id }) => id) as [Uint8Array, Uint8Array];
  await untilTrue(
    () => policies[1]!.of(north)?.secondFactor === true && policies[0]!.of(east)?.secondFactor === false,
  );
  expect(await policies[0]!.exchange()).toEqual([
    { name: 'east', answer: 'applies' },
    { name: 'south', answer: 'silent' },
  ]);

  for (const { network } of mesh.nodes.slice(0, 2)) await network.stop();
  await mesh.restart(1, (network) => attach(network, 1, east, false));
  expect(policies[1]!.of(north)).toEqual({ secondFactor: true, hl7Servers: SERVERS.slice(0, 48) });
  expect(await policies[1]!.exchange()).toContainEqual({ name: 'north', answer: 'silent' });

  await mesh.restart(0, (network) => attach(network, 0, north, false));
  await untilTrue(() => policies[1]!.of(north)?.secondFactor === false);
});
