/** The files with TLS and SASL settings that printed commands name. */
export interface ClientFiles {
  /** The exporter's --command-config. */
  readonly ofExporter: string | undefined
  /** What Kafka's tools get. If it is not the exporter's file, the user has yet to write it. */
  readonly ofTools: string | undefined
  /** The exporter's --config.file, and the cluster's entry in it. Absent if an address is enough to connect. */
  readonly configFile?: { readonly path: string; readonly cluster: string | undefined }
}
