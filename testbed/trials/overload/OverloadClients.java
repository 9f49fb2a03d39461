import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/**
 * An acks=all producer and a consumer group, with Kafka's default timeouts and retries.
 * Arguments: the bootstrap servers, the topic, its number of partitions, the reading group, the idle group.
 * Prints one JSON object per line. When stdin closes, it waits for the outcome of every write, and exits.
 */
public class OverloadClients {
  static volatile boolean isWriting = true;

  public static void main(String[] args) throws Exception {
    List<TopicPartition> partitions = new ArrayList<>();
    for (int i = 0; i < Integer.parseInt(args[2]); i++) partitions.add(new TopicPartition(args[1], i));
    // The idle group stays at offset 0, so its lag equals the end offset.
    try (Consumer<String, String> idle = consumer(args[0], args[4])) {
      for (TopicPartition partition : partitions) idle.commitSync(Map.of(partition, new OffsetAndMetadata(0)));
    }
    new Thread(() -> consume(consumer(args[0], args[3]), args[1])).start();
    Thread writer = new Thread(() -> produce(args[0], partitions));
    writer.start();
    while (System.in.read() >= 0) {}
    isWriting = false;
    writer.join();
    Runtime.getRuntime().halt(0);
  }

  /** Writes at a fixed rate, however long the acknowledgements take. */
  static void produce(String bootstrap, List<TopicPartition> partitions) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "acks", "all");
    try (Producer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      while (isWriting) {
        for (TopicPartition partition : partitions) Witness.send(producer, partition, "write");
        Witness.pause(Witness.WRITE_EVERY_MS);
      }
    }
    Witness.report("end", "\"sent\":" + Witness.numbers.get());
  }

  static void consume(Consumer<String, String> consumer, String topic) {
    consumer.subscribe(List.of(topic));
    while (true) {
      if (consumer.poll(Duration.ofSeconds(1)).isEmpty()) continue;
      Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
      for (TopicPartition partition : consumer.assignment()) positions.put(partition, new OffsetAndMetadata(consumer.position(partition)));
      long sentAt = System.currentTimeMillis();
      consumer.commitSync(positions);
      positions.forEach((partition, position) ->
          Witness.report("commit", "\"stream\":\"" + partition + "\"," + Witness.times(sentAt) + ",\"offset\":" + position.offset()));
      Witness.pause(Witness.WRITE_EVERY_MS);
    }
  }

  static Consumer<String, String> consumer(String bootstrap, String group) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrap, "group.id", group, "enable.auto.commit", "false", "auto.offset.reset", "earliest");
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }
}
