import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/**
 * A night's Kafka clients in one JVM: a producer for each partition, a consumer group that commits, and an admin
 * client. Arguments: the bootstrap servers, then the partitions, as in orders-0. Prints one JSON object per line on
 * stdout. Reads commands from stdin (see client.ts), and exits when stdin closes.
 */
public class NightClient {
  static final int COMMIT_EVERY_MS = 300;
  static final int REQUEST_TIMEOUT_MS = 2000;
  static final int COMMAND_TIMEOUT_MS = 15000;
  static final int OPERATION_TIMEOUT_MS = 30000;
  /** The value of the records that the oracle does not track. Sequence numbers begin at 1. */
  static final String UNNUMBERED = "0";

  static Admin operator;
  static String bootstrap;
  static final List<TopicPartition> partitions = new ArrayList<>();

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    for (int i = 1; i < args.length; i++) partitions.add(partitionOf(args[i]));
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = commands.readLine()) != null; ) {
      String[] words = line.split(" ");
      background(() -> answer(words));
    }
    Runtime.getRuntime().halt(0);
  }

  static Producer<String, String> producer(String acks, String servers) {
    Properties settings = common();
    settings.put("bootstrap.servers", servers);
    settings.put("acks", acks);
    // Without retries every failure is seen, and a record is in the log once at most.
    settings.put("retries", "0");
    settings.put("enable.idempotence", "false");
    settings.put("linger.ms", "0");
    settings.put("delivery.timeout.ms", "" + REQUEST_TIMEOUT_MS);
    settings.put("max.block.ms", "" + REQUEST_TIMEOUT_MS);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  /** Has Kafka's default timeouts and retries, so that a change of leader fails no write and excuses no alarm. */
  static Producer<String, String> retryingProducer() {
    Properties settings = defaults();
    settings.putAll(Map.of("acks", "all", "linger.ms", "0", "enable.idempotence", "false"));
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  static void consume() {
    Properties settings = consumerSettings();
    settings.put("group.id", "night");
    // A static member with a long session: after an outage it rejoins without waiting for its old membership to expire.
    settings.put("group.instance.id", "night-1");
    settings.put("session.timeout.ms", "60000");
    settings.put("heartbeat.interval.ms", "1000");
    Consumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    Set<String> topics = new TreeSet<>();
    for (TopicPartition partition : partitions) topics.add(partition.topic());
    consumer.subscribe(topics);
    Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
    while (true) {
      long sentAt = System.currentTimeMillis();
      try {
        List<String> consumed = new ArrayList<>();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
          consumed.add(record.value());
          positions.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        if (!consumed.isEmpty()) Witness.report("consumed", "\"numbers\":" + consumed);
        // Skip an empty commit, because it would succeed without sending a request to Kafka.
        if (positions.isEmpty()) continue;
        sentAt = System.currentTimeMillis();
        consumer.commitSync(positions, Duration.ofMillis(REQUEST_TIMEOUT_MS));
        Witness.report("commit", Witness.times(sentAt));
      } catch (RuntimeException error) {
        Witness.report("commit", Witness.times(sentAt) + "," + Witness.errorOf(error));
      }
      Witness.pause(COMMIT_EVERY_MS);
    }
  }

  static void answer(String[] words) {
    String id = "\"id\":" + words[0];
    try {
      switch (words[1]) {
        case "produce": for (TopicPartition partition : partitions) background(() -> Witness.produce(producer("all", bootstrap), partition)); break;
        case "produce-with-retries": for (TopicPartition partition : partitions) background(() -> Witness.produce(retryingProducer(), partition)); break;
        case "consume": background(NightClient::consume); break;
        case "transact": transact(); break;
        case "fill": fill(partitionOf(words[2])); break;
        case "reassign": reassign(Arrays.copyOfRange(words, 2, words.length)); break;
        case "reassigning": Witness.report("answer", id + ",\"numbers\":[" + countReassignments() + "]"); return;
        case "throttle": throttle(words[2], words[3].split(","), words[4]); break;
        case "unregister": operator().unregisterBroker(Integer.parseInt(words[2])).all().get(); break;
        case "read": Witness.report("answer", id + ",\"numbers\":" + readFromBeginning()); return;
        case "burst": burst(partitionOf(words[2]), Integer.parseInt(words[3]), words[4]); break;
        case "min-isr": setMinIsr(words[2], words[3], words[4]); break;
        case "elect": elect(ElectionType.valueOf(words[2]), partitionOf(words[3])); break;
        default: throw new IllegalArgumentException(words[1]);
      }
      Witness.report("answer", id);
    } catch (Exception error) {
      Witness.report("answer", id + "," + Witness.errorOf(error));
    }
  }

  /** The numbers of all records up to the high watermarks, as read by a new consumer. */
  static List<String> readFromBeginning() throws java.util.concurrent.TimeoutException {
    long deadline = System.currentTimeMillis() + COMMAND_TIMEOUT_MS;
    Duration timeout = Duration.ofMillis(COMMAND_TIMEOUT_MS);
    Consumer<String, String> consumer = new KafkaConsumer<>(consumerSettings(), new StringDeserializer(), new StringDeserializer());
    try {
      consumer.assign(partitions);
      for (TopicPartition partition : partitions) consumer.seek(partition, 0);
      Map<TopicPartition, Long> unread = new HashMap<>(consumer.endOffsets(partitions, timeout));
      List<String> found = new ArrayList<>();
      while (!unread.isEmpty()) {
        if (System.currentTimeMillis() > deadline) throw new java.util.concurrent.TimeoutException();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) found.add(record.value());
        unread.entrySet().removeIf(end -> consumer.position(end.getKey(), timeout) >= end.getValue());
      }
      return found;
    } finally {
      consumer.close(Duration.ZERO);
    }
  }

  /** Writes with acks=1 while the followers are paused, so that the leader gets records that no other replica has. */
  static void burst(TopicPartition partition, int count, String leader) {
    // Bootstrap from the leader only, because a metadata request to a paused follower would time out.
    Producer<String, String> producer = producer("1", leader);
    try {
      List<CompletableFuture<Void>> sent = new ArrayList<>();
      // Waits for metadata once, not for each record.
      producer.partitionsFor(partition.topic());
      for (int i = 0; i < count; i++) sent.add(Witness.send(producer, partition, "burst"));
      for (CompletableFuture<Void> one : sent) one.join();
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  static void setMinIsr(String scope, String name, String value) throws Exception {
    ConfigResource resource = scope.equals("topic")
        ? new ConfigResource(ConfigResource.Type.TOPIC, name)
        : new ConfigResource(ConfigResource.Type.BROKER, scope.equals("broker") ? name : "");
    AlterConfigOp change = new AlterConfigOp(new ConfigEntry("min.insync.replicas", value), AlterConfigOp.OpType.SET);
    try (Admin admin = admin()) {
      admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
    }
  }

  static void elect(ElectionType type, TopicPartition partition) throws Exception {
    try (Admin admin = admin()) {
      Optional<Throwable> error = admin.electLeaders(type, Set.of(partition)).partitions().get().get(partition);
      if (error != null && error.isPresent()) throw new ExecutionException(error.get());
    }
  }

  static void transact() {
    Properties settings = operationSettings();
    settings.put("transactional.id", "night");
    TopicPartition partition = partitions.get(0);
    try (Producer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null, UNNUMBERED));
      producer.commitTransaction();
    }
  }

  static void fill(TopicPartition partition) throws Exception {
    String padding = "x".repeat(30000);
    try (Producer<String, String> producer = new KafkaProducer<>(operationSettings(), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 100; i++) producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), padding, UNNUMBERED)).get();
    }
  }

  /** Each target has the form orders-0=1,2,4. */
  static void reassign(String[] targets) throws Exception {
    Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
    for (String target : targets) {
      String[] parts = target.split("=");
      List<Integer> replicas = new ArrayList<>();
      for (String broker : parts[1].split(",")) replicas.add(Integer.parseInt(broker));
      moves.put(partitionOf(parts[0]), Optional.of(new NewPartitionReassignment(replicas)));
    }
    operator().alterPartitionReassignments(moves).all().get();
  }

  static int countReassignments() throws Exception {
    return operator().listPartitionReassignments().reassignments().get().size();
  }

  /** Sets the four configs of a replication throttle. The rate "none" deletes them. */
  static void throttle(String topic, String[] brokers, String rate) throws Exception {
    AlterConfigOp.OpType type = rate.equals("none") ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET;
    Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
    changes.put(new ConfigResource(ConfigResource.Type.TOPIC, topic), onBothSides("replicas", "*", type));
    for (String broker : brokers) changes.put(new ConfigResource(ConfigResource.Type.BROKER, broker), onBothSides("rate", rate, type));
    operator().incrementalAlterConfigs(changes).all().get();
  }

  static List<AlterConfigOp> onBothSides(String key, String value, AlterConfigOp.OpType type) {
    return List.of(
        new AlterConfigOp(new ConfigEntry("leader.replication.throttled." + key, value), type),
        new AlterConfigOp(new ConfigEntry("follower.replication.throttled." + key, value), type));
  }

  /** The admin client for planned work. */
  static synchronized Admin operator() {
    if (operator == null) operator = Admin.create(operationSettings());
    return operator;
  }

  /** Planned work measures nothing, so it waits for a slow machine. */
  static Properties operationSettings() {
    Properties settings = common();
    settings.put("request.timeout.ms", "" + COMMAND_TIMEOUT_MS);
    settings.put("default.api.timeout.ms", "" + OPERATION_TIMEOUT_MS);
    settings.put("max.block.ms", "" + OPERATION_TIMEOUT_MS);
    return settings;
  }

  /** During faults each request gets a new admin client, which has no stale metadata. */
  static Admin admin() {
    Properties settings = common();
    settings.put("request.timeout.ms", "5000");
    settings.put("default.api.timeout.ms", "10000");
    return Admin.create(settings);
  }

  static Properties consumerSettings() {
    Properties settings = common();
    settings.put("enable.auto.commit", "false");
    settings.put("auto.offset.reset", "earliest");
    settings.put("max.poll.records", "10000");
    return settings;
  }

  /** Short pauses, so that a client notices a recovery within a second. */
  static Properties common() {
    Properties settings = defaults();
    settings.put("request.timeout.ms", "" + REQUEST_TIMEOUT_MS);
    settings.put("retry.backoff.ms", "200");
    settings.put("retry.backoff.max.ms", "400");
    settings.put("reconnect.backoff.ms", "200");
    settings.put("reconnect.backoff.max.ms", "500");
    settings.put("socket.connection.setup.timeout.ms", "1000");
    settings.put("socket.connection.setup.timeout.max.ms", "1000");
    settings.put("metadata.recovery.strategy", "rebootstrap");
    return settings;
  }

  static Properties defaults() {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", bootstrap);
    settings.put("enable.metrics.push", "false");
    settings.put("auto.include.jmx.reporter", "false");
    return settings;
  }

  static TopicPartition partitionOf(String name) {
    int dash = name.lastIndexOf('-');
    return new TopicPartition(name.substring(0, dash), Integer.parseInt(name.substring(dash + 1)));
  }

  interface Work {
    void run() throws Exception;
  }

  /** A dead thread would look like an outage, or let a workload pass without having run, so the whole process exits. */
  static void background(Work work) {
    new Thread(() -> {
      try {
        work.run();
      } catch (Throwable error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
      }
    }).start();
  }
}
