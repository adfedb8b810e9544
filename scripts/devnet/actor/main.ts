import { toHex } from '#crypto';
import { ClientError } from '#client/sdk';
import { HANDLERS, type OnProgress } from './handlers.ts';
import type { ActorFailure, ActorRequest, ActorResponse } from './protocol.ts';
import { PersonSession, type SessionInit } from './session.ts';

/**
 * The process of one person or device, and the only holder of its keys. It takes commands from its parent and
 * talks to nodes over HTTP. It listens on no port.
 */
let session: PersonSession | undefined;

function send(answer: ActorResponse, then: () => void = () => undefined): void {
  process.send?.(answer, undefined, undefined, then);
}

async function answer({ id, command, args }: ActorRequest): Promise<unknown> {
  if (command === 'begin') {
    session = await PersonSession.begin(args as SessionInit);
    return toHex(session.keys.id);
  }
  if (session === undefined) throw new Error('not begun');
  if (command === 'end') return await session.save();
  const onProgress: OnProgress = (progress) => send({ kind: 'progress', id, progress });
  // `ActorProcess.call` has checked the arguments against the handler's type.
  return await HANDLERS[command](session, args as never, onProgress);
}

function refusalOf(error: unknown): ActorFailure {
  if (!(error instanceof Error)) return { code: 'unknown', message: 'unknown' };
  const code = 'code' in error && typeof error.code === 'string' ? error.code : error.name;
  const api = error instanceof ClientError ? error.api : undefined;
  const reason = api?.facts?.['refusal'];
  return {
    code: typeof reason === 'string' ? reason : (api?.code ?? code),
    message: api?.message ?? error.message,
  };
}

process.on('message', (request: ActorRequest) => {
  void answer(request).then(
    (result) =>
      send(
        { kind: 'result', id: request.id, result },
        () => request.command === 'end' && process.disconnect(),
      ),
    (error: unknown) => {
      // The stack trace goes to this person's own log; the parent gets only codes.
      const facts =
        error instanceof ClientError ? JSON.stringify({ ...error.facts, ...error.api?.facts }) : '';
      process.stderr.write(
        `${request.command}: ${facts} ${error instanceof Error ? (error.stack ?? error.message) : 'unknown'}\n`,
      );
      send({ kind: 'refused', id: request.id, refusal: refusalOf(error) });
    },
  );
});
// Exit when the parent is gone.
process.on('disconnect', () => process.exit(0));
