import { expect, it } from 'vitest';
import { AddressProof } from '../../../../dashboard/security/proven-address.ts';
import { recordingLogger } from '../harness.ts';

const [PUBLIC, LOCAL] = ['https://north.example', 'http://127.0.0.1:7401'];
const FORWARDED = { method: 'POST', headers: { 'x-forwarded-for': '198.51.100.7' } };
const DIRECT = { method: 'POST', headers: {} };
const PROXIED = { behindProxy: true, publicOrigin: PUBLIC };

const proofWith = ({ warning, ...options }) =>
  new AddressProof({
    ...options,
    services: { status: () => ({ pages: { warning } }) },
    logger: recordingLogger(),
  });

it.each([
  ['comes directly', {}, DIRECT, LOCAL, true],
  ['comes through the proxy', PROXIED, FORWARDED, PUBLIC, true],
  ['comes through a proxy that the node does not expect', {}, FORWARDED, LOCAL, false],
  ['bypasses the proxy and claims an address', PROXIED, FORWARDED, LOCAL, false],
  ['has only the proxy’s address', PROXIED, DIRECT, PUBLIC, false],
  [
    'passes a proxy that failed the probe',
    { ...PROXIED, warning: 'address-not-written' },
    FORWARDED,
    PUBLIC,
    false,
  ],
])('the address of a request that %s is proven or not', (_, options, request, origin, isProven) => {
  expect(proofWith(options).covers(request, origin)).toBe(isProven);
});

it('proves no address once the proxy has forwarded a POST without one', () => {
  const proof = proofWith(PROXIED);
  proof.observe({ ...DIRECT, method: 'GET' }, PUBLIC);
  proof.observe(DIRECT, LOCAL);
  expect(proof.covers(FORWARDED, PUBLIC)).toBe(true);
  proof.observe(DIRECT, PUBLIC);
  expect(proof.covers(FORWARDED, PUBLIC)).toBe(false);
});
