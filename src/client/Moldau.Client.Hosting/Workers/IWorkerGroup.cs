using Moldau.Client.Consuming;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Connects a worker to its group: gives records to the <see cref="WorkDispatcher"/>, and tells the group what has become of them. The loop
/// that polls calls <see cref="Subscribe"/>, <see cref="PollAsync"/> and <see cref="CloseAsync"/>; the other members are thread-safe.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
internal interface IWorkerGroup<TKey, TValue> : IWorkerProgress
{
    /// <summary>Gets the consumer that deserializes and traces the records.</summary>
    Consumer<TKey, TValue> Reader { get; }

    /// <summary>Joins the group.</summary>
    /// <param name="hurry">Is cancelled when the host does not wait any longer.</param>
    void Subscribe(CancellationToken hurry);

    /// <summary>Polls once, for a short time or until <see cref="Wake"/>.</summary>
    /// <exception cref="KafkaException">The poll has failed. The worker polls again if the error is retriable.</exception>
    Task PollAsync(CancellationToken hurry);

    /// <summary>Reads key and value of a record.</summary>
    /// <exception cref="Serialization.SerializationException">The record cannot be read, or is not meant for this handler.</exception>
    ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync(in ConsumedRecord record, CancellationToken cancellation);

    /// <summary>Ends the current poll, or the next one if there is none.</summary>
    void Wake();

    /// <summary>Returns whether a record that was started has gone back to the group, so that it must not be handled.</summary>
    bool IsWithdrawn(WorkItem<ConsumedRecord> item);

    /// <summary>Returns how often the group has delivered a record before.</summary>
    int EarlierDeliveries(WorkItem<ConsumedRecord> item) => 0;

    /// <summary>Notes that a record waits for a time in the worker.</summary>
    void Postpone(WorkItem<ConsumedRecord> item, TimeSpan delay) { }

    /// <summary>Notes that the handler has succeeded for the records of a slot that are not done.</summary>
    void Accept(WorkSlot slot);

    /// <summary>Passes on a record that has failed, after which it is done.</summary>
    /// <param name="item">The record.</param>
    /// <param name="failure">The last exception.</param>
    /// <param name="isPermanent">Whether a later attempt would fail too.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="WorkerStoppedException">There is no place for the record.</exception>
    /// <exception cref="KafkaException">The record cannot be written.</exception>
    Task GiveUpAsync(WorkItem<ConsumedRecord> item, Exception failure, bool isPermanent, CancellationToken cancellation);

    /// <summary>Reports the last records that are done, and leaves the group.</summary>
    Task CloseAsync();
}

/// <summary>Tells whether the consumer of a worker makes progress. Thread-safe.</summary>
internal interface IWorkerProgress
{
    /// <summary>Gets why the polls wait for a dependency that has failed; null if they do not.</summary>
    string? PauseReason { get; }

    /// <inheritdoc cref="Consumer.Stall"/>
    string? Stall { get; }

    /// <summary>Gets whether the worker is a member of its group.</summary>
    bool IsMember { get; }
}
