import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Uses transactions in the way of sinks with two-phase commits, such as Flink's: the process that commits is not the one that has written.
 *   BOOTSTRAP prepare TRANSACTIONAL-ID TOPIC VALUE...   writes, and ends without a commit; prints producer id and epoch
 *   BOOTSTRAP commit TRANSACTIONAL-ID PRODUCER-ID EPOCH
 *   BOOTSTRAP abort PREFIX                              aborts the open transactions of all ids that begin so; prints the ids
 */
public class PreparedTransaction {
    public static void main(String[] arguments) throws Exception {
        String bootstrap = arguments[0];
        switch (arguments[1]) {
            case "prepare" -> prepare(bootstrap, arguments[2], arguments[3], List.of(arguments).subList(4, arguments.length));
            case "commit" -> commit(bootstrap, arguments[2], Long.parseLong(arguments[3]), Short.parseShort(arguments[4]));
            case "abort" -> abort(bootstrap, arguments[2]);
            default -> throw new IllegalArgumentException(arguments[1]);
        }
    }

    private static void prepare(String bootstrap, String id, String topic, List<String> values) throws Exception {
        KafkaProducer<String, String> producer = open(bootstrap, id);
        producer.initTransactions();
        producer.beginTransaction();
        for (String value : values)
            producer.send(new ProducerRecord<>(topic, value)).get();
        Object identity = field(manager(producer), "producerIdAndEpoch").get(manager(producer));
        System.out.println(field(identity, "producerId").get(identity) + " " + field(identity, "epoch").get(identity));
        System.out.flush();
        // Closing the producer would abort.
        Runtime.getRuntime().halt(0);
    }

    private static void commit(String bootstrap, String id, long producerId, short epoch) throws Exception {
        try (KafkaProducer<String, String> producer = open(bootstrap, id)) {
            Object manager = manager(producer);
            Field identity = field(manager, "producerIdAndEpoch");
            var constructor = identity.getType().getDeclaredConstructor(long.class, short.class);
            constructor.setAccessible(true);
            synchronized (manager) {
                identity.set(manager, constructor.newInstance(producerId, epoch));
                Field state = field(manager, "currentState");
                for (Object each : state.getType().getEnumConstants()) {
                    if (each.toString().equals("IN_TRANSACTION"))
                        state.set(manager, each);
                }
                field(manager, "transactionStarted").set(manager, true);
            }
            producer.commitTransaction();
        }
    }

    private static void abort(String bootstrap, String prefix) throws Exception {
        List<String> ids = new ArrayList<>();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var open = new ListTransactionsOptions().filterStates(Set.of(TransactionState.ONGOING));
            for (TransactionListing listing : admin.listTransactions(open).all().get()) {
                if (listing.transactionalId().startsWith(prefix))
                    ids.add(listing.transactionalId());
            }
        }
        for (String id : ids) {
            try (KafkaProducer<String, String> producer = open(bootstrap, id)) {
                producer.initTransactions();
            }
            System.out.println(id);
        }
    }

    private static KafkaProducer<String, String> open(String bootstrap, String id) {
        return new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "transaction.timeout.ms", 600_000),
            new StringSerializer(),
            new StringSerializer()
        );
    }

    private static Object manager(KafkaProducer<?, ?> producer) throws Exception {
        return field(producer, "transactionManager").get(producer);
    }

    private static Field field(Object owner, String name) throws Exception {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
