using Moldau.Protocol;

namespace Moldau.Client.Producing;

/// <summary>Sees the records of a producer, and their results (<c>interceptor.classes</c>). Thread-safe, and fast: records wait for it.</summary>
public interface IProducerInterceptor
{
    /// <summary>Returns the record to send instead of a record, for example with a further header. An exception fails the call of the sender.</summary>
    ProducerRecord OnSending(ProducerRecord record) => record;

    /// <summary>Called when records were delivered, or have failed. Exceptions are ignored.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="firstOffset">The offset of the first record; -1 if it is unknown or the records have failed.</param>
    /// <param name="records">The number of records.</param>
    /// <param name="failure">The reason of the failure; null after a delivery.</param>
    void OnCompleted(TopicPartition partition, long firstOffset, int records, KafkaException? failure) { }
}
