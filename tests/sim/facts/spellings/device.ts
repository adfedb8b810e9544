/** Spellings of devices, after the manual's message and Apple Health's export. */
import type { Spellings } from '../wording.ts';
import type { DeviceDraft } from '../writers/device.ts';

export const DEVICE: Spellings<DeviceDraft> = {
  'units:default': {
    when: ({ route, scale, topic }) => route === 'gateway' && scale === topic.units?.[0],
    apply: ({ reading }) => delete reading.unit,
  },
  'units:printed': {
    when: ({ route }) => route === 'gateway',
    apply: ({ reading }, { scale }) => (reading.unit = scale!.printed[0]),
  },
  'units:kilopascal': {
    when: ({ route, value }) => route === 'gateway' && value.includes('/'),
    apply: ({ reading }) =>
      Object.assign(reading, {
        unit: 'kPa',
        values: reading.values!.map((mmHg) => Number((mmHg / 7.50062).toFixed(3))),
      }),
  },
  'source:named': {
    when: ({ route }) => route === 'app-file',
    apply: (draft) => (draft.source = 'Helen’s Apple\u00A0Watch'),
  },
};
