package kit;

import java.lang.reflect.Proxy;
import java.util.function.LongSupplier;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Only the end of the metadata log, as DescribeQuorum tells it. */
public final class ExternalRaft extends KafkaRaftManager<ApiMessageAndVersion> {
    private LongSupplier endOffset;

    private ExternalRaft() {
        super(null, null, null, null, null, null, null, null, null, null, null, null, null, null);
    }

    public static KafkaRaftManager<ApiMessageAndVersion> of(LongSupplier endOffset) {
        ExternalRaft raft = Fakes.hollow(ExternalRaft.class);
        raft.endOffset = endOffset;
        return raft;
    }

    @Override
    public RaftLog raftLog() {
        return (RaftLog) Proxy.newProxyInstance(
            RaftLog.class.getClassLoader(), new Class<?>[] {RaftLog.class}, (proxy, method, arguments) -> {
                if (method.getName().equals("endOffset")) return new LogOffsetMetadata(endOffset.getAsLong());
                throw new BrokerInternalsError("RaftLog." + method.getName());
            });
    }

    @Override
    public KafkaRaftClient<ApiMessageAndVersion> client() {
        throw new BrokerInternalsError("KafkaRaftManager.client");
    }
}
