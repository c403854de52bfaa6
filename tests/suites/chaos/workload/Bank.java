package workload;

import static workload.History.log;
import static workload.History.nameOf;
import static workload.History.sleep;
import static workload.History.warn;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;

/** Writes transactions of two to five amounts that add up to zero. It aborts a quarter of them, and leaves some open. */
final class Bank implements Runnable {
    private final Clients clients;
    private final int worker;
    private final Random random;
    private KafkaProducer<byte[], byte[]> producer;
    private int nextNumber;

    Bank(Clients clients, int worker) {
        this.clients = clients;
        this.worker = worker;
        random = new Random(clients.options.seed * 1009L + worker);
    }

    @Override
    public void run() {
        while (clients.isWriting) {
            try {
                if (producer == null) {
                    producer = clients.transactionalProducer("bank-" + worker, clients.options.transactionTimeoutMs);
                    producer.initTransactions();
                }
                transact(nextNumber++);
            } catch (KafkaException error) {
                warn("bank-" + worker, error);
                dropProducer();
                sleep(200);
            }
            sleep(clients.options.transactionPauseMs);
        }
        if (clients.options.isWeak("hang") && worker == 0) leaveTransactionHanging();
        if (producer != null) producer.close(Duration.ofSeconds(5));
    }

    private void transact(int number) {
        int size = 2 + random.nextInt(4);
        boolean aborts = random.nextInt(4) == 0;
        boolean crashes = random.nextInt(60) == 0;
        log("bbegin", worker, number, size, aborts || crashes ? "a" : "c");
        // A transaction can become visible only after its commit was requested.
        String resultOfFailure = "a";
        try {
            var sends = send(number, size);
            if (crashes || aborts) {
                producer.flush();
                if (crashes)
                    dropProducer();
                else
                    producer.abortTransaction();
                log("btxn", worker, number, "a", List.of(), crashes ? "crash" : "");
                return;
            }
            resultOfFailure = "u";
            Clients.commit(producer);
            log("btxn", worker, number, "c", positionsOf(sends), "");
        } catch (ProducerFencedException | OutOfOrderSequenceException | AuthorizationException | InvalidProducerEpochException fatal) {
            log("btxn", worker, number, resultOfFailure, List.of(), nameOf(fatal));
            dropProducer();
        } catch (KafkaException error) {
            log("btxn", worker, number, tryAbort() ? "a" : resultOfFailure, List.of(), nameOf(error));
        }
    }

    private List<Future<RecordMetadata>> send(int number, int size) {
        List<Future<RecordMetadata>> sends = new ArrayList<>();
        producer.beginTransaction();
        int sum = 0;
        for (int index = 0; index < size; index++) {
            int amount = index == size - 1 ? -sum : random.nextInt(200) - 100;
            sum += amount;
            int partition = random.nextInt(clients.options.topics.get("bank"));
            sends.add(producer.send(Values.record("bank", partition, "B", worker, number, index, size, amount)));
            if (random.nextInt(3) == 0) {
                producer.flush();
                if (random.nextInt(4) == 0) sleep(random.nextInt(300));
            }
        }
        return sends;
    }

    private static List<Number> positionsOf(List<Future<RecordMetadata>> sends) {
        List<Number> positions = new ArrayList<>();
        try {
            for (var send : sends) positions.addAll(List.of(send.get().partition(), send.get().offset()));
        } catch (ExecutionException | InterruptedException error) {
            throw new IllegalStateException("a record of a committed transaction has failed", error);
        }
        return positions;
    }

    private boolean tryAbort() {
        try {
            if (producer == null) return false;
            producer.abortTransaction();
            return true;
        } catch (KafkaException | IllegalStateException error) {
            dropProducer();
            return false;
        }
    }

    private void dropProducer() {
        if (producer != null) producer.close(Duration.ZERO);
        producer = null;
    }

    private void leaveTransactionHanging() {
        var hanging = clients.transactionalProducer("hang", "600000");
        hanging.initTransactions();
        hanging.beginTransaction();
        hanging.send(Values.record("bank", 0, "B", 99, 0, 0, 1, 0));
        hanging.flush();
    }
}
