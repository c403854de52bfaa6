package kit;

/**
 * Thrown when a test asks for a part of the broker that exists only inside Kafka's own JVM.
 * It is an Error, so that the tests' wait-and-retry loops do not swallow it.
 */
public final class BrokerInternalsError extends Error {
    public static final String MARK = "REACHES-INTO-BROKER: ";

    public BrokerInternalsError(String what) {
        super(MARK + what);
    }
}
