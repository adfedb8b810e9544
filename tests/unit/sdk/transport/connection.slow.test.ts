import { beforeAll, expect, it } from 'vitest';
import { sleep } from '#base';
import { readPerson } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { openClinic, type Clinic } from '../support/clinic.ts';
import { fetchUrl, refusalResponse } from '../support/fake-responses.ts';
import { makeErasable } from '../support/erasure.ts';

let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

/** A new client of Maria's, whose requests to one route go through `answer`. */
function intercepting(
  route: string,
  answer: (send: () => Promise<Response>) => Promise<Response>,
  { network, maria } = clinic,
): PhrClient {
  return network.clientOver(maria.keys, async (url, init) => {
    init?.signal?.throwIfAborted();
    const send = () => network.fetchOf()(url, init);
    const asked = `${init?.method} ${fetchUrl(url).split('/api/v1')[1]}`;
    return await (asked === route ? answer(send) : send());
  });
}

const write = (client: PhrClient) =>
  client.chart().create({ resourceType: 'Condition', code: { text: 'Asthma' } });

it('accepts a head that a newer response has overtaken', async () => {
  const { height } = clinic.network;
  const client: PhrClient = intercepting('GET /head', async (send) => {
    const response = await send();
    await write(clinic.maria);
    await client.people.myself();
    return response;
  });
  expect(await client.head()).toMatchObject({ height });
});

it('does not take a busy node for an empty ledger', async () => {
  const client = intercepting('POST /state', async () =>
    refusalResponse(503, 'unavailable', { why: 'busy' }),
  );
  await expect(client.people.myself()).rejects.toMatchObject({ api: { code: 'unavailable' } });
});

it('opens one session for concurrent calls', async () => {
  let sessions = 0;
  const client = intercepting('POST /session', (send) => {
    sessions += 1;
    return send();
  });
  for (const expected of [1, 2]) {
    await Promise.all(Array.from({ length: 20 }, () => client.chain.block(1)));
    expect(sessions).toBe(expected);
    clinic.network.endSessions();
  }
});

it.each([0, 1])('aborting call %i of those that share a sign-in ends only that call', async (aborted) => {
  const leaving = new AbortController();
  const client = intercepting('POST /session/challenge', async (send) => {
    await sleep(0);
    leaving.abort();
    if (aborted > 0) await calls[aborted]?.catch(() => undefined);
    return await send();
  });
  const calls: Promise<unknown>[] = [0, 1, 2].map((i) =>
    client.chain.block(1, i === aborted ? { signal: leaving.signal } : {}),
  );
  expect(await Promise.allSettled(calls)).toMatchObject(
    calls.map((_, i) => (i === aborted ? { reason: { code: 'aborted' } } : { status: 'fulfilled' })),
  );
});

it('signs out of a session that has expired', async () => {
  const client = intercepting('DELETE /session', async () => refusalResponse(401, 'unauthorized'));
  await client.signIn();
  await expect(client.signOut()).resolves.toBeUndefined();
});

it('erases an account whose other device takes the nonce first', async () => {
  const own = await openClinic();
  const { id } = own.maria.keys;
  await makeErasable(own.network, own.maria, 'person');
  let written: Promise<unknown> | undefined;
  const client = intercepting('POST /transactions', (send) => (written ??= write(own.maria)).then(send), own);
  await client.erasure.erasePerson(id);
  expect(readPerson((key) => own.network.state.get(key), id)?.status).toBe('revoked');
});
