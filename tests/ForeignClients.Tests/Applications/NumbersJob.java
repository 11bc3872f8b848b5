import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;

/** Writes each of some numbers once to a folder, slowly. The arguments are the folder, the count and the numbers per second. */
public final class NumbersJob {
    public static void main(String[] arguments) throws Exception {
        var environment = StreamExecutionEnvironment.getExecutionEnvironment();
        environment.enableCheckpointing(Duration.ofSeconds(1).toMillis());
        var rate = RateLimiterStrategy.perSecond(Double.parseDouble(arguments[2]));
        var source = new DataGeneratorSource<Long>(number -> number, Long.parseLong(arguments[1]), rate, Types.LONG);
        var sink = FileSink.forRowFormat(new Path(arguments[0]), new SimpleStringEncoder<Long>())
            .withRollingPolicy(OnCheckpointRollingPolicy.build()).build();
        environment.fromSource(source, WatermarkStrategy.noWatermarks(), "numbers").sinkTo(sink);
        environment.execute("numbers");
    }
}
