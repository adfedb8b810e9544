import { expect, it } from 'vitest';
import { blobSource, resourceRecord } from '#client/sdk';
import { administratorsAt, approvePending, ERNA, openRegion } from '../support/region.ts';

it('copies a duplicate’s document with its attached file', async () => {
  const { network, desk, gp, practice, patient: survivor } = await openRegion();
  const { patient } = await desk.cards.enrol({ profile: ERNA, team: practice, emergency: false });
  const place = { category: 'document', month: 'all' };
  const { file } = await gp.files.upload({
    patient,
    source: blobSource(new Blob(['scan'])),
    mediaType: 'text/plain',
    describe: ({ url }) =>
      resourceRecord({ resourceType: 'DocumentReference', content: [{ attachment: { url } }] }, place),
  });
  await gp.cards.close(patient, { reason: 'duplicate', survivor });
  await approvePending(administratorsAt(network, 0)[0]);
  expect(await gp.cards.copyDuplicate(patient)).toEqual({ copied: 1, present: 0, complete: true });
  const stored = await gp.files.open({ patient: survivor, file, ...place });
  expect(await Array.fromAsync(stored.pieces(), (piece) => new TextDecoder().decode(piece))).toEqual([
    'scan',
  ]);
});
