using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Storage.Producers;

/// <summary>Decides whether a leader accepts a producer that its log does not know, by the memory for state. Thread-safe.</summary>
/// <remarks>
/// An unknown producer may begin with any sequence number. If its first batch is refused and there is room for the one behind it, the
/// first could never be written. So later batches are refused too, until the first one has been repeated.
/// </remarks>
internal sealed class NewProducers(StateAccount account, TimeProvider time)
{
    /// <summary>The message for a producer that is refused.</summary>
    public const string Refusal = "the broker has no memory for the state of another producer; it is accepted once others have expired";

    private const int RefusalsMax = 4096;

    // A producer that has not repeated a batch by then has given it up.
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<(TopicPartition, ProducerId, short), (int Sequence, long At)> refused = [];

    /// <summary>Returns whether the batch of an unknown producer may be appended.</summary>
    public bool Admit(TopicPartition partition, ProducerId producer, short epoch, int sequence, bool isPossible = true)
    {
        var key = (partition, producer, epoch);
        lock (gate)
        {
            if (
                refused.TryGetValue(key, out (int Sequence, long At) first)
                && sequence > first.Sequence
                && time.GetElapsedTime(first.At) < RetryTime
            )
                return false;
            refused.Remove(key);
            if (isPossible && account.AdmitsMore())
                return true;
            if (refused.Count == RefusalsMax)
                refused.Clear();
            refused[key] = (sequence, time.GetTimestamp());
            return false;
        }
    }
}
