import type { ReportStore } from '#client/sdk';

/** Simulates a disk: it outlives the clients that use it. */
export function memoryReportStore(): ReportStore & { readonly boxes: Map<string, Uint8Array> } {
  const boxes = new Map<string, Uint8Array>();
  return {
    boxes,
    list: (prefix) => Promise.resolve(new Map([...boxes].filter(([name]) => name.startsWith(prefix)))),
    put: (name, box) => Promise.resolve(void boxes.set(name, box)),
    delete: (name) => Promise.resolve(void boxes.delete(name)),
  };
}
