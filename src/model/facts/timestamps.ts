/** The timestamps of each topic's records, in Unix ms. A topic is absent if it is empty, or a partition's time is unknown. */
export type RecordEnd = 'oldest' | 'newest'
export type Timestamps = Readonly<Record<RecordEnd, ReadonlyMap<string, number>>>
