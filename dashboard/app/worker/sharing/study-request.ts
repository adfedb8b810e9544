import type { CallOptions, PhrClient } from '#client/sdk';
import { purposeOf, studyPurpose, type Study } from '#client/clinical';
import { getIncomingRequest, readRequestMessage } from './incoming-requests.ts';

/** The message of a request, apart from the study that a researcher's program puts in front of it. */
export function splitStudyMessage(text: string): { study: Study | null; message: string } {
  const [head = '', ...rest] = text.split(': ');
  const study = purposeOf(head)?.study ?? null;
  // Nothing that somebody wrote is dropped: what is not exactly a study stays in the message.
  return study !== null && studyPurpose(study) === head
    ? { study, message: rest.join(': ') }
    : { study: null, message: text };
}

/** The study for which a request to the reader asks. @throws ClientError `not-found` */
export async function requestedStudy(
  client: PhrClient,
  request: string,
  options: CallOptions,
): Promise<Study | null> {
  const found = await getIncomingRequest(client, request, options);
  return splitStudyMessage((await readRequestMessage(client, found, options)) ?? '').study;
}
