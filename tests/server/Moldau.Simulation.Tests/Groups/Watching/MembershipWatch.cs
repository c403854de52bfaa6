using System.Globalization;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>Represents a heartbeat, in any of the protocols in which the coordinator assigns the work.</summary>
/// <param name="Client">The client's machine.</param>
/// <param name="MemberId">The member.</param>
/// <param name="InstanceId">The name of a static member, which it keeps when it comes back with another id.</param>
/// <param name="Epoch">The epoch that the member is in; 0 to join, negative to leave.</param>
/// <param name="Owned">What the member says it has; null if it does not say.</param>
internal sealed record Beat(string Client, string MemberId, string? InstanceId, int Epoch, IReadOnlySet<string>? Owned)
{
    /// <summary>Gets whether a member of the classic protocol joins the next generation, with what it keeps from the last one.</summary>
    public bool IsRejoin { get; init; }

    /// <summary>Gets or sets the time at which it was sent.</summary>
    public long SentAt { get; set; }
}

/// <summary>Represents the answer to a heartbeat.</summary>
/// <param name="Error">The error.</param>
/// <param name="Epoch">The epoch that the member is in now.</param>
/// <param name="Assigned">What the member shall have; null if that has not changed.</param>
internal sealed record BeatAnswer(ErrorCode Error, int Epoch, IReadOnlySet<string>? Assigned);

/// <summary>
/// Follows the members of a group by their heartbeats: epochs never go back, and nothing has two owners in one epoch.
/// </summary>
/// <param name="group">The group.</param>
/// <param name="isExclusive">Whether a partition or task has one owner. The members of share groups share them.</param>
/// <param name="time">The clock of the world.</param>
internal sealed class MembershipWatch(string group, bool isExclusive, TimeProvider time)
{
    /// <summary>The shortest session timeout of the members.</summary>
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(6);

    private static readonly IReadOnlySet<string> Nothing = new SortedSet<string>();

    private readonly SortedDictionary<string, Member> members = new(StringComparer.Ordinal); // by client, the latest one
    private OwnershipLedger ownership = new(group);
    private int latestEpoch;
    private TimeSpan countedInterval;

    /// <summary>Returns the member that a heartbeat is of, which <see cref="Answered"/> needs.</summary>
    public object? Asked(Beat beat)
    {
        beat.SentAt = time.GetTimestamp();
        Member? known = members.GetValueOrDefault(beat.Client);
        bool isSame = known?.Id == beat.MemberId;
        if (beat.Epoch != 0 && !isSame)
            return null;
        if (isSame && beat.IsRejoin)
            Keep(known!, known!.Assigned = Sorted(known.Held.Where(beat.Owned!.Contains)));
        if (beat.Epoch > 0 || (isSame && beat.IsRejoin))
        {
            if (beat.Owned is { } owned)
                Keep(known!, Sorted(known!.Held.Where(item => known.Assigned.Contains(item) || owned.Contains(item))));
            return known;
        }

        // Who joins or leaves has given up everything.
        if (known is not null)
            Keep(known, Nothing);
        members.Remove(beat.Client);
        if (beat.Epoch < 0)
            return null;
        return members[beat.Client] = new Member(beat.MemberId, beat.InstanceId ?? beat.MemberId, latestEpoch);
    }

    public void Answered(Beat beat, object? asked, BeatAnswer answer)
    {
        if (asked is not Member member || members.GetValueOrDefault(beat.Client) != member)
            return;
        if (answer.Error != ErrorCode.None)
        {
            if (answer.Error is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.GroupIdNotFound)
            {
                Keep(member, Nothing);
                members.Remove(beat.Client);
            }

            return;
        }

        // In a group that goes on, a new member begins an epoch.
        if (answer.Epoch <= member.Epoch && !member.HasJoined && MayBeFirst())
            BeginAnew();
        // A consumer group admits a classic member of the former group under its old id.
        if (beat.IsRejoin && member.MayBeOfFormerGroup)
            (member.Epoch, member.MayBeOfFormerGroup) = (Math.Min(member.Epoch, answer.Epoch), false);
        if (answer.Epoch < member.Epoch)
            throw new BrokenPromiseException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{member.Owner} of group {group} goes back from epoch {member.Epoch} to {answer.Epoch}"
                )
            );
        (member.HasJoined, member.RenewedAt) = (true, beat.SentAt);
        Tally(member, beat);
        // A generation is written with its assignment, as in Kafka: after JoinGroup, another coordinator may not know of it.
        if (!beat.IsRejoin)
            (member.Epoch, latestEpoch) = (answer.Epoch, Math.Max(latestEpoch, answer.Epoch));
        if (answer.Assigned is { } assigned)
        {
            IEnumerable<string> revoking = member.Held.Where(item => !assigned.Contains(item) && beat.Owned?.Contains(item) != false);
            Keep(member, Sorted(assigned.Concat(revoking)));
            member.Assigned = assigned;
        }

        if (!isExclusive)
            return;
        foreach (string item in member.Held)
            ownership.Claim(item, member.Owner, member.Epoch);
    }

    /// <summary>Returns whether a client's member has a partition or task.</summary>
    public bool Owns(string client, string item) => members.GetValueOrDefault(client)?.Held.Contains(item) == true;

    /// <summary>Counts heartbeats from now on, one for each interval: a member that waits for another one sends many more.</summary>
    public void BeginCount(TimeSpan interval)
    {
        countedInterval = interval;
        foreach (Member member in members.Values)
            member.Beats = 0;
    }

    /// <summary>Returns the number of heartbeats of the most active member since the last <see cref="BeginCount"/>.</summary>
    public int Count => members.Values.Select(static member => member.Beats).DefaultIfEmpty().Max();

    /// <summary>Returns what the group still has to do until its members share the work; null if nothing.</summary>
    /// <param name="clients">The clients with a member.</param>
    /// <param name="items">The number of partitions or tasks.</param>
    public string? FindUnsettled(IReadOnlyCollection<string> clients, int items)
    {
        if (clients.FirstOrDefault(client => members.GetValueOrDefault(client)?.HasJoined != true) is { } missing)
            return $"{missing} is not in group {group}";
        Member[] all = [.. clients.Select(client => members[client])];
        if (all.Any(member => member.Epoch != all[0].Epoch))
            return $"group {group} is in the epochs {string.Join(", ", all.Select(static member => member.Epoch))}";
        if (all.FirstOrDefault(static member => member.Held.Count != member.Assigned.Count) is { } revoking)
            return $"{revoking.Owner} of group {group} has not given up everything";
        int assigned = all.SelectMany(static member => member.Assigned).Distinct(StringComparer.Ordinal).Count();
        return assigned == items ? null : $"group {group} has assigned {assigned} of {items}";
    }

    private void Tally(Member member, Beat beat)
    {
        if (member.Beats > 0 && time.GetElapsedTime(member.CountedAt, beat.SentAt) < countedInterval)
            return;
        member.CountedAt = beat.SentAt;
        member.Beats++;
    }

    // Whether the sessions of all members may have ended.
    private bool MayBeFirst() => members.Values.All(other => !other.HasJoined || time.GetElapsedTime(other.RenewedAt) >= Session);

    // A member of the other protocol replaces a group without members by a new one, whose epochs begin anew as in Kafka.
    private void BeginAnew()
    {
        latestEpoch = 0;
        ownership = new OwnershipLedger(group);
        foreach (Member member in members.Values)
        {
            member.MayBeOfFormerGroup = member.HasJoined;
            if (!member.HasJoined)
                member.Epoch = 0;
        }
    }

    private static SortedSet<string> Sorted(IEnumerable<string> items) => new(items, StringComparer.Ordinal);

    private void Keep(Member member, IReadOnlySet<string> held)
    {
        foreach (string item in member.Held.Where(item => !held.Contains(item)))
            ownership.Release(item, member.Owner);
        member.Held = held;
    }

    /// <summary>Represents a client's time in the group, from one join to the next.</summary>
    private sealed class Member(string id, string owner, int epoch)
    {
        public string Id => id;

        public string Owner => owner;

        public int Epoch { get; set; } = epoch;

        public bool MayBeOfFormerGroup { get; set; }

        public bool HasJoined { get; set; }

        /// <summary>Gets or sets the time at which the last heartbeat was sent that was answered. The session began later.</summary>
        public long RenewedAt { get; set; }

        /// <summary>Gets or sets what the member shall have.</summary>
        public IReadOnlySet<string> Assigned { get; set; } = Nothing;

        /// <summary>Gets or sets what it may be using: the same, and what it has not given up yet.</summary>
        public IReadOnlySet<string> Held { get; set; } = Nothing;

        public int Beats { get; set; }

        /// <summary>Gets or sets the time at which the last heartbeat was sent that was counted.</summary>
        public long CountedAt { get; set; }
    }
}
