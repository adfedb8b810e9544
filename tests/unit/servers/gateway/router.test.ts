import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DOMAIN, kdf, prf, toBase64Url, utf8 } from '#crypto';
import { IntakeRouter } from '../../../../servers/gateway/intake/router.ts';
import { SourceEpochs } from '../../../../servers/gateway/intake/source-epochs.ts';
import { hashedSecret, lookupKey, SourceIndex } from '../../../../servers/gateway/intake/source-index.ts';
import { authenticateMqttMessage, SourceSecrets } from '../../../../servers/gateway/intake/source-secrets.ts';

const NOW_MS = Date.UTC(2026, 10, 22);
const ROOT = new Uint8Array(32);
const secrets = new SourceSecrets(ROOT);
const messageWith = (more = {}) =>
  utf8(JSON.stringify({ readings: [{ n: 1, timeMs: NOW_MS, code: '8867-4', value: 71 }], ...more }));

/** A router with Ann's lane. `meanwhile` runs while the lane asks for the time. */
function open(meanwhile = (_lane, _lanes) => NOW_MS, isAdmitted = true) {
  const lane = {
    name: 'bed',
    patient: 'ann',
    isOpen: true,
    secrets,
    sources: { find: (key: string) => (key === lookupKey('secret') ? 'app' : undefined) },
    timeFor: async () => meanwhile(lane, lanes),
  };
  const lanes = new Map([['bed', lane]]);
  const store = vi.fn(() => 'stored');
  const router = new IntakeRouter({
    lanes,
    intake: { accept: store, acceptBatch: store },
    monotonic: () => 0,
    now: () => NOW_MS,
    admits: async () => isAdmitted,
  });
  return { router, lane };
}
const outcomeOf = (sending: Promise<unknown>) => sending.catch(({ code }) => code);

it('finds no source for a malformed address, an unknown enrolment or one that has ended', () => {
  const { router, lane } = open();
  expect(router.route('bed/watch').name).toBe('bed/watch');
  expect(() => router.route('bed/watch/more')).toThrow('forged');
  expect(() => router.route('other/watch')).toThrow('source-unknown');
  lane.isOpen = false;
  expect(() => router.route('bed/watch')).toThrow('source-unknown');
});

it('finds an app by its secret only while its enrolment lasts', () => {
  const { router, lane } = open();
  expect(router.routeApp('secret').name).toBe('bed/app');
  expect(() => router.routeApp('other')).toThrow('forged');
  lane.isOpen = false;
  expect(() => router.routeApp('secret')).toThrow('forged');
});

it.each([
  ['names its patient', messageWith({ patient: 'ann' }), undefined, 'stored'],
  ['names another patient', messageWith({ patient: 'ben' }), undefined, 'other-patient'],
  ['is too large', messageWith({ patient: 'x'.repeat(2 ** 20) }), undefined, 'message-too-large'],
  [
    'arrives as its enrolment is replaced',
    messageWith(),
    (lane, lanes) => (lanes.set('bed', { ...lane }), NOW_MS),
    'source-unknown',
  ],
])('a device’s message that %s', async (_, message, meanwhile, outcome) => {
  expect(await outcomeOf(open(meanwhile).router.route('bed/watch').accept(message))).toBe(outcome);
});

it('says that a message is not JSON', async () => {
  const { accept } = open().router.route('bed/watch');
  await expect(accept(utf8('{'))).rejects.toMatchObject({ facts: { field: 'json' } });
  await expect(accept(utf8('{}'))).rejects.toMatchObject({ facts: { field: 'readings' } });
});

it.each([
  ['all is well', undefined, true, 'stored'],
  ['the ledger has revoked its device', undefined, false, 'source-unknown'],
  ['its enrolment ends meanwhile', (lane) => ((lane.isOpen = false), NOW_MS), true, 'source-unknown'],
  ['the time is unknown', () => undefined, true, 'clock-unsettled'],
])('an app’s upload, when %s', async (_, meanwhile, isAdmitted, outcome) => {
  const endpoint = open(meanwhile, isAdmitted).router.route('bed/app');
  expect(
    await outcomeOf(
      endpoint.upload(
        async () => utf8('[]'),
        () => ({ lists: [] }),
      ),
    ),
  ).toBe(outcome);
});

it('takes an MQTT message only with its source’s code, for its topic, and before a dot', () => {
  const endpoint = open().router.route('bed/watch');
  const signed = (source: string) =>
    authenticateMqttMessage(secrets.secretOf(source), 'topic', utf8('message'));
  expect(String(endpoint.openMessage('topic', signed('watch')))).toBe('message');
  expect(() => endpoint.openMessage('topic', signed('cuff'))).toThrow('forged');
  expect(() => endpoint.openMessage('other', signed('watch'))).toThrow('forged');
  expect(() => endpoint.openMessage('topic', signed('watch').with(43, 0x20))).toThrow('forged');
});

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'phr-sources-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

it('finds no source for an unknown or revoked secret', () => {
  let epoch = 0;
  const own = new SourceSecrets(ROOT, () => epoch);
  const index = new SourceIndex(scratch(), ROOT, own);
  const key = lookupKey(hashedSecret(own.secretOf('phone')));
  expect(index.find(key)).toBeUndefined();
  index.add('phone');
  expect(index.find(key)).toBe('phone');
  epoch = 1;
  expect(index.find(key)).toBeUndefined();
});

it('writes no more revocations than it can read again', () => {
  const directory = scratch();
  const epochs = JSON.stringify(Array.from({ length: 4_096 }, (_, i) => [`watch-${i}`, 1]));
  const key = kdf(DOMAIN.gatewaySource, ROOT, [utf8('epochs')], 32);
  const mac = toBase64Url(prf(DOMAIN.gatewaySource, key, utf8(epochs)));
  writeFileSync(join(directory, 'sources.json'), JSON.stringify({ version: 1, epochs, mac }));
  const revocations = new SourceEpochs(directory, ROOT);
  expect(() => revocations.withdraw('another')).toThrow('sources-full');
  revocations.withdraw('watch-0');
  expect(revocations.epochOf('watch-0')).toBe(2);
});
