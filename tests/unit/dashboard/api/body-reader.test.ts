import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { BodyReader } from '../../../../dashboard/api/body-reader.ts';

it('reads a whole body that has already arrived in several pieces', async () => {
  const pieces = ['{"keys":', '[1,2]}'];
  const request = new IncomingMessage(new Socket());
  request.headers = { 'content-type': 'application/json', 'content-length': `${pieces.join('').length}` };
  for (const piece of [...pieces, null]) request.push(piece);
  expect((await new BodyReader(100).receive(request, 'json')).value).toEqual({ keys: [1, 2] });
});
