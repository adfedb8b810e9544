import { runCli, type CliIo, type StartNode } from '#cli';

const noNode: StartNode = () => Promise.reject(new Error('no node in this test'));
/** Runs one command line and collects its output. */
export async function phr(words: string[], options: Partial<CliIo> & { startNode?: StartNode } = {}) {
  let out = '';
  let err = '';
  const io = {
    ...options,
    out: (text: string) => void (out += text),
    err: (text: string) => void (err += text),
    cwd: options.cwd ?? '/',
    signal: options.signal ?? new AbortController().signal,
  };
  const code = await runCli(words, io, options.startNode ?? noNode);
  return { code, out, err };
}
