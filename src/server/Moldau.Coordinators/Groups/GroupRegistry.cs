using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Represents the groups of a protocol in a shard, which only replayed records change, and what the shard does for them beside their records.
/// </summary>
/// <typeparam name="TGroup">The groups.</typeparam>
/// <typeparam name="TActivity">What the shard does for a group. Not durable.</typeparam>
internal abstract class GroupRegistry<TGroup, TActivity>(GroupDirectory directory, UndoLog undo)
    where TGroup : class, IAssignedGroup
    where TActivity : class, new()
{
    private readonly ReplayedDictionary<string, TGroup> groups = new(undo, StringComparer.Ordinal);
    private readonly Dictionary<string, TActivity> activities = new(StringComparer.Ordinal);

    public IEnumerable<string> Ids => groups.Entries.Keys;

    public TGroup? Find(string groupId) => groups.Entries.GetValueOrDefault(groupId);

    /// <summary>Begins an operation that writes records.</summary>
    public RecordDraft Draft(CoordinatorResult result) => new(undo, directory, result);

    public TActivity ActivityOf(string groupId)
    {
        if (!activities.TryGetValue(groupId, out TActivity? activity))
            activities.Add(groupId, activity = new TActivity());
        return activity;
    }

    /// <summary>Returns whether an activity is that of the current group with an id.</summary>
    public bool HasActivity(string groupId, object activity) => activities.GetValueOrDefault(groupId) == activity;

    /// <summary>Carries out an operation on a group. If it is refused, none of its records are written.</summary>
    /// <returns>Why it is refused; null if it is not.</returns>
    public Refusal? Execute(string groupId, CoordinatorResult result, Func<RecordDraft, Refusal?> operation)
    {
        if (Find(groupId) is null && directory.RefuseNew(groupId) is { } noMemory)
            return noMemory;
        Refusal? refusal;
        using (RecordDraft draft = Draft(result))
        {
            refusal = operation(draft);
            if (refusal is null)
                draft.Keep();
        }

        // The group may not have been created after all.
        if (refusal is not null && Find(groupId) is null && activities.TryGetValue(groupId, out TActivity? activity) && !IsBusy(activity))
            activities.Remove(groupId);
        return refusal;
    }

    /// <summary>Removes a member whose time is over. If the records cannot be written, the timer begins again.</summary>
    public void Expire(string groupId, string memberId, TimerKey timer, CoordinatorResult result, Action<RecordDraft, TGroup> remove)
    {
        if (Find(groupId) is not { } group || !group.HasMember(memberId))
            return;
        using RecordDraft draft = Draft(result);
        remove(draft, group);
        draft.Keep();
        result.WhenCompleted(
            (error, next) =>
            {
                if (error != ErrorCode.None && Find(groupId)?.HasMember(memberId) == true)
                    next.SetTimer(timer, Limits.ExpiryRetryMs);
            }
        );
    }

    /// <summary>Returns the groups that have an activity, in no particular order. Forgets those whose first record was not written.</summary>
    public IEnumerable<(TGroup Group, TActivity Activity)> Active()
    {
        foreach ((string groupId, TActivity activity) in activities)
        {
            if (Find(groupId) is { } group)
                yield return (group, activity);
            else if (!IsBusy(activity))
                activities.Remove(groupId);
        }
    }

    public string? Replay(CoordinatorRecord record)
    {
        if (GroupOf(record.Key) is not { } groupId)
            return null;
        if (record.Value is null && IsGroup(record.Key))
        {
            Forget(groupId);
            return groupId;
        }

        TGroup? group = Find(groupId);
        long bytes = group?.Bytes ?? 0;
        if (group is null && record.Value is not null)
            groups.Set(groupId, group = Create(groupId, undo));
        if (group is null)
            return groupId;
        int members = group.MemberCount;
        group.Replay(record);
        directory.Members.Add(group.MemberCount - members, group.Bytes - bytes);
        // Not reverted if the write fails: offsets are then kept a little longer.
        group.ChangedMs = Math.Max(group.ChangedMs, record.TimestampMs);
        return groupId;
    }

    public void Forget(string groupId)
    {
        if (Find(groupId) is not { } group)
            return;
        directory.Members.Add(-group.MemberCount, -group.Bytes);
        groups.Remove(groupId);

        // What is being computed for the group must not apply to a later one with the same id.
        activities.Remove(groupId);
    }

    /// <summary>Creates a group for its first record.</summary>
    protected abstract TGroup Create(string groupId, UndoLog undo);

    /// <summary>Returns the group of a record; null if the record belongs to another protocol.</summary>
    protected abstract string? GroupOf(IMessage key);

    /// <summary>Returns whether a record is that of a group as a whole, whose tombstone deletes the group.</summary>
    protected abstract bool IsGroup(IMessage key);

    /// <summary>Returns whether something is being computed for a group.</summary>
    protected abstract bool IsBusy(TActivity activity);
}
