/**
 * Starts the current nodes on the data of the latest release. released-networks.test.ts covers older
 * releases.
 */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { LAST_RELEASE } from '../support/released-programs.ts';
import { expectPatientCanWrite, expectProgramOutput, ReleasedNetwork } from './support/released-network.ts';

describe(`the network stored by release ${LAST_RELEASE}`, () => {
  let network: ReleasedNetwork;
  beforeAll(async () => {
    network = new ReleasedNetwork(LAST_RELEASE);
    await network.start();
  });
  afterAll(() => network.stop());

  it('its program prints the same output against current nodes as it did originally', async () => {
    await expectProgramOutput(network);
  });

  it('lets a patient sign in with her old passphrase and add a record', async () => {
    await expectPatientCanWrite(network);
  });
});
