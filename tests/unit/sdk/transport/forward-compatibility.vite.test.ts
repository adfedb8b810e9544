// The worker caches its node's genesis, so this file needs modules of its own.
import { afterEach, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { fetchNodeStatus } from '#cli';
import { getServingNode } from '../../../../dashboard/app/worker/account/serving-node.ts';
import { openClinic } from '../support/clinic.ts';
import { fakeStatus } from '../support/fake-responses.ts';

const { network, maria } = await openClinic();
const nodeId = toHex(network.nodes[0]!.id);

/** Adds an unknown field to every object in a JSON value. */
function withUnknownFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withUnknownFields);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).map(([name, field]) => [name, withUnknownFields(field)] as const);
  return { ...Object.fromEntries(fields), addedLater: { nested: [1] } };
}

/** A node of a future release, whose JSON answers have more fields at every depth. */
const laterNode: typeof fetch = async (input, init) => {
  const response = await network.fetchOf(0)(input, init);
  if (response.headers.get('content-type')?.includes('json') !== true) return response;
  return Response.json(withUnknownFields(await response.json()), { status: response.status });
};

afterEach(() => void vi.unstubAllGlobals());

describe('unknown fields in the answers of a later node', () => {
  it('the client ignores unknown fields in a response', async () => {
    const client = network.clientOver(maria.keys, laterNode);
    expect(await client.status()).toEqual(fakeStatus(network, nodeId));
    expect((await client.people.myself())?.role).toBe('patient');
    expect(await client.consortium.roster()).toHaveLength(4);
  });

  it('the client ignores unknown fields in an error and in its facts', async () => {
    const error = { code: 'forbidden', message: 'm', safe: 's', action: 'a', facts: { state: 'pending' } };
    const refuse = () => Promise.resolve(Response.json(withUnknownFields({ error }), { status: 403 }));
    const refused = network.clientOver(maria.keys, refuse).head();
    await expect(refused).rejects.toMatchObject({ code: 'refused', api: error });
  });

  it('the command line ignores unknown fields in a response', async () => {
    vi.stubGlobal('fetch', laterNode);
    const status = fakeStatus(network, nodeId);
    expect(await fetchNodeStatus('http://node.test', 60_000)).toEqual({ ok: true, status });
  });

  it('the pages ignore unknown fields in a response', async () => {
    vi.stubGlobal('fetch', laterNode);
    vi.stubGlobal('location', { origin: 'http://node.test' });
    expect((await getServingNode(new AbortController().signal)).genesisBytes).toEqual(network.genesisBytes);
  });
});
