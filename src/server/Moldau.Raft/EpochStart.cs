using System.Collections.Immutable;

namespace Moldau.Raft;

/// <summary>
/// Appends the first batch of a new leader: the leader change record, and the voter set if the log does not contain it or the endpoints of
/// this node have changed.
/// </summary>
internal readonly struct EpochStart(Quorum quorum)
{
    public void AppendControlRecords(VoterSet voters, ImmutableArray<int> granting)
    {
        ImmutableArray<ControlRecord>.Builder records = ImmutableArray.CreateBuilder<ControlRecord>();
        records.Add(new LeaderChangeRecord(quorum.Local.Id, [.. voters.Nodes.Select(voter => voter.Id)], granting));
        short level = quorum.Voters.KRaftVersion;
        if (level > 0 && NeedsVoters(voters))
        {
            records.Add(new KRaftVersionChange(level));
            records.Add(new VotersChange(HasOtherEntry(voters) ? voters.WithUpdated(quorum.Options.LocalVoter) : voters));
        }

        ImmutableArray<ControlRecord> batch = records.ToImmutable();
        long baseOffset = quorum.AppendControl(batch);
        quorum.Effects.Add(new AppendControlBatch(baseOffset, quorum.Epoch, batch));
        quorum.Effects.Add(new FlushLog(quorum.Log.Generation));
    }

    private bool NeedsVoters(VoterSet voters) => quorum.Voters.CurrentOffset == VoterHistory.BootstrapOffset || HasOtherEntry(voters);

    private bool HasOtherEntry(VoterSet voters) =>
        quorum.Options.LocalEndpoints.Count > 0
        && voters.Contains(quorum.Local)
        && !quorum.Options.LocalVoter.Equals(voters.Find(quorum.Local.Id));
}
