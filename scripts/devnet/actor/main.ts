import { flushCompileCache } from 'node:module';
import { toHex } from '#crypto';
import { ClientError } from '#client/sdk';
import { HANDLERS, type OnProgress } from './handlers.ts';
import type { ActorFailure, ActorRequest, ActorResponse } from './protocol.ts';
import { PersonSession, type SessionInit } from './session.ts';

/**
 * The process of one or more people or devices, and the only holder of their keys. It takes commands from its
 * parent and talks to nodes over HTTP. It listens on no port.
 */
const sessions = new Map<string, PersonSession>();

function send(answer: ActorResponse, then: () => void = () => undefined): void {
  process.send?.(answer, undefined, undefined, then);
}

async function answer({ id, actor, command, args }: ActorRequest): Promise<unknown> {
  if (command === 'begin') {
    const begun = await PersonSession.begin(args as SessionInit);
    sessions.set(actor, begun);
    return toHex(begun.keys.id);
  }
  const session = sessions.get(actor);
  if (session === undefined) throw new Error('not begun');
  if (command === 'end') return await session.save();
  const onProgress: OnProgress = (progress) => send({ kind: 'progress', id, progress });
  // `Actor.call` has checked the arguments against the handler's type.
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
        () => request.command === 'end' && process.disconnect?.(),
      ),
    (error: unknown) => {
      // The stack trace goes to this process's own log; the parent gets only codes.
      const facts =
        error instanceof ClientError ? JSON.stringify({ ...error.facts, ...error.api?.facts }) : '';
      process.stderr.write(
        `${request.actor} ${request.command}: ${facts} ${error instanceof Error ? (error.stack ?? error.message) : 'unknown'}\n`,
      );
      send({ kind: 'refused', id: request.id, refusal: refusalOf(error) });
    },
  );
});
// Save the compiled SDK now instead of at exit, so that the next actor starts faster.
flushCompileCache();
// Exit when the parent is gone.
process.on('disconnect', () => process.exit(0));
// The parent decides whether a closed terminal ends the demo.
process.on('SIGHUP', () => undefined);
