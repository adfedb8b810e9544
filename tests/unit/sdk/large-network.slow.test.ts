import { expect, it } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { FakeNetwork } from './support/fake-network.ts';

const backend = await createNativeBackend();

it.for([
  [10, 4],
  [31, 11],
] as const)(
  'an in-memory network of %d members saves a record with %d receipts',
  async ([members, holders]) => {
    const network = new FakeNetwork(backend, members);
    const client = network.client(network.person('maria'));
    await client.people.register({ role: 'patient', home: client.nodeId });
    await network.client(network.administrators[0]![0]).people.approve(client.keys.id);
    const saved = await client
      .chart()
      .create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
    expect(saved).toMatchObject({ holders });
    expect((await client.chart().search()).entries).toMatchObject([
      { resource: { code: { text: 'Latex' } } },
    ]);
  },
);
