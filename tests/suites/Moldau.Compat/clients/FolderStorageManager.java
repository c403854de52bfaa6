import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * A storage manager for Apache Kafka in tests. It keeps uncompressed segments in the folder rsm.config.storage.root, in the layout of
 * Aiven's plugin, which does not run on Kafka 4.4. Segments are held in memory whole, so they must be small.
 */
public class FolderStorageManager implements RemoteStorageManager {
    private static final String LOG = ".log", INDEXES = ".indexes", MANIFEST = ".rsm-manifest";
    private static final int CHUNK_BYTES = 4096;
    private static final ObjectMapper JSON = new ObjectMapper();

    private Path root;

    @Override
    public void configure(Map<String, ?> keys) {
        root = Path.of((String) keys.get("storage.root"));
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata segment, LogSegmentData data)
            throws RemoteStorageException {
        try {
            byte[] log = Files.readAllBytes(data.logSegment());
            ObjectNode manifest = JSON.createObjectNode().put("version", "1").put("compression", false);
            manifest.putObject("chunkIndex")
                .put("type", "fixed")
                .put("originalChunkSize", CHUNK_BYTES)
                .put("originalFileSize", log.length)
                .put("transformedChunkSize", CHUNK_BYTES)
                .put("finalTransformedChunkSize", (log.length - 1) % CHUNK_BYTES + 1);
            byte[] indexes = join(data, manifest.putObject("segmentIndexes"));
            Files.createDirectories(file(segment, LOG).getParent());
            Files.write(file(segment, LOG), log);
            Files.write(file(segment, INDEXES), indexes);
            Files.write(file(segment, MANIFEST), JSON.writeValueAsBytes(manifest));
            return Optional.empty();
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int first) throws RemoteStorageException {
        return fetchLogSegment(segment, first, segment.segmentSizeInBytes() - 1);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int first, int last) throws RemoteStorageException {
        try {
            byte[] log = Files.readAllBytes(file(segment, LOG));
            int noted = manifest(segment).required("chunkIndex").required("originalFileSize").intValue();
            if (noted != log.length || segment.segmentSizeInBytes() != log.length)
                throw new RemoteStorageException("the object has " + log.length + " bytes, its manifest says " + noted + ": " + segment);
            return new ByteArrayInputStream(log, first, last - first + 1);
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        try {
            JsonNode range = manifest(segment).required("segmentIndexes").required(name(type));
            if (range.isNull())
                throw new RemoteResourceNotFoundException("no index " + type + " in " + segment);
            byte[] indexes = Files.readAllBytes(file(segment, INDEXES));
            return new ByteArrayInputStream(indexes, range.required("position").intValue(), range.required("size").intValue());
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
        try {
            for (String suffix : List.of(MANIFEST, INDEXES, LOG))
                Files.deleteIfExists(file(segment, suffix));
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public void close() {}

    /** Returns the indexes one after the other, and notes where each lies. */
    private static byte[] join(LogSegmentData data, ObjectNode ranges) throws IOException {
        var all = new ByteArrayOutputStream();
        for (IndexType type : IndexType.values()) {
            byte[] index = read(data, type);
            if (index == null) {
                ranges.putNull(name(type));
                continue;
            }
            ranges.putObject(name(type)).put("position", all.size()).put("size", index.length);
            all.write(index);
        }
        return all.toByteArray();
    }

    private static byte[] read(LogSegmentData data, IndexType type) throws IOException {
        return switch (type) {
            case OFFSET -> Files.readAllBytes(data.offsetIndex());
            case TIMESTAMP -> Files.readAllBytes(data.timeIndex());
            case PRODUCER_SNAPSHOT -> Files.readAllBytes(data.producerSnapshotIndex());
            case TRANSACTION -> data.transactionIndex().isPresent() ? Files.readAllBytes(data.transactionIndex().get()) : null;
            case LEADER_EPOCH -> {
                byte[] epochs = new byte[data.leaderEpochIndex().remaining()];
                data.leaderEpochIndex().duplicate().get(epochs);
                yield epochs;
            }
        };
    }

    private static String name(IndexType type) {
        return switch (type) {
            case OFFSET -> "offset";
            case TIMESTAMP -> "timestamp";
            case PRODUCER_SNAPSHOT -> "producerSnapshot";
            case TRANSACTION -> "transaction";
            case LEADER_EPOCH -> "leaderEpoch";
        };
    }

    private JsonNode manifest(RemoteLogSegmentMetadata segment) throws IOException {
        return JSON.readTree(file(segment, MANIFEST).toFile());
    }

    private Path file(RemoteLogSegmentMetadata segment, String suffix) {
        var partition = segment.topicIdPartition();
        String name = String.format("%020d-%s%s", segment.startOffset(), segment.remoteLogSegmentId().id(), suffix);
        return root.resolve(partition.topic() + "-" + partition.topicId()).resolve(Integer.toString(partition.partition())).resolve(name);
    }
}
