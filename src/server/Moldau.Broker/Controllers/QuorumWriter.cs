using System.Collections.Immutable;
using Moldau.Broker.Quorum;
using Moldau.Metadata;
using Moldau.Raft;

namespace Moldau.Broker.Controllers;

/// <summary>Appends the controller's records through the metadata quorum.</summary>
internal sealed class QuorumWriter(RaftNode raft) : IMetadataWriter
{
    private (VoterSet Voters, ImmutableArray<int> Ids) last = (VoterSet.Empty, []);

    public bool HasRoom => raft.HasRoom;

    public ImmutableArray<int> VoterIds
    {
        get
        {
            VoterSet voters = raft.Status.Voters;
            if (!ReferenceEquals(voters, last.Voters))
                last = (voters, [.. voters.Nodes.Select(static voter => voter.Id)]);
            return last.Ids;
        }
    }

    public short KRaftVersion => raft.Status.KRaftVersion;

    public long? NextOffset(int epoch) => raft.NextOffset(epoch);

    public PreparedAppend? Prepare(int epoch, IReadOnlyList<MetadataRecord> records, bool isAtomic)
    {
        try
        {
            return raft.Prepare(epoch, records, isAtomic);
        }
        catch (NotLeaderException)
        {
            return null;
        }
    }

    public bool TryAppend(PreparedAppend prepared)
    {
        try
        {
            raft.Append(prepared);
            return true;
        }
        catch (NotLeaderException)
        {
            return false;
        }
    }
}
