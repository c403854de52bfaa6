using System.Collections.Immutable;
using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Publishing;

/// <summary>
/// Holds the committed leaders of which this broker has heard from the controller, and which it cannot apply while its volume is stalled
/// (docs/design/replication.md#stalls). They only send clients elsewhere. Thread-safe; only the heartbeats write.
/// </summary>
internal sealed class SuccessorTable
{
    private volatile ImmutableDictionary<(Uuid, int), KnownLeader> all = ImmutableDictionary<(Uuid, int), KnownLeader>.Empty;

    /// <summary>Returns the leader of a partition if its epoch is later than a known one; otherwise null.</summary>
    public KnownLeader? After(Uuid topicId, int partition, int epoch) =>
        !all.IsEmpty && all.TryGetValue((topicId, partition), out KnownLeader found) && found.Epoch > epoch ? found : null;

    public void Add(KnownLeader successor) => all = all.SetItem((successor.TopicId, successor.Partition), successor);

    public void RemoveWhere(Func<KnownLeader, bool> isApplied) =>
        all = all.RemoveRange(all.Where(each => isApplied(each.Value)).Select(static each => each.Key));
}
