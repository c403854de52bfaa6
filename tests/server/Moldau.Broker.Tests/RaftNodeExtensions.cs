using Moldau.Broker.Quorum;
using Moldau.Metadata;

namespace Moldau.Broker.Tests;

internal static class RaftNodeExtensions
{
    /// <summary>Appends records in one batch, as the leader of an epoch. Returns the offset of the last one.</summary>
    public static long Append(this RaftNode raft, int epoch, IReadOnlyList<MetadataRecord> records)
    {
        PreparedAppend prepared = raft.Prepare(epoch, records, isAtomic: true);
        raft.Append(prepared);
        return prepared.LastOffset;
    }
}
