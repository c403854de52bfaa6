namespace Moldau.Client.Producing;

/// <summary>
/// Counts the records of a producer that have failed, and whose call or <see cref="Delivery"/> nobody has awaited, until they are
/// reported. Thread-safe.
/// </summary>
internal sealed class UnobservedFailures
{
    private readonly Lock gate = new();
    private Tally current = new();

    /// <summary>Counts failed records. Returns the tally from which each is subtracted if it is awaited later.</summary>
    public Tally Add(int records, KafkaException reason)
    {
        lock (gate)
        {
            if (Interlocked.Add(ref current.Records, records) == records)
                current.First = reason;
            return current;
        }
    }

    /// <summary>Reports the failures since the last call.</summary>
    /// <exception cref="KafkaException">There are some. The exception has the type and the code of the first one.</exception>
    public void ThrowIfAny()
    {
        Tally taken;
        long records;
        lock (gate)
        {
            records = Interlocked.Read(ref current.Records);
            if (records == 0)
                return;
            (taken, current) = (current, new Tally());
        }

        KafkaException first = taken.First!;
        string message =
            $"{records} enqueued {(records == 1 ? "record was" : "records were")} not delivered, and nobody has awaited the result. The first failure: {first.Message}";
        // From a disposal, it replaces the exception of a delivery that is leaving the block, and has to reach the same catch clause.
        throw first switch
        {
            KafkaTimeoutException => new KafkaTimeoutException(message, first),
            KafkaConnectionException connection => new KafkaConnectionException(first.Code, message, first)
            {
                IsPermanent = connection.IsPermanent,
            },
            _ => new KafkaException(first.Code, message, first),
        };
    }

    /// <summary>Represents the failures between two reports.</summary>
    internal sealed class Tally
    {
        public long Records;

        public KafkaException? First { get; set; }
    }
}
