import { expect, it } from 'vitest';
import { decode, encode, utf8 } from '#crypto';
import { openRecords, RecordsError } from '#client/clinical';
import { GatewayError } from '../../../servers/gateway/gateway-error.ts';
import { toAppBatch } from '../../../servers/gateway/intake/app-readings.ts';
import { decodeAppUpload } from '../../../servers/gateway/intake/app-routes.ts';
import { decodeIntakeEntry, encodeIntakeEntry } from '../../../servers/gateway/queue/codec.ts';
import { streamForReading, streamUploadRecord } from '../../../servers/gateway/upload/stream.ts';
import { fc } from '../../seeded.ts';
import { appleMetric, autoExportBody, healthConnectBody, xdripEntry } from '../../support/phone-apps.ts';
import { byTier } from '../../tier.ts';

const NOW = Date.UTC(2026, 2, 13, 19, 57);
const ID = new Uint8Array(32);

const anything = fc.oneof(
  fc.jsonValue({ maxDepth: 2, depthSize: 'small' }),
  fc.double(),
  fc.integer({ min: -50, max: 500 }),
  fc.constantFrom('__proto__', 'constructor', 'sgv', 'mbg', 'g', 'kPa', -5e-324, 1e9, NOW / 1000),
  fc.stringMatching(/^2026-0\d-[0-3]\d[ T]\d\d?:\d\d:\d\d( [ap]m)?( [+-]\d{4}|Z| Europe\/[A-Z]{3})?$/),
);

/** The JSON with some of its values replaced. */
function damaged(json: unknown): fc.Arbitrary<unknown> {
  let kept: fc.Arbitrary<unknown> = fc.constant(json);
  if (Array.isArray(json)) kept = fc.tuple(...json.map(damaged));
  else if (typeof json === 'object' && json !== null)
    kept = fc.record(Object.fromEntries(Object.entries(json).map(([name, value]) => [name, damaged(value)])));
  return fc.oneof({ arbitrary: kept, weight: 5 }, { arbitrary: anything, weight: 1 });
}

const time = new Date(NOW).toISOString();
/** Each upload has an intact glucose of 2.5 mmol/L among damaged entries. */
const uploads = fc
  .oneof(
    damaged(xdripEntry(NOW, 39)).map((entry) => [entry, xdripEntry(NOW, 45.039)]),
    fc
      .tuple(
        damaged(appleMetric('heart_rate', 'bpm', [[NOW, { Min: 60, Avg: 61, Max: 62 }]])),
        damaged(appleMetric('blood_pressure', 'mmHg', [[NOW, { systolic: 120, diastolic: 80 }]])),
      )
      .map((metrics) =>
        autoExportBody(
          ...(metrics as object[]),
          appleMetric('blood_glucose', 'mmol/L', [[NOW, { qty: 2.5 }]]),
        ),
      ),
    fc
      .record({ height: damaged([{ meters: 1.8, time }]), heart_rate: damaged([{ min: 50, max: 90, time }]) })
      .map((lists) => ({ ...lists, ...healthConnectBody(NOW, { blood_glucose: { mmol_per_liter: 2.5 } }) })),
  )
  .map((json) => utf8(JSON.stringify(json)));

/** Takes an upload through every step up to its records, because a reading that fails later would block its lane. */
function throughGateway(body: Uint8Array): number[] {
  const { readings } = toAppBatch(decodeAppUpload({ headers: {} }, body, NOW), NOW);
  const stored = decodeIntakeEntry(decode(encode(encodeIntakeEntry({ source: 'app', readings })), 1e6));
  for (const reading of stored.readings) {
    const object = {
      kind: 'segment',
      stream: streamForReading('app', reading),
      samples: [reading],
      covers: [],
      amends: null,
    } as const;
    streamUploadRecord(object, ID, { patient: ID, writer: ID });
  }
  return stored.readings.flatMap(({ values }) => values);
}

async function throughImporter(body: Uint8Array): Promise<unknown[]> {
  const { items } = await openRecords([body], { name: 'upload.json', subject: 'Patient/1', nowMs: NOW });
  return (await Array.fromAsync(items)).map(
    (item) => item.kind === 'record' && item.resource['valueQuantity'],
  );
}

it('a damaged entry costs no other reading at the gateway', async () => {
  await fc.assert(
    fc.property(uploads, (body) => {
      expect(throughGateway(body)).toContain(2.5);
    }),
    { numRuns: byTier(300, 2_000) },
  );
});

it('a damaged entry costs no other reading in an import', async () => {
  const property = fc.property(uploads, async (body) => {
    fc.pre(/^(?:\[?\{)/.test(new TextDecoder().decode(body)));
    expect(await throughImporter(body)).toContainEqual(expect.objectContaining({ value: 2.5 }));
  });
  await fc.assert(property, { numRuns: byTier(100, 300) });
});

it('changed bytes are read, or refused with a code', async () => {
  const property = fc.property(uploads, fc.nat(), fc.nat(255), async (body, at, byte) => {
    for (const read of [throughGateway, throughImporter]) {
      const outcome = await Promise.try(() => read(body.with(at % body.length, byte))).catch(
        (error: unknown) => error,
      );
      expect(outcome).toSatisfy(
        (one) => Array.isArray(one) || one instanceof GatewayError || one instanceof RecordsError,
      );
    }
  });
  await fc.assert(property, { numRuns: byTier(150, 500) });
});
