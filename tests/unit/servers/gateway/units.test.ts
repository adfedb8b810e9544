import { expect, it } from 'vitest';
import { decodeDeviceMessage } from '../../../../servers/gateway/intake/device-reading.ts';

const decoded = (reading: object): readonly number[] | undefined => {
  const message = { readings: [{ n: 1, timeMs: 1_770_098_400_000, ...reading }] };
  return decodeDeviceMessage(new TextEncoder().encode(JSON.stringify(message)), 'ab')[0]?.values;
};

it.each([
  ['a low glucose in mg/dL', { code: '15074-8', unit: 'mg/dL', value: 58 }, [3.219]],
  ['a glucose under the code for mg/dL', { code: '2339-0', value: 54 }, [2.997]],
  ['a glucose in the unit of its code', { code: '15074-8', value: 5.4 }, [5.4]],
  ['a very high glucose with its unit', { code: '15074-8', unit: 'mmol/L', value: 54 }, [54]],
  ['a pressure in mmHg', { code: '85354-9', unit: 'mmHg', values: [118, 74] }, [118, 74]],
  ['a weight in pounds', { code: '29463-7', unit: '[lb_av]', value: 141.8 }, [64.32]],
  ['a pulse in bpm', { code: '8867-4', unit: 'bpm', value: 62 }, [62]],
  ['a temperature in °F', { code: '8310-5', unit: '°F', value: 97.7 }, [36.5]],
])('interprets %s in its stated unit', (_, reading, values) => {
  expect(decoded(reading)?.map((value) => Number(value.toPrecision(4)))).toEqual(values);
});

it('refuses a glucose value without a unit if it is implausible in mmol/L', () => {
  expect(() => decoded({ code: '15074-8', value: 54 })).toThrow(
    expect.objectContaining({ code: 'unit-mismatch' }),
  );
});

it('refuses a unit of another quantity, and suggests a correct one', () => {
  expect(() => decoded({ code: '15074-8', unit: 'kg', value: 58 })).toThrow(
    expect.objectContaining({
      code: 'unit-mismatch',
      facts: expect.objectContaining({ expected: 'mmol/L' }) as unknown,
    }),
  );
});
