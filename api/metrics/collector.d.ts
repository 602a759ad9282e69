declare module "@prometheus-io/client/lib/metrics/*.js" {
  const collect: (registry: import("@prometheus-io/client").Registry) => void;
  export = collect;
}
