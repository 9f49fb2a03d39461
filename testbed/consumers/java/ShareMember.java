import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The only member of a share group. It reports what it has acknowledged, because Kafka's stored start offset trails. */
class ShareMember extends Member {
  private final ShareConsumer<String, String> consumer;
  private final Thread thread;
  private volatile boolean isStopping;

  ShareMember(String group, String name, JsonNode act) throws Exception {
    super(act);
    var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
    Applications.admin.incrementalAlterConfigs(Map.of(resource, List.of(earliest))).all().get();
    var config = Applications.config();
    config.put("group.id", group);
    config.put("client.id", name);
    config.put("max.poll.interval.ms", "900000");
    consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(topicsOf(group, act));
    thread = Applications.spawn(() -> run(group));
  }

  private void run(String group) throws InterruptedException {
    var nextOffsets = new HashMap<String, Long>();
    while (!isStopping) {
      var records = consumer.poll(Duration.ofSeconds(1));
      if (records.isEmpty()) continue;
      Thread.sleep(behaviour.path("workMs").asLong());
      for (var record : records) {
        process(record.value());
        nextOffsets.merge(record.topic() + "-" + record.partition(), record.offset() + 1, Math::max);
      }
      boolean isAcknowledged = consumer.commitSync().values().stream().allMatch(Optional::isEmpty);
      if (isAcknowledged) Applications.emit(Map.of("type", "commits", "group", group, "offsets", nextOffsets));
    }
    consumer.close();
  }

  @Override
  void stop() throws InterruptedException {
    isStopping = true;
    thread.join(60_000);
  }
}
