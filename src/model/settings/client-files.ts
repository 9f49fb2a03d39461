/** The files with TLS and SASL settings that appear in the commands that the exporter prints. */
export interface ClientFiles {
  /** The exporter's --command-config. */
  readonly ofExporter: string | undefined
  /** Whether all TLS and SASL settings are in the exporter's file, in the syntax of Kafka's Java clients. */
  readonly hasJavaKeys?: boolean
  /** The options for TLS and SASL that are already in effect, so that no advice asks for them. */
  readonly enabled?: readonly ('tls.enabled' | 'sasl.enabled')[]
  /** The exporter's --controller-command-config. */
  readonly ofControllers?: string | undefined
  /** The name by which commands refer to an administrator's file. Undefined without TLS and SASL. */
  readonly ofTools: string | undefined
  /** The exporter's --config.file, and the cluster's entry in it. Absent if an address is enough to connect. */
  readonly configFile?: { readonly path: string; readonly cluster: string | undefined }
}
