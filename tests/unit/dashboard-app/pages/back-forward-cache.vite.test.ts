import { afterAll, expect, it, vi } from 'vitest';
import { call } from '../../../../dashboard/app/worker/rpc/call.ts';

afterAll(() => vi.unstubAllGlobals());

it('stops the worker of a page that enters the back/forward cache, and reloads the page on return', () => {
  const [page, terminate, reload] = [new EventTarget(), vi.fn(), vi.fn()];
  const fire = (type, persisted) => page.dispatchEvent(Object.assign(new Event(type), { persisted }));
  vi.stubGlobal('window', page);
  vi.stubGlobal('location', { reload });
  vi.stubGlobal(
    'Worker',
    class extends EventTarget {
      terminate = terminate;
      postMessage = vi.fn();
    },
  );
  void call('outbox.count', undefined);
  fire('pageshow', false);
  expect(reload).not.toHaveBeenCalled();
  fire('pagehide', true);
  expect(terminate).toHaveBeenCalledOnce();
  fire('pageshow', true);
  expect(reload).toHaveBeenCalledOnce();
});
