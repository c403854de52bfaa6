package kit;

import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.kafka.image.loader.MetadataLoader;

/** How far one broker has followed the metadata log, as DescribeQuorum tells it. */
public final class ExternalLoader {
    private ExternalLoader() {}

    public static MetadataLoader of(LongSupplier applied) {
        return Fakes.of(MetadataLoader.class, Map.of("lastAppliedOffset", arguments -> applied.getAsLong()));
    }
}
