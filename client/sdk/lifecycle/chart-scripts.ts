/** Fetches the scripts that reading, writing and sharing a chart would otherwise wait for, one after another. */
export const loadChartScripts = (): Promise<unknown> =>
  Promise.allSettled([
    import('../reading/checkpoint/long-charts.ts'),
    import('../reading/checkpoint/opening-order.ts'),
    import('../reading/extracts/read-extracts.ts'),
    import('../reading/measurements/walk.ts'),
    import('../reading/measurements/read-older.ts'),
    import('../records/sharing/open-shared.ts'),
    import('../records/sharing/grant-issuer.ts'),
    import('../records/store/upload-act.ts'),
    import('../writing/documents/upload-with-extracts.ts'),
    import('../chart/share.ts'),
    import('../chart/share-scope.ts'),
    import('../chart/left-out.ts'),
    import('../chart/late-entries.ts'),
  ]);
