import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;

/** A Kafka Streams application that processes its records behind a repartition topic, which it purges. */
class StreamsMember extends Member {
  private final KafkaStreams streams;

  StreamsMember(String group, String name, JsonNode act) {
    super(act);
    var config = Applications.config();
    config.put("application.id", group);
    config.put("client.id", name);
    config.put("commit.interval.ms", "5000");
    config.put("repartition.purge.interval.ms", "5000");
    config.put("poll.ms", "500");
    config.put("max.poll.interval.ms", "900000");
    config.putAll(Applications.strings(act.path("config")));
    var builder = new StreamsBuilder();
    builder
        .stream(topicsOf(group, act), Consumed.with(Serdes.String(), Serdes.String()))
        .repartition(Repartitioned.with(Serdes.String(), Serdes.String()).withName("keyed"))
        .foreach((key, value) -> process(value));
    streams = new KafkaStreams(builder.build(), config);
    // As a supervisor would restart the application.
    streams.setUncaughtExceptionHandler(error -> StreamThreadExceptionResponse.REPLACE_THREAD);
    streams.start();
  }

  @Override
  void stop() {
    streams.close(Duration.ofSeconds(30));
  }
}
