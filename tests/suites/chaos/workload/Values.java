package workload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import org.apache.kafka.clients.producer.ProducerRecord;

/** A value is "head~padding~checksum". The head identifies the record, and the rest follows from it, so any changed byte shows. */
final class Values {
    private Values() {}

    static ProducerRecord<byte[], byte[]> record(String topic, int partition, Object... headFields) {
        String head = Arrays.stream(headFields).map(String::valueOf).collect(Collectors.joining("|"));
        return new ProducerRecord<>(topic, partition, null, valueOf(head));
    }

    static String headOf(byte[] value) {
        if (value == null) return "DAMAGED null";
        String text = new String(value, ISO_8859_1);
        String head = text.substring(0, Math.max(0, text.indexOf('~')));
        boolean isIntact = !head.isEmpty() && Arrays.equals(valueOf(head), value);
        return isIntact ? head : "DAMAGED " + text.substring(0, Math.min(40, text.length()));
    }

    private static byte[] valueOf(String head) {
        StringBuilder text = new StringBuilder(head).append('~');
        int state = head.hashCode();
        for (int left = 20 + (state & 0x7f); left > 0; left--) {
            state = state * 1103515245 + 12345;
            text.append((char) ('a' + (state >>> 16) % 26));
        }
        CRC32 checksum = new CRC32();
        checksum.update(text.toString().getBytes(ISO_8859_1));
        return (text + "~" + Long.toHexString(checksum.getValue())).getBytes(ISO_8859_1);
    }
}
