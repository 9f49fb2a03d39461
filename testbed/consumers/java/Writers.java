import com.fasterxml.jackson.databind.JsonNode;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;

/** The producers. Each record's value is a unique number, by which a consumer reports that it has processed it. */
class Writers {
  private final Producer<String, String> shared = producer(Map.of("enable.idempotence", "false"));
  private final Map<String, JsonNode> rates = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();

  Writers() {
    Applications.spawn(() -> {
      for (; ; Thread.sleep(1_000)) rates.forEach((topic, act) -> send(shared, topic, act, act.get("perSecond").asInt()));
    });
  }

  void setRate(String topic, JsonNode act) {
    // Waits for the topic's metadata here, where it delays no other topic.
    shared.partitionsFor(topic);
    rates.put(topic, act);
  }

  void burst(String topic, JsonNode act) throws Exception {
    int records = act.get("records").asInt();
    if (!act.has("transaction")) {
      for (var write : send(shared, topic, act, records)) write.get();
      return;
    }
    var producer = producer(Map.of("transactional.id", topic, "transaction.timeout.ms", "900000"));
    producer.initTransactions();
    producer.beginTransaction();
    for (var write : send(producer, topic, act, records)) write.get();
    if (act.get("transaction").asText().equals("open")) return;
    if (isAborted(act)) producer.abortTransaction();
    else producer.commitTransaction();
    producer.close();
  }

  private List<Future<RecordMetadata>> send(Producer<String, String> producer, String topic, JsonNode act, int records) {
    var writes = new ArrayList<Future<RecordMetadata>>();
    int partitions = act.path("partitions").asInt(1);
    long timestamp = System.currentTimeMillis() + act.path("clockSkewMs").asLong();
    for (int i = 0; i < records * partitions; i++) {
      long id = lastId.incrementAndGet();
      var record = new ProducerRecord<>(topic, i % partitions, timestamp, "" + id, "" + id);
      writes.add(producer.send(record, (written, error) -> {
        if (error != null || isAborted(act)) return;
        String partition = topic + "-" + written.partition();
        Applications.emit(
            Map.of("type", "wrote", "group", act.get("group"), "id", id, "partition", partition, "offset", written.offset()));
      }));
    }
    return writes;
  }

  private static boolean isAborted(JsonNode act) {
    return act.path("transaction").asText().equals("aborted");
  }

  private static Producer<String, String> producer(Map<String, String> further) {
    var config = Applications.config();
    config.put("linger.ms", "50");
    config.putAll(further);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }
}
