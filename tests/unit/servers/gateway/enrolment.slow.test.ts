import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { derivePersonKeys, personIdOf } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import {
  encodeDeviceAnswer,
  encodeEnrolmentCode,
  inviteDevice,
  readDeviceAnswer,
  readEnrolmentCode,
} from '#client/sdk';
import { ENROLMENT_TIMEOUT_MS } from '../../../../client/sdk/people/care/device-enrolment.ts';
import { enrolGateway, listEnrolments, openGatewayEnrolment } from '#servers/gateway';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';
import { GATEWAY_FIXTURE_PASSPHRASE, GATEWAY_NOW_MS } from './gateway-fixture.ts';

const backend = await createNativeBackend();
const network = new FakeNetwork(backend);
const invitation = (change: { chainId?: Uint8Array; nodeUrl?: string } = {}) =>
  inviteDevice(backend, {
    patient: new Uint8Array(32).fill(9),
    chainId: network.chainId,
    nodeId: network.nodes[0]!.id,
    nodeUrl: 'https://node.test',
    nowMs: GATEWAY_NOW_MS,
    ...change,
  });
const device = derivePersonKeys(backend, new Uint8Array(32).fill(5));
const other = derivePersonKeys(backend, new Uint8Array(32).fill(6));
let scratch: string;
beforeAll(() => {
  scratch = mkdtempSync(join(tmpdir(), 'phr-enrol-'));
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

describe('the enrolment code', () => {
  it('round-trips through its text, and no other text is accepted', () => {
    const code = invitation();
    expect(readEnrolmentCode(` ${encodeEnrolmentCode(code)}\n`)).toEqual(code);
    const text = encodeEnrolmentCode(code);
    for (const wrong of ['', 'phr-enrol-', text.slice(0, -4), text.replace('phr', 'php'), `${text}AAAA`])
      expect(() => readEnrolmentCode(wrong)).toThrow('input-invalid');
  });

  it('accepts a response only if it is on time and was made with the same code', () => {
    const code = invitation();
    const answer = encodeDeviceAnswer(backend, code, device);
    expect(readDeviceAnswer(backend, { code, answer, nowMs: GATEWAY_NOW_MS })).toMatchObject({
      keys: device.publicKeys,
    });
    const late = GATEWAY_NOW_MS + ENROLMENT_TIMEOUT_MS;
    expect(() => readDeviceAnswer(backend, { code, answer, nowMs: late })).toThrow('expired');
    expect(() => readDeviceAnswer(backend, { code: invitation(), answer, nowMs: GATEWAY_NOW_MS })).toThrow(
      'answer to the enrolment code is not valid',
    );
    // A man in the middle substitutes another device's keys, keeping the first one's authentication code.
    const mixed = encodeDeviceAnswer(backend, { ...code, secret: new Uint8Array(32) }, other);
    expect(() => readDeviceAnswer(backend, { code, answer: mixed, nowMs: GATEWAY_NOW_MS })).toThrow(
      'answer to the enrolment code is not valid',
    );
  });
});

describe('the enrolment file of a gateway', () => {
  it.each([
    ['refuses the connection', () => Promise.reject(new TypeError('fetch failed'))],
    ['is down behind its proxy', () => Promise.resolve(new Response('', { status: 502 }))],
  ])('reports a node that %s as unreachable', async (_, fetch) => {
    const init = { backend, directory: scratch, passphrase: GATEWAY_FIXTURE_PASSPHRASE, fetch };
    await expect(
      enrolGateway({ ...init, code: encodeEnrolmentCode(invitation()), nowMs: GATEWAY_NOW_MS }),
    ).rejects.toMatchObject({ code: 'unreachable' });
  });

  it('does not take an unreadable enrolment for a removed one', () => {
    const directory = join(scratch, 'unreadable');
    mkdirSync(join(directory, 'enrolments'), { recursive: true });
    writeFileSync(join(directory, 'enrolments', 'notes'), '');
    // Permissions do not stop root, but a loop does.
    symlinkSync('bed-1', join(directory, 'enrolments', 'bed-1'));
    expect(listEnrolments(directory)).toMatchObject([{ name: 'bed-1', patient: null }]);
  });

  it('creates the file once, for the network in the code, and opens it only with its passphrase', async () => {
    const directory = join(scratch, 'home');
    const init = {
      backend,
      directory,
      passphrase: GATEWAY_FIXTURE_PASSPHRASE,
      nowMs: GATEWAY_NOW_MS,
      fetch: network.fetchOf(),
    };
    const foreign = encodeEnrolmentCode(invitation({ chainId: new Uint8Array(32).fill(1) }));
    await expect(enrolGateway({ ...init, code: foreign })).rejects.toMatchObject({ code: 'other-network' });
    const inTheClear = encodeEnrolmentCode(invitation({ nodeUrl: 'http://node.test' }));
    await expect(enrolGateway({ ...init, code: inTheClear })).rejects.toMatchObject({
      code: 'transport-insecure',
    });
    await expect(
      openGatewayEnrolment({ backend, directory, passphrase: GATEWAY_FIXTURE_PASSPHRASE }),
    ).rejects.toMatchObject({
      code: 'not-enrolled',
    });
    const code = invitation();
    // An earlier enrolment, whose keys were lost, has left these files.
    mkdirSync(directory);
    for (const name of ['sources.json', 'withdrawn']) writeFileSync(join(directory, name), '');
    const answer = await enrolGateway({ ...init, code: encodeEnrolmentCode(code) });
    expect(readdirSync(directory)).toEqual(['gateway.json']);
    const enrolment = await openGatewayEnrolment({
      backend,
      directory,
      passphrase: GATEWAY_FIXTURE_PASSPHRASE,
    });
    expect(personIdOf(readDeviceAnswer(backend, { code, answer, nowMs: GATEWAY_NOW_MS }).keys)).toEqual(
      enrolment.keys.id,
    );
    await expect(enrolGateway({ ...init, code: encodeEnrolmentCode(code) })).rejects.toMatchObject({
      code: 'already-enrolled',
    });
    const file = join(directory, 'gateway.json');
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace('https://node.test', 'http://node.test'));
    await expect(
      openGatewayEnrolment({ backend, directory, passphrase: GATEWAY_FIXTURE_PASSPHRASE }),
    ).rejects.toMatchObject({
      code: 'transport-insecure',
    });
    writeFileSync(file, text);
    await expect(
      openGatewayEnrolment({ backend, directory, passphrase: 'not this passphrase' }),
    ).rejects.toMatchObject({
      code: 'open-failed',
    });
  });
});
