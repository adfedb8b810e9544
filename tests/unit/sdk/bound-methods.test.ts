import { beforeAll, describe, expect, it } from 'vitest';
import { openClinic, type Clinic } from './support/clinic.ts';

describe('the methods of a client’s sub-APIs', () => {
  let clinic: Clinic;
  beforeAll(async () => {
    clinic = await openClinic();
  });

  it('methods work when detached from their object, including inherited methods', async () => {
    const { myself } = clinic.maria.people;
    const { block } = clinic.maria.chain;
    expect((await myself())?.role).toBe('patient');
    expect((await block(1)).header.height).toBe(1);
  });

  it('a bad argument rejects the returned promise instead of throwing synchronously', async () => {
    const uploading = clinic.maria.records.upload(undefined as never);
    await expect(uploading).rejects.toThrow(TypeError);
  });
});
