import { once } from 'node:events';
import { BlockList, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { rootCertificates } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Hl7Error, peekHeader } from '#client/clinical/hl7';
import { acknowledgement } from '../../../../servers/hl7/acknowledgement.ts';
import { FRAME_BYTES_MAX } from '../../../../servers/hl7/large-files.ts';
import { FrameReader, MllpServer } from '../../../../servers/hl7/mllp.ts';
import { trustAnchors } from '../../../../servers/hl7/trust-anchors.ts';
import { fc } from '../../../seeded.ts';
import { msh } from './messages.ts';

const framed = (...messages: string[]): string => messages.map((one) => `\v${one}\u001C\r`).join('');

/** Sends to an echo server, and returns its response or its reason for closing the connection. */
async function exchange(sent: string, senders?: BlockList): Promise<string> {
  let dropped = '';
  const server = new MllpServer({
    host: '127.0.0.1',
    port: 0,
    senders,
    receive: (bytes) => bytes,
    onDropped: (_, reason) => void (dropped = reason),
  });
  onTestFinished(() => server.stop());
  const answer = await text(connect(await server.start(), '127.0.0.1').end(sent)).catch(() => '');
  return answer + dropped;
}

it('finds the same frames wherever the stream is split', async () => {
  await fc.assert(
    fc.property(fc.array(fc.string()), fc.integer({ min: 1, max: 40 }), (messages, size) => {
      const [reader, stream] = [new FrameReader(), Buffer.from(framed(...messages))];
      const frames: Uint8Array[] = [];
      for (let at = 0; at < stream.length; at += size)
        frames.push(...reader.read(stream.subarray(at, at + size)));
      expect(frames.map(String)).toEqual(messages);
    }),
  );
});

it('rejects an oversized frame, and reads the next one', () => {
  const frames = [...new FrameReader().read(Buffer.from(framed('x'.repeat(FRAME_BYTES_MAX + 9), 'y')))];
  expect(frames.map(({ length }) => length)).toEqual([FRAME_BYTES_MAX + 1, 1]);
});

it('answers whole frames in order, even after the sender has closed its side', async () => {
  expect(await exchange(`${framed('a', 'b', 'c')}\vcut`)).toBe(framed('a', 'b', 'c'));
});

it('closes the connection for other protocols and for unlisted senders', async () => {
  expect(await exchange(`POST / HTTP/1.1\r\n\r\n${framed('a')}`)).toBe('not-mllp');
  expect(await exchange(`\vMSH|cut${framed('MSH|')}`)).toBe('not-mllp');
  const senders = new BlockList();
  expect(await exchange(framed('a'), senders)).toBe('not-allowed');
  senders.addAddress('127.0.0.1');
  expect(await exchange(framed('a'), senders)).toBe(framed('a'));
});

it('lets a new sender in by closing a connection that another has leaked', async () => {
  const dropped: string[] = [];
  const onDropped = (_: unknown, reason: string): void => void dropped.push(reason);
  const server = new MllpServer({ host: '127.0.0.1', port: 0, receive: (bytes) => bytes, onDropped });
  onTestFinished(() => server.stop());
  onTestFinished(() => void vi.useRealTimers());
  const port = await server.start();
  const send = (): Promise<string> => text(connect(port, '127.0.0.1').end(framed('a'))).catch(() => '');
  vi.setSystemTime(Date.now());
  for (let i = 0; i < 32; i += 1) {
    const leaked = connect(port, '127.0.0.1').on('error', () => undefined);
    leaked.write(framed('a'));
    await once(leaked, 'data');
  }
  expect(await send()).toBe('');
  vi.setSystemTime(Date.now() + 60_000);
  expect([await send(), dropped]).toEqual([framed('a'), ['too-many', 'too-many']]);
});

it('takes no file of authorities without a certificate', () => {
  expect(() => trustAnchors('')).toThrow('no usable certificate');
  expect(trustAnchors(rootCertificates[0])).toHaveLength(1);
});

it.each([
  ['', '', 'AA AE AR AR'],
  ['AL', 'AL', 'CA CE CR CE'],
  ['ER', 'NE', '- CE CR CE'],
  ['SU', 'NE', 'CA - - -'],
  ['NE', 'AL', 'AA AE AR AR'],
  ['NE', 'NE', '- - - -'],
])('acknowledges according to MSH-15 "%s" and MSH-16 "%s"', (accept, application, codes) => {
  const header = peekHeader(Buffer.from(msh({ 10: 'é7', 15: accept, 16: application })));
  const outcomes = [
    'queued',
    ...(['data-type', 'event-code', 'internal'] as const).map((code) => new Hl7Error(code, 'no')),
  ];
  expect(
    outcomes
      .map((one) => /\rMSA\|(..)\|é7\|/.exec(String(acknowledgement(header, one)))?.[1] ?? '-')
      .join(' '),
  ).toBe(codes);
});
