import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.serialization.*;

/**
 * One workload of a night, in its own JVM so that its garbage collection does not delay the oracle's producers.
 * Arguments: the bootstrap servers, the workload, a topic, its number of partitions.
 * Prints one JSON object per line on stdout, and exits when stdin closes. Kafka's default timeouts and retries apply.
 */
public class LoadClient {
  static final int SATURATING_PRODUCERS = 4;
  static final int BURST_RECORDS = 5_000;
  static final int THROTTLE_BYTES_PER_SECOND = 200_000;
  /** A move adds this much data to each new replica, so it outlasts the waits of the alerts. */
  static final int BACKLOG_SECONDS = 240;
  static final byte[] KILOBYTE = new byte[1_000];

  static String topic;
  static int partitions;

  public static void main(String[] args) throws Exception {
    NightClient.bootstrap = args[0];
    topic = args[2];
    partitions = Integer.parseInt(args[3]);
    switch (args[1]) {
      case "saturation":
        for (int i = 0; i < SATURATING_PRODUCERS; i++) NightClient.background(LoadClient::saturate);
        break;
      case "bursts": NightClient.background(LoadClient::bursts); break;
      case "transactions":
        NightClient.background(() -> transactions("short", 2_000));
        NightClient.background(() -> transactions("medium", 45_000));
        NightClient.background(() -> transactions("long", 780_000));
        break;
      case "reassignment": NightClient.background(LoadClient::reassign); break;
      default: throw new IllegalArgumentException(args[1]);
    }
    while (System.in.read() >= 0) {}
    Runtime.getRuntime().halt(0);
  }

  /** Writes without a pause. The records are small, so that the CPU is used up long before the disk is full. */
  static void saturate() {
    Producer<byte[], byte[]> producer = producer(Map.of("acks", "all", "linger.ms", "0", "buffer.memory", "8000000"));
    byte[] value = new byte[100];
    for (long sent = 1; ; sent++) {
      producer.send(new ProducerRecord<>(topic, (int) (sent % partitions), null, value));
      if (sent % 100_000 == 0) progress("records sent at full speed", 100_000);
    }
  }

  /** With acks=1 the producer does not wait for the followers, so the log end runs ahead of the high watermark. */
  static void bursts() throws Exception {
    Producer<byte[], byte[]> producer = producer(Map.of("acks", "1", "enable.idempotence", "false", "batch.size", "500000"));
    Random random = new Random(1);
    while (true) {
      int partition = random.nextInt(partitions);
      int records = BURST_RECORDS * (1 + random.nextInt(10));
      for (int i = 0; i < records; i++) producer.send(new ProducerRecord<>(topic, partition, null, KILOBYTE));
      producer.flush();
      progress("MB in bursts with acks=1", records / 1_000);
      Thread.sleep(2_000 + random.nextInt(10_000));
    }
  }

  /** An open transaction holds the last stable offset back, but not the high watermark. Every third one is aborted. */
  static void transactions(String id, int openMs) throws Exception {
    while (true) {
      try (Producer<byte[], byte[]> producer = producer(Map.of("transactional.id", id, "transaction.timeout.ms", "840000"))) {
        producer.initTransactions();
        for (int count = 1; ; count++) {
          producer.beginTransaction();
          for (int i = 0; i < partitions; i++) producer.send(new ProducerRecord<>(topic, i, null, KILOBYTE));
          producer.flush();
          progress("transactions opened for " + openMs / 1_000 + " s", 1);
          Thread.sleep(openMs);
          if (count % 3 == 0) producer.abortTransaction();
          else producer.commitTransaction();
        }
      } catch (KafkaException error) {
        // A broker restart can abort the transaction. An application then starts again with a new producer.
        progress("transactional producers replaced", 1);
        Thread.sleep(1_000);
      }
    }
  }

  /** Fills the topic, and then moves one replica of each partition to the broker that has none, again and again. */
  static void reassign() throws Exception {
    try (Producer<byte[], byte[]> producer = producer(Map.of("acks", "all"))) {
      int records = THROTTLE_BYTES_PER_SECOND / KILOBYTE.length * BACKLOG_SECONDS;
      for (int i = 0; i < records * partitions; i++) producer.send(new ProducerRecord<>(topic, i % partitions, null, KILOBYTE));
    }
    Admin admin = Admin.create(NightClient.defaults());
    List<Integer> brokers = new ArrayList<>();
    for (Node node : admin.describeCluster().nodes().get()) brokers.add(node.id());
    NightClient.throttle(topic, brokers.stream().map(String::valueOf).toArray(String[]::new), "" + THROTTLE_BYTES_PER_SECOND);
    while (true) {
      Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
      for (TopicPartitionInfo info : admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions()) {
        List<Integer> unused = new ArrayList<>(brokers);
        for (Node replica : info.replicas()) unused.remove(Integer.valueOf(replica.id()));
        List<Integer> target = List.of(info.replicas().get(0).id(), unused.get(0));
        moves.put(new TopicPartition(topic, info.partition()), Optional.of(new NewPartitionReassignment(target)));
      }
      try {
        admin.alterPartitionReassignments(moves).all().get();
      } catch (ExecutionException error) {
        // Kafka refuses a move to a broker that is restarting.
        if (!(error.getCause() instanceof InvalidReplicaAssignmentException)) throw error;
        Thread.sleep(5_000);
        continue;
      }
      progress("throttled reassignments started", 1);
      do Thread.sleep(5_000);
      while (!admin.listPartitionReassignments().reassignments().get().isEmpty());
      progress("throttled reassignments finished", 1);
    }
  }

  static Producer<byte[], byte[]> producer(Map<String, String> changes) {
    Properties settings = NightClient.defaults();
    settings.putAll(changes);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  static void progress(String what, int count) {
    Witness.report("progress", "\"what\":\"" + what + "\",\"count\":" + count);
  }
}
