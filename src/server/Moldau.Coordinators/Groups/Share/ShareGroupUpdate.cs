using Moldau.Coordinators.Runtime;
using Moldau.Insight;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Collects the records of an operation, and shows the group as they leave it: they are replayed after the operation.</summary>
internal sealed class ShareGroupUpdate(ShareGroup group, ShareGroupTable groups, CoordinatorResult result) : IEventDraft
{
    public ShareGroup Group { get; private set; } = group;

    public long NowMs => result.NowMs;

    public GroupReporter Reporter => field ??= groups.ReporterOf(Group.GroupId);

    public void Append(CoordinatorRecord record)
    {
        result.Append(record);
        Group = Group.With(record);
    }

    /// <summary>Raises the group epoch, which causes a new assignment.</summary>
    public void RaiseEpoch(long topicsHash) => Append(ShareGroupRecords.Group(Group.GroupId, Group.Epoch + 1, topicsHash));

    /// <summary>Raises the group epoch, and reports the rebalance if the group has members.</summary>
    public void BeginRebalance(long topicsHash, Cause cause)
    {
        RaiseEpoch(topicsHash);
        Reporter.EpochBegun(this, Group, cause);
    }

    public void Report(Occurrence occurrence) => result.Report(occurrence);

    /// <summary>Returns a member as events name it.</summary>
    public NamedMember Named(string memberId) => new(memberId, null, Group.Members[memberId].ClientId, Group.Members[memberId].ClientHost);

    /// <summary>Removes the member that a cause names.</summary>
    public void Remove(Cause cause)
    {
        string memberId = cause.Member!.Value.Id;
        Reporter.Departed(this, Group.GroupId, cause);
        ShareGroupRecords.AppendMemberTombstones(Group.GroupId, memberId, result);
        Group = Group with { Members = Group.Members.Remove(memberId) };
        BeginRebalance(Group.TopicsHash, cause.AsDeparture());
        // Without a timestamp the next member gets its assignment at once.
        if (Group.IsEmpty)
            Append(ShareGroupRecords.AssignmentEpoch(Group.GroupId, Group.Epoch, 0));
    }
}
