using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Producers;

/// <summary>
/// Contains the producers whose transaction has no records in the partition yet, while the transaction coordinator is asked about it
/// (KIP-890). Changed under the lock of the log.
/// </summary>
/// <remarks>
/// Each has the lowest sequence number that it has tried to append: if the verification of a batch fails and that of the next one succeeds,
/// the next one must wait until the first was repeated.
/// </remarks>
internal sealed class TransactionVerifications
{
    private readonly Dictionary<long, Verification> pending = [];
    private long lastGuard;

    public int Count => pending.Count;

    /// <summary>Returns whether a producer is being verified.</summary>
    public bool Contains(ProducerId producer) => pending.ContainsKey(producer);

    /// <summary>Begins or repeats a verification, and returns its guard.</summary>
    /// <param name="producer">The producer.</param>
    /// <param name="epoch">The epoch of the producer.</param>
    /// <param name="sequence">The first sequence number of the batch.</param>
    /// <param name="hasOwnEpoch">Whether each transaction of the producer has an epoch of its own, and begins with sequence number 0.</param>
    /// <param name="nowMs">The time.</param>
    public VerificationGuard Begin(ProducerId producer, short epoch, int sequence, bool hasOwnEpoch, long nowMs)
    {
        if (!pending.TryGetValue(producer, out Verification? verification))
        {
            if (pending.Count >= Limits.ProducersPerPartitionMax)
                ForgetOldest();
            verification = new Verification(new VerificationGuard(++lastGuard), hasOwnEpoch, nowMs);
            pending.Add(producer, verification);
        }

        if (epoch > verification.Epoch || (epoch == verification.Epoch && sequence < verification.LowestSequence))
            (verification.Epoch, verification.LowestSequence) = (epoch, sequence);
        return verification.Guard;
    }

    /// <summary>Returns whether a guard is that of the current verification.</summary>
    public bool Allows(ProducerId producer, VerificationGuard guard) =>
        guard != VerificationGuard.None && pending.TryGetValue(producer, out Verification? verification) && verification.Guard == guard;

    /// <summary>Returns why a batch cannot be the first one of its transaction; null if it can.</summary>
    public string? CheckSequence(in RecordBatchHeader batch, bool isKnown)
    {
        if (!pending.TryGetValue(batch.ProducerId, out Verification? verification))
            return null;
        if (verification.HasOwnEpoch && !isKnown && batch.BaseSequence != 0)
            return $"the transaction of producer {batch.ProducerId} begins with sequence {batch.BaseSequence} and not with 0";
        return batch.BaseSequence > verification.LowestSequence
            ? $"sequence {batch.BaseSequence} of producer {batch.ProducerId} does not follow; {verification.LowestSequence} has to be repeated first"
            : null;
    }

    /// <summary>Ends the verification of a producer, because a batch of its transaction was appended.</summary>
    public void Appended(ProducerId producer) => pending.Remove(producer);

    /// <summary>
    /// Ends the verification of a producer, because the marker of its last transaction was appended. With an epoch for each transaction the
    /// verification may belong to the next one already, which goes on.
    /// </summary>
    public void Ended(ProducerId producer, short markerEpoch)
    {
        if (
            pending.TryGetValue(producer, out Verification? verification)
            && !(verification.HasOwnEpoch && verification.Epoch == markerEpoch)
        )
            pending.Remove(producer);
    }

    /// <summary>Removes verifications that began too long ago.</summary>
    public void Expire(long nowMs, long expirationMs)
    {
        foreach ((long producer, Verification verification) in pending)
        {
            if (nowMs - verification.BegunMs >= expirationMs)
                pending.Remove(producer);
        }
    }

    // Removes a tenth at a time, so that a flood of producers does not cause a sort for each one.
    private void ForgetOldest()
    {
        foreach (
            long producer in pending.OrderBy(entry => entry.Value.Guard.Number).Take(pending.Count / 10).Select(entry => entry.Key).ToList()
        )
            pending.Remove(producer);
    }

    private sealed record Verification(VerificationGuard Guard, bool HasOwnEpoch, long BegunMs)
    {
        public short Epoch { get; set; } = -1;

        public int LowestSequence { get; set; }
    }
}
