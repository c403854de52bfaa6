import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Makes one record of the process, the one with the number in the setting refused.record, too large to be sent. It enters a job through
 * interceptor.classes in the client properties, which consumers read too.
 */
public final class RefusedRecord implements ProducerInterceptor<Object, Object>, ConsumerInterceptor<Object, Object> {
    private static final AtomicInteger SENT = new AtomicInteger();
    private int refused;

    @Override
    public void configure(Map<String, ?> settings) {
        refused = Integer.parseInt((String) settings.get("refused.record"));
    }

    @Override
    public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
        if (SENT.incrementAndGet() == refused) {
            record.headers().add("padding", new byte[2 << 20]);
        }
        return record;
    }

    @Override
    public ConsumerRecords<Object, Object> onConsume(ConsumerRecords<Object, Object> records) {
        return records;
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void close() {}
}
