namespace Moldau.Broker.Partitions;

/// <summary>Decides which batches of producers a partition accepts. Called on socket threads, so it must not block.</summary>
internal interface IWritePolicy
{
    /// <summary>Returns why a batch is refused with INVALID_RECORD; null if it is accepted.</summary>
    /// <param name="transactionalId">The transactional id of the request; null if it has none.</param>
    /// <param name="batch">The bytes in the request, which are not validated yet.</param>
    string? Objection(string? transactionalId, ReadOnlySpan<byte> batch);
}
