declare module '*.css' {}

declare module '*.svg' {
  const url: string;
  export default url;
}

declare module '*?worker&url' {
  const url: string;
  export default url;
}

/** A guide, as `dashboard/build-guides.ts` renders it. */
declare module 'virtual:guide/*' {
  const guide: unknown;
  export default guide;
}
