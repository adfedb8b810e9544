/** Whom an institution's gateway enrols and admits, with a scripted account. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sleep } from '#base';
import { fromHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { ClientError, encodeEnrolmentCode } from '#client/sdk';
import { InstitutionGateway } from '#servers/gateway';
import { until } from '../../../until.ts';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';

const [ANN, BEN] = ['a', 'b'].map((digit) => digit.repeat(64));
const network = new FakeNetwork(await createNativeBackend(), 1);

function site() {
  const directory = mkdtempSync(join(tmpdir(), 'phr-institution-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const client = network.client(network.administrators[0][0]);
  const account = {
    isAccepted: vi.fn(async () => true),
    seal: (_patient, bytes) => bytes,
    open: vi.fn(async (_patient, bytes) => bytes),
    deviceState: vi.fn(async () => ({ state: 'active', timeMs: 0 })),
    serve: vi.fn((_handle, { signal }) => sleep(2 ** 30, signal)),
  };
  vi.spyOn(client.care, 'gatewayAccount').mockResolvedValue(account);
  const events: object[] = [];
  const open = () =>
    InstitutionGateway.open({
      client,
      directory,
      nodeUrl: 'https://node.test',
      genesis: network.genesisBytes,
      publicUrl: 'http://apps.localhost',
      host: '127.0.0.1',
      port: 0,
      fetch: network.fetchOf(),
      onEnrolment: (event) => events.push(event),
    });

  async function start() {
    account.serve.mockClear();
    const gateway = await open();
    const port = await gateway.start();
    await until(() => expect(account.serve).toHaveBeenCalled());
    const [[ask]] = account.serve.mock.calls;
    const connect = (patient: string, named = patient) => {
      const { chainId, nodeId } = client;
      const code = encodeEnrolmentCode({
        patient: fromHex(named),
        chainId,
        nodeId,
        secret: new Uint8Array(32),
        nodeUrl: 'https://node.test',
        expiresAtMs: 1,
      });
      return ask({
        nonce: crypto.randomUUID(),
        patient,
        timeMs: 0,
        connect: { code, app: 'health-connect' },
      });
    };
    const isAdmitted = async ({ address }) => {
      const url = `http://127.0.0.1:${port}${new URL(address).pathname}`;
      return (await fetch(url, { method: 'POST', body: '[]' })).status !== 401;
    };
    return { ask, connect, isAdmitted, [Symbol.asyncDispose]: () => gateway.stop() };
  }
  return { account, events, open, start };
}

it('does not open with an account that its node does not accept', async () => {
  const { account, open, start } = site();
  account.isAccepted.mockResolvedValueOnce(false);
  await expect(open()).rejects.toThrow('account-unfit');
  await using gateway = await start();
  expect(await gateway.ask({ patient: ANN })).toEqual({ kind: 'status', apps: [] });
});

it('enrols six apps for each patient, only with her own code, and lists only hers', async () => {
  await using gateway = await site().start();
  const { ask, connect } = gateway;
  expect(await connect(ANN, BEN)).toEqual({ kind: 'refused' });
  for (let i = 0; i < 6; i += 1) expect((await connect(ANN)).kind).toBe('offer');
  expect(await connect(ANN)).toEqual({ kind: 'full' });
  expect((await connect(BEN)).kind).toBe('offer');
  expect((await ask({ patient: BEN })).apps).toHaveLength(1);
});

it('admits an app only while the ledger calls its device active, or cannot be asked', async () => {
  const { account, start } = site();
  await using gateway = await start();
  const offer = await gateway.connect(ANN);
  expect(await gateway.isAdmitted(offer)).toBe(true);
  account.deviceState.mockResolvedValueOnce({ state: 'unregistered', timeMs: 0 });
  expect(await gateway.isAdmitted(offer)).toBe(false);
  account.deviceState.mockRejectedValueOnce(new ClientError('unreachable'));
  expect(await gateway.isAdmitted(offer)).toBe(true);
  account.deviceState.mockResolvedValueOnce({ state: 'ended', timeMs: 0 });
  expect([await gateway.isAdmitted(offer), await gateway.isAdmitted(offer)]).toEqual([false, false]);
});

it('leaves out an enrolment that does not open, but does not start if the node cannot be asked', async () => {
  const { account, events, open, start } = site();
  const inGateway = async (work) => {
    await using gateway = await start();
    return await work(gateway);
  };
  const offer = await inGateway(({ connect }) => connect(ANN));
  account.open.mockRejectedValueOnce(new ClientError('unreachable'));
  await expect(open()).rejects.toMatchObject({ code: 'unreachable' });
  account.open.mockResolvedValueOnce(undefined);
  expect(await inGateway(({ isAdmitted }) => isAdmitted(offer))).toBe(false);
  expect(events.at(-1)).toMatchObject({ kind: 'left-out', error: { code: 'disk-damaged' } });
  expect(await inGateway(({ isAdmitted }) => isAdmitted(offer))).toBe(true);
});
