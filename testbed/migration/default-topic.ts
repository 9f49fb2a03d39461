/** Shows whose settings apply: creates a topic without a size, and tries to delete it. */
import { createTopic, withAdmin } from '../clients/client.ts'

export interface DefaultTopic {
  readonly partitions: number
  readonly replicas: number
  readonly isDeleted: boolean
}

/** INVALID_REQUEST, which stands for TOPIC_DELETION_DISABLED before DeleteTopics v3. */
const DELETION_DISABLED = 42

export async function tryDefaultTopic(bootstrap: readonly string[], name: string): Promise<DefaultTopic> {
  await createTopic(bootstrap, { name, partitions: -1, replicationFactor: -1 })
  return withAdmin(bootstrap, `delete topic ${name}`, async (admin) => {
    const partitions = (await admin.fetchTopicMetadata({ topics: [name] })).topics[0]?.partitions ?? []
    const isDeleted = await admin.deleteTopics({ topics: [name] }).then(
      () => true,
      (error: unknown) => {
        if ((error as { code?: number }).code !== DELETION_DISABLED) throw error
        return false
      },
    )
    return { partitions: partitions.length, replicas: partitions[0]?.replicas.length ?? 0, isDeleted }
  })
}
