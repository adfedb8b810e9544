import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { authenticateMqttMessage } from '#servers/gateway';
import { decodeDeviceMessage, vitalSignsForCode } from '../../../../servers/gateway/intake/device-reading.ts';
import { BLOOD_PRESSURE_PANEL, MEASURED } from '#client/clinical';

const text = readFileSync(new URL('../../../../docs/DEVICES.md', import.meta.url), 'utf8');
const blockOf = (language: string, has: string): string =>
  [...text.matchAll(/```(\w*)\n([^]*?)```/g)].find(
    ([, named, code]) => named === language && code?.includes(has),
  )?.[2] ?? '';
const bytes = (words: string): Uint8Array => new TextEncoder().encode(words);

it('the authenticated example message in docs/DEVICES.md is correct', () => {
  const said = Object.fromEntries(
    blockOf('', 'payload  ')
      .split('\n')
      .map((line) => [line.slice(0, 9).trim(), line.slice(9)]),
  );
  const { secret = '', topic = '', message = '', payload } = said;
  const payloadOf = (at: string): string =>
    Buffer.from(authenticateMqttMessage(secret, at, bytes(message))).toString();
  expect(payloadOf(topic)).toBe(payload);
  expect(payloadOf('phr/watch-2/readings')).not.toBe(payload);
});

it('the gateway accepts the message and the table in docs/DEVICES.md', () => {
  const readings = decodeDeviceMessage(bytes(blockOf('json', 'readings')), '');
  expect(readings.map(({ values }) => values.map((value) => Number(value.toFixed(3))))).toEqual([
    [66],
    [121, 79],
    [5.773],
  ]);
  const rows = [...text.matchAll(/^\| (\d+-\d) +\| [^|]+\| ([^|]+?) +\| ([^|]*?) *\|$/gm)];
  const codes = [...MEASURED.map(({ code }) => code), BLOOD_PRESSURE_PANEL.code];
  expect(rows.map(([, code]) => code).toSorted()).toEqual(codes.toSorted());
  for (const [, code = '', own, others = ''] of rows) {
    expect(vitalSignsForCode(code)?.[0]?.ucum).toBe(own);
    const values = code === BLOOD_PRESSURE_PANEL.code ? { values: [20, 10] } : { value: 1 };
    for (const unit of [own, ...others.split(', ').filter(Boolean)]) {
      const message = JSON.stringify({ readings: [{ n: 1, timeMs: 1, code, unit, ...values }] });
      expect(decodeDeviceMessage(bytes(message), '')).toHaveLength(1);
    }
  }
});
