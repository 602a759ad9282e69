/**
 * Clients, peers and storage share one limit on file descriptors. Without a reserve, many clients
 * could keep a restarted member from reconnecting.
 */

/** For peer connections, for clients that are being rejected, and for the data directory. */
export const reservedFiles = 512;

/** Undefined where the system does not report a limit, as on Windows. */
export function openFilesMax(): number | undefined {
  const { report } = process;
  // Otherwise the report resolves the name of every peer. @types/node lacks this field.
  Object.assign(report, { excludeNetwork: true });
  const limits: unknown = (report.getReport() as { readonly userLimits?: unknown }).userLimits;
  if (typeof limits !== "object" || limits === null || !("open_files" in limits)) return undefined;
  const { open_files: openFiles } = limits;
  if (typeof openFiles !== "object" || openFiles === null || !("soft" in openFiles))
    return undefined;
  return typeof openFiles.soft === "number" ? openFiles.soft : undefined;
}

/**
 * The limit on client connections: `wanted`, or what `filesMax` leaves after the reserve, but at
 * least a quarter of `filesMax`.
 */
export function clientConnections(given: {
  readonly wanted: number;
  readonly filesMax: number | undefined;
}): number {
  const { wanted, filesMax } = given;
  return filesMax === undefined
    ? wanted
    : Math.min(wanted, Math.max(filesMax - reservedFiles, Math.floor(filesMax / 4)));
}
